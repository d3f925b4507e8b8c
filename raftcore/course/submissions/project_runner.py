"""Runs the Node in a Python file as a program: `python -P project_runner.py FILE [--greet]`.

It runs in a sandbox, once for each server, so it imports little, and none of the lab's own Raft.
If the node fails, the program writes a `Mistake` and exits. With --greet, it first writes an empty
line and waits for one. Only then does it run the file and write `Loaded`.
"""

import os
import sys
from pathlib import Path
from threading import RLock, Thread, main_thread
from time import process_time, sleep
from traceback import walk_stack
from typing import Annotated, BinaryIO, NoReturn

import msgspec

from raftcore._support.console import disable_breakpoints
from raftcore.course.project.python_loader import STEP_S, load_node
from raftcore.errors import RuleError
from raftcore.nodes.errors import checked_output
from raftcore.nodes.node import new_node, step_node
from raftcore.nodes.wire import input_from_json, to_json
from raftcore.user_code.common.errors import error_at, raised_error, rule_wrapper, running_place

MAX_SENTENCE = 2_000

TICK_S = 0.1
"""The interval at which a thread looks whether the node has used up the time for its step."""


class Loaded(msgspec.Struct, frozen=True):
    """The message that the file was loaded, with the properties of the node's class."""

    name: Annotated[str, msgspec.Meta(max_length=MAX_SENTENCE)] = ""
    has_pre_vote: bool = False


class Mistake(msgspec.Struct, frozen=True, tag=True):
    """The message that the node has failed.

    Attributes:
        sentence: Describes the error, and names its line.
        is_endless: Whether the node was stopped because it did not return.
        finding: A short name for the error, such as "KeyError in on_message", or "".
    """

    sentence: Annotated[str, msgspec.Meta(max_length=MAX_SENTENCE)]
    is_endless: bool
    finding: str = ""


class Runner:
    """Runs one server. `title` names it in errors: first the file's name, then the class's."""

    def __init__(self, file: Path, inputs: BinaryIO, answers: BinaryIO) -> None:
        self.file = file
        self.title = file.name
        self._inputs = inputs
        self._answers = answers
        self._answer_lock = RLock()
        self._step_began_s = 0.0

    @rule_wrapper
    def run(self, should_greet: bool) -> None:
        """Load the file, and answer each line of input with the node's output."""
        if should_greet:
            self._answers.write(b"\n")
            self._answers.flush()
            if not self._inputs.readline():
                return
        self._step_began_s = process_time()
        Thread(target=self._stop_endless_step, daemon=True).start()
        folder = self.file.parent
        sources = {
            file.relative_to(folder).as_posix(): file.read_bytes()
            for file in folder.rglob("*.py")
            if file.is_file()
        }
        node_class = load_node(self.file.name, sources)
        self.title = node_class.__name__
        if should_greet:
            self._answer(Loaded(self.title, bool(node_class.has_pre_vote)))
        node = None
        for line in self._inputs:
            self._step_began_s = process_time()
            if node is None:
                node = new_node(node_class)
            self._answer(checked_output(node_class, step_node(node, input_from_json(line))))

    def _answer(self, value: object) -> None:
        with self._answer_lock:
            self._answers.write(to_json(value) + b"\n")
            self._answers.flush()

    def _stop_endless_step(self) -> None:
        """Fail as soon as the node has used STEP_S of processor time in one step."""
        while process_time() - self._step_began_s < STEP_S:
            sleep(TICK_S)
        innermost = sys._current_frames()[main_thread().ident or 0]  # noqa: SLF001  documented
        place = running_place((frame for frame, _ in walk_stack(innermost)), None)
        self.fail(
            error_at(f"{self.title} has not returned for {STEP_S:g} s", place), is_endless=True
        )

    def fail(self, error: RuleError, is_endless: bool = False) -> NoReturn:
        """Answer with the error, and end."""
        sentence = str(error).encode(errors="replace").decode()
        with self._answer_lock:  # so that the other thread adds no answer
            self._answer(Mistake(sentence[:MAX_SENTENCE], is_endless, error.finding))
            os._exit(1)


def main() -> NoReturn:
    """Run one server, with the node's prints sent to standard error and its input empty."""
    inputs = os.fdopen(os.dup(0), "rb")
    answers = os.fdopen(os.dup(1), "wb")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    sys.stdout = sys.stderr
    disable_breakpoints()
    runner = Runner(Path(sys.argv[1]).absolute(), inputs, answers)
    try:
        runner.run("--greet" in sys.argv)
    except RuleError as error:
        runner.fail(error)
    except BaseException as error:  # noqa: BLE001  also sys.exit
        runner.fail(raised_error(runner.title, error, is_node=True))
    os._exit(0)  # without the time that Python takes to clean up


if __name__ == "__main__":
    main()

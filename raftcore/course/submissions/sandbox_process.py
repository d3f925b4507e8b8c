"""Talks to a command in a sandbox, and tells the submission's failures from the machine's.

Only processor time and sleep are held against a submission. Real time and memory also depend on
what else the machine does, so running out of them does not count against it.
"""

import os
from pathlib import Path

from raftcore._support.stopwatch import Stopwatch
from raftcore.errors import RuleError
from raftcore.nodes.errors import timeout_error
from raftcore.nodes.program import ProgramProcess

WHOLE_S = 600.0
"""The limit on real time for one exercise or one part of the project, including its replay."""

WAITING = 3.0
"""The real time that one answer may take, as a multiple of the sandbox's processor time limit."""

KILLED = (-9, 128 + 9)
"""The exit codes after SIGKILL: of a process itself, and of a shell that has waited for it."""

OVER_LIMIT = (-24, 128 + 24)
"""The exit codes after SIGXCPU, which Linux sends when the processor time is used up.

Linux samples that time at clock ticks, so on a busy machine the measured time can be well below the
limit. Go ignores the signal, and is killed later.
"""

OUT_OF_TIME = (
    "the wall-clock limit was reached: either this machine was overloaded, or the submission is "
    "blocked or very slow. Grade again; if it happens again, read its source"
)
WAS_KILLED = (
    "the sandbox was killed: either this machine ran out of memory, or the submission did that "
    "itself. Grade again; if it happens again, read its source"
)


class SandboxGroup:
    """State shared by the sandboxes of one task. `processor_s` is each one's time limit.

    `failure` says why the grader itself can't go on, or is "". A simulated run blames every error
    on the submission, so the caller must check `failure` afterwards.
    """

    def __init__(self, processor_s: int) -> None:
        self.processor_s = processor_s
        self.failure = ""
        self._watch = Stopwatch()

    def check(self) -> None:
        """Raise RuleError if the grader has failed or is out of time."""
        if not self.failure and self._watch.seconds > WHOLE_S:
            self.failure = OUT_OF_TIME
        if self.failure:
            raise timeout_error(self.failure, "the grader")


class SandboxProcess(ProgramProcess):
    """A process in a sandbox. Creating one raises RuleError unless its first line is empty."""

    def __init__(self, command: list[str], title: str, sandboxes: SandboxGroup) -> None:
        sandboxes.check()
        self._sandboxes = sandboxes
        try:
            super().__init__(command, Path.cwd(), title, WAITING * sandboxes.processor_s)
            greeting = super().exchange(b"")
            if greeting != b"\n":
                sandboxes.failure = f"the sandbox began with {greeting[:100]!r}"
        except RuleError as error:
            sandboxes.failure = f"the sandbox did not start: {error}"
        sandboxes.check()

    def exchange(self, line: bytes) -> bytes:
        self._sandboxes.check()
        before_s = _ended_children_s()
        try:
            return super().exchange(line)
        except RuleError as error:
            limit_s = self._sandboxes.processor_s
            used_s = _ended_children_s() - before_s
            # The exit code misses Go, which ignores SIGXCPU. So also look at the time that was
            # used.
            if self._process.returncode in OVER_LIMIT or used_s > 0.9 * limit_s:
                raise timeout_error(
                    f"{self.title} has used up its {limit_s} s of processor time",
                    self.title,
                ) from None
            if error.timed_out and _is_asleep(self._process.pid):
                raise timeout_error(
                    f"{self.title} sleeps or waits instead of answering; set a timer and return",
                    self.title,
                ) from None
            if error.timed_out:
                self._sandboxes.failure = OUT_OF_TIME
            elif self._process.returncode in KILLED:
                self._sandboxes.failure = WAS_KILLED
            raise


def _is_asleep(pid: int | str) -> bool:
    """Whether no thread of this process or its descendants wants a processor or waits for a disk.

    False where that is unknown, as on macOS.
    """
    try:
        return all(
            _thread_state(thread) == b"S"  # sleeping
            and all(map(_is_asleep, (thread / "children").read_text("ascii").split()))
            for thread in Path(f"/proc/{pid}/task").iterdir()
        )
    except OSError:
        return False


def _thread_state(thread: Path) -> bytes:
    """The letter for a thread's state. Its `stat` file begins like this: `42 (python) S`."""
    _, _, after_name = (thread / "stat").read_bytes().rpartition(b")")
    return after_name.split()[0]


def _ended_children_s() -> float:
    """The processor time of ended children, which includes sandboxes that exited by themselves."""
    times = os.times()
    return times.children_user + times.children_system

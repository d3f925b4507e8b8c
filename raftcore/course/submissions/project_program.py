"""A submitted Raft as a Program: each server runs in a sandbox of its own.

Every command greets with an empty line and waits for one, before it runs submitted code. What goes
wrong before that is the grader's failure, and what goes wrong after it the submission's.
"""

import subprocess
from contextlib import suppress
from typing import TypeVar

import msgspec

from raftcore._support.stopwatch import Stopwatch
from raftcore.course.submissions.project_runner import STEP_S, Loaded, Mistake
from raftcore.custom_rules.python_node import PythonNode
from raftcore.nodes.errors import node_error
from raftcore.nodes.program import Program, ProgramProcess
from raftcore.nodes.protocol import Input, Output
from raftcore.vocabulary.errors import NEVER_RETURNS, UNREADABLE, RuleError

PART_S = 600.0
"""Real time for one part, with its replay. A correct solution needs a twentieth of that."""

ANSWER_S = 3 * STEP_S
"""Real time for one answer. On a busy machine, a loop in Python is still reported with its line."""

OUTPUT_BYTES = 32 << 20
"""All answers of a server from its start to its crash. The trace keeps what they say."""

_Line = TypeVar("_Line", Loaded, Mistake)


class SubmittedProgram(Program):
    """It works only in this process. title: the name of the submitted file.

    grader_failure: why a sandbox did not start, or "". A run takes every error for the node's, so
    whoever has graded must look here.
    """

    def __init__(self, command: list[str], title: str) -> None:
        super().__init__(command, ANSWER_S)
        self.title, self.grader_failure = title, ""
        self._watch = Stopwatch()

    def __repr__(self) -> str:
        return self.title

    @property
    def is_out_of_time(self) -> bool:
        """Whether all further starts and steps fail."""
        return self._watch.seconds > PART_S

    def check_time(self) -> None:
        """Raises RuleError."""
        if self.is_out_of_time:
            raise node_error(
                f"{self.title} has used up the {PART_S:g} s for this part; it must answer faster",
                f"{self.title} {NEVER_RETURNS}",
            )

    def __call__(self) -> "SubmittedProcess":
        """Start one server. Raises RuleError."""
        self.check_time()
        if self.grader_failure:
            raise RuleError(self.grader_failure)
        try:
            process = SubmittedProcess(self)
        except RuleError as error:
            self.grader_failure = f"a sandbox did not start: {error}"
            raise
        process.load()
        return process


class SubmittedProcess(ProgramProcess):
    """One server, whose sandbox has greeted. What it prints is dropped."""

    def __init__(self, program: SubmittedProgram) -> None:
        super().__init__(program.command, program.folder, program.title, program.timeout_s)
        self._program, self._answered_bytes, self.loaded = program, 0, Loaded()
        try:
            super().exchange(b"")
        except RuleError:
            self.close()
            raise

    def load(self) -> None:
        """Let it run the submitted code. Raises RuleError."""
        try:
            self.loaded = self._decode(self.exchange(b"\n"), Loaded)
        except RuleError:
            self.close()
            raise

    def exchange(self, line: bytes) -> bytes:
        self._program.check_time()
        answer = super().exchange(line)
        self._answered_bytes += len(answer)
        if self._answered_bytes > OUTPUT_BYTES:
            raise node_error(
                f"{self.title} has written more than {OUTPUT_BYTES >> 20} MB of answers",
                f"{self.title} {NEVER_RETURNS}",
            )
        if answer.startswith(b'{"type":"Mistake"'):
            mistake = self._decode(answer, Mistake)
            # not a finding of its choice: the checks excuse some violations
            finding = NEVER_RETURNS if mistake.is_endless else "fails"
            raise node_error(mistake.sentence, f"{self.title} {finding}")
        return answer

    def _decode(self, line: bytes, kind: type[_Line]) -> _Line:
        try:
            return msgspec.json.decode(line, type=kind)
        except UNREADABLE:
            raise node_error(f"{self.title} wrote to the pipe of its answers") from None

    def take_printed(self) -> str:
        """Nothing, so that prints take neither time nor memory from the grader."""
        super().take_printed()
        return ""

    def describe(self, value: Input | Output) -> str:
        """The value as in a notebook."""
        is_python = self.title.endswith(".py")
        return PythonNode.describe(value) if is_python else super().describe(value)

    def close(self) -> None:
        """End its input first. A killed sandbox leaves a process for the system to collect."""
        assert self._process.stdin
        self._process.stdin.close()
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(1)
        super().close()

"""The progress of a client program: where it waits, or how it ended."""

from collections.abc import Iterable
from itertools import pairwise
from typing import TypeAlias

from msgspec import Struct

from raftcore._support.source_lines import line_of
from raftcore.errors import RuleError
from raftcore.statemachine.display_text import short_command
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Command

Line: TypeAlias = tuple[str, int] | None
"""A file and a line of the user's code, if one is known."""


class ProgramState(Struct):
    """The progress of one client's program, for messages that say where it waits.

    Attributes:
        command: Its latest command, with the line that sent it.
        sleep: The length and the line of its current sleep; None while it awaits `command`.
        longest_sleep_ms: The length of its longest sleep so far.
        ended_ms: When it returned or raised an exception. A stopped program has done neither.
        raised: The name of that exception and its line; ("False", "") for that result; or None.
        failure: The exception, if any, and a sentence about the failure; or None.
        callers: If a helper function sent `command`, the lines that called it, innermost first.
    """

    client: ClientId
    name: str
    command: tuple[Command, Line] | None = None
    sleep: tuple[float, Line] | None = None
    longest_sleep_ms: float = 0.0
    ended_ms: float | None = None
    raised: tuple[str, str] | None = None
    failure: tuple[BaseException | None, str] | None = None
    callers: tuple[tuple[str, int], ...] = ()

    @property
    def is_unfinished(self) -> bool:
        return self.ended_ms is None

    def __str__(self) -> str:
        subject = f"{self.name} of {self.client}"
        command_text = self._describe_command()
        if self.sleep is None:
            if not command_text:
                return f"{subject} has not started"
            return f"{subject} awaits {command_text}"
        sleep_ms, line = self.sleep
        sleep_text = f"{subject} sleeps for {sleep_ms:,g} ms{_at(line)}"
        return f"{sleep_text}, after {command_text}" if command_text else sleep_text

    def _describe_command(self) -> str:
        if self.command is None:
            return ""
        command, line = self.command
        text = f"{short_command(command)}{_at(line)}"
        if line is None or not self.callers:
            return text
        # Name a file only where it differs from that of the place before.
        places = [
            f"line {number}" if file == previous_file else line_of(file, number)
            for (previous_file, _), (file, number) in pairwise([line, *self.callers])
        ]
        return f"{text} (called from {', from '.join(places)})"


def raise_first_failure(programs: Iterable[ProgramState]) -> None:
    """Raise RuleError if a program has failed. Its cause is the program's own exception."""
    failed_programs = [program for program in programs if program.failure]
    if not failed_programs:
        return
    program = min(failed_programs, key=lambda program: program.ended_ms or 0.0)
    assert program.failure is not None
    error, sentence = program.failure
    raise RuleError(
        f"at {program.ended_ms:,.0f} ms, the program {program.name} of {program.client} "
        f"{sentence}. If you expect programs to fail, use run_for, and look at cluster.violations"
    ) from error


def describe_waits(programs: Iterable[ProgramState]) -> str:
    """Where each unfinished program waits, and for what."""
    return "; ".join(str(program) for program in programs if program.is_unfinished)


def _at(line: Line) -> str:
    return f" at {line_of(*line)}" if line else ""

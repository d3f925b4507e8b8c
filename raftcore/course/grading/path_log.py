"""What one call of a solution did: its statements, the passes of its loops, and its writes.

The server's state is read before and after each statement, so a change is credited to the
innermost statement that was running.
"""

import ast
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import NamedTuple

from raftcore.consensus.state import NodeState
from raftcore.course.grading.path_values import (
    PROGRESS_FIELDS,
    error_text,
    field_path,
    state_fields,
)
from raftcore.user_code.rules.value_text import as_short_code


class Line(NamedTuple):
    file: str
    number: int
    text: str


@dataclass(eq=False)
class LoopPass:
    """One pass of a loop, with a label such as "n=4"."""

    label: str
    has_changed_state: bool = False


class Note(NamedTuple):
    """A text such as "1 != 2 -> True", and the passes of the loops around it."""

    passes: tuple[LoopPass, ...]
    text: str


@dataclass(eq=False)
class _RunningStatement:
    line: Line
    pass_count: int = 0
    loop_pass: LoopPass | None = None


class PathLog:
    """Collects what the hooks in a function and its helpers report.

    Attributes:
        writers: For each field of the state, the lines that changed it.
    """

    def __init__(self) -> None:
        self.statements_run: set[ast.stmt] = set()
        self.notes: dict[Line, list[Note]] = defaultdict(list)
        self.writers: dict[str, set[Line]] = defaultdict(set)
        self._running: list[_RunningStatement] = []
        self._me: NodeState | None = None
        self._fields: dict[str, str] = {}
        self._errors: dict[ast.AST, Exception] = {}
        """The last error that was noted for each statement."""

    def watch(self, argument: object) -> None:
        """Follow the changes of the first argument that is a server's state."""
        if self._me is None and isinstance(argument, NodeState):
            self._me = argument
            self._fields = state_fields(argument)

    @contextmanager
    def statement(self, node: ast.stmt, line: Line) -> Iterator[None]:
        """The context in which a statement runs."""
        self._note_changes()
        self.statements_run.add(node)
        statement = _RunningStatement(line)
        self._running.append(statement)
        fields_before = self._fields
        try:
            yield
            self._note_if_unchanged(node, line, fields_before)
            if isinstance(node, ast.For | ast.While) and not statement.pass_count:
                self.note(line, "the loop did not run")
        except Exception as error:
            self._note_error(node, line, error)
            raise
        finally:
            self._note_changes()
            self._running.remove(statement)

    @contextmanager
    def loop_pass(self, line: Line, variable: str = "", value: object = None) -> Iterator[None]:
        """The context in which the body of this line's loop runs."""
        loop = next(statement for statement in reversed(self._running) if statement.line == line)
        loop.pass_count += 1
        text = as_short_code(value) if variable else ""
        loop.loop_pass = LoopPass(f"{variable}={text}" if text else f"pass {loop.pass_count}")
        try:
            yield
        finally:
            loop.loop_pass = None

    def note(self, line: Line, text: str) -> None:
        self.notes[line].append(Note(self._passes(), text))

    def _passes(self) -> tuple[LoopPass, ...]:
        return tuple(statement.loop_pass for statement in self._running if statement.loop_pass)

    def _note_error(self, node: ast.stmt, line: Line, error: Exception) -> None:
        """Note an error at the innermost statement of each function that it passes through."""
        if not any(self._errors.get(part) is error for part in ast.walk(node)):
            self._errors[node] = error
            self.note(line, f"raised {error_text(error)}")

    def _note_if_unchanged(self, node: ast.stmt, line: Line, fields_before: dict[str, str]) -> None:
        """Note the value of a field that a statement such as `me.votes.add(…)` did not change."""
        match node:
            case ast.Expr(ast.Call(ast.Attribute(ast.Attribute(ast.Name(), name)))):
                self._note_changes()
                if name in fields_before and self._fields[name] == fields_before[name]:
                    self.note(line, f"still {name}={self._fields[name] or '…'}")

    def _note_changes(self) -> None:
        if self._me is None or not self._running:
            return
        previous_fields = self._fields
        with suppress(AttributeError, TypeError):  # the function may have damaged the state
            self._fields = state_fields(self._me)
        line = self._running[-1].line
        for name, text in self._fields.items():
            # Only the lab's helpers change synced_index, and a student need not know that they do.
            if text != previous_fields[name] and name != "synced_index":
                self.writers[name].add(line)
                if name in PROGRESS_FIELDS:
                    self.writers["progress"].add(line)
                self.note(line, f"now {field_path(name)}={text or '…'}")
                for loop_pass in self._passes():
                    loop_pass.has_changed_state = True

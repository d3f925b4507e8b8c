"""Runs a user's Node in this process, with the timeout and the error messages of a custom rule."""

import sys
from collections.abc import Callable
from threading import RLock, get_ident
from typing import Any, TextIO

from raftcore.custom_rules.errors import raised_error, rule_wrapper, safe_repr
from raftcore.custom_rules.timeout import limited
from raftcore.nodes import protocol
from raftcore.nodes.errors import MAX_PRINTED, checked_output
from raftcore.nodes.node import Node, new_node, step_node
from raftcore.nodes.protocol import AnyOutput, Input
from raftcore.vocabulary.errors import RuleError

_STREAMS_LOCK = RLock()
"""sys.stdout belongs to all threads, so one node at a time may replace it."""


class _Capture:
    """Stands in for sys.stdout or sys.stderr. What other threads print is passed on to `stream`."""

    def __init__(self, owner: "PythonNode") -> None:
        self.stream: TextIO = sys.stdout
        self._owner = owner

    def write(self, text: str) -> int:
        owner = self._owner
        if get_ident() != owner.thread:
            return self.stream.write(text)
        if len(owner.printed) <= MAX_PRINTED:
            owner.printed += text
        return len(text)

    def flush(self) -> None:
        if get_ident() != self._owner.thread:
            self.stream.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class PythonNode:
    """One Node instance, from start to crash. `thread` is running its current step, or is 0."""

    def __init__(self, kind: type[Node], timeout_s: float) -> None:
        self.title = kind.__name__
        self._kind = kind
        self.thread = 0
        self.printed = ""
        self._node: Node | None = None
        self._out = _Capture(self)
        self._errors = _Capture(self)
        self._step: Callable[[Input], AnyOutput] = limited(self._unlimited, timeout_s, self.title)

    @rule_wrapper
    def _unlimited(self, given: Input) -> AnyOutput:
        if self._node is None:
            self._node = new_node(self._kind)
        return step_node(self._node, given)

    def step(self, given: Input) -> AnyOutput:
        """Call the node, and return a validated copy of its output. Raises RuleError."""
        out = self._out
        errors = self._errors
        with _STREAMS_LOCK:
            out.stream = sys.stdout
            errors.stream = sys.stderr
            self.thread = get_ident()
            sys.stdout = out
            sys.stderr = errors
            try:
                output = self._step(given)
            except RuleError:
                raise
            except Exception as error:  # noqa: BLE001  it becomes a RuleError
                raise raised_error(self.title, error, is_node=True) from None
            finally:
                sys.stdout = out.stream
                sys.stderr = errors.stream
                self.thread = 0
        return checked_output(self._kind, output)

    def take_printed(self) -> str:
        """Return the node's output since the last call."""
        printed = self.printed
        self.printed = ""
        return printed

    @staticmethod
    def describe(value: Input | AnyOutput) -> str:
        """Format an input as a method call."""
        match value:
            case protocol.OnStart():
                return f"on_start({value.saved!r})"
            case protocol.OnMessage():
                return f"on_message({value.source!r}, {value.message!r})"
            case protocol.OnTimer():
                return f"on_timer({value.name!r})"
            case protocol.OnCommand():
                return f"on_command({value.command!r})"
            case protocol.OnSnapshot():
                return f"on_snapshot({value.snapshot!r})"
        return safe_repr(value, limit=1 << 20)

    def close(self) -> None:
        self._node = None

    finish = close

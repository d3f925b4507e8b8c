"""Records what a user's code prints as events of the server or client that runs it."""

from collections.abc import Callable
from functools import partial, update_wrapper
from typing import Any

from raftcore._support.console import Capture, printed_lines
from raftcore.consensus.rule_table import Rules
from raftcore.user_code.common.node_plugin import Emit
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.vocabulary.basic_types import Address, is_client_name
from raftcore.vocabulary.clock import Clock
from raftcore.vocabulary.events import ClientPrinted, Printed


class PrintRecorder:
    """Calls a user's functions for one server or client, and emits each line that they print."""

    __slots__ = ("_address", "_clock", "_emit")

    def __init__(self, address: Address, clock: Clock, emit: Emit) -> None:
        self._address = address
        self._clock = clock
        self._emit = emit

    def call[Result](self, function: Callable[..., Result], *arguments: Any) -> Result:
        """Return `function(*arguments)`, and emit the lines that it prints, even if it raises."""
        capture = Capture()
        try:
            return capture.call(function, *arguments)
        finally:
            if capture.printed and self._emit:
                event_type = ClientPrinted if is_client_name(self._address) else Printed
                for line in printed_lines(capture.printed):
                    self._emit(event_type(self._clock.now_ms, self._address, line))


def called_through(call: Callable[..., Any], rules: Rules) -> Rules:
    """Return rules in which each custom rule is called as `call(rule, *arguments)`."""
    return wrap_custom(rules, lambda _name, rule: update_wrapper(partial(call, rule), rule))

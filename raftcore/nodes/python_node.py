"""Runs a user's Node in this process, with the timeout and the error messages of a custom rule."""

from collections.abc import Callable

from raftcore._support.console import Capture
from raftcore.errors import RuleError
from raftcore.nodes.errors import checked_output
from raftcore.nodes.node import Node, new_node, step_node
from raftcore.nodes.protocol import AnyOutput, Input
from raftcore.user_code.common.errors import raised_error, rule_wrapper, safe_repr
from raftcore.user_code.common.timeout import limited


class PythonNode:
    """One Node instance, from start to crash."""

    def __init__(self, kind: type[Node], timeout_s: float) -> None:
        self.title = kind.__name__
        self._kind = kind
        self._node: Node | None = None
        self._capture = Capture()
        self._step: Callable[[Input], AnyOutput] = limited(
            self._step_without_timeout, timeout_s, self.title
        )

    @rule_wrapper
    def _step_without_timeout(self, node_input: Input) -> AnyOutput:
        if self._node is None:
            self._node = new_node(self._kind)
        return step_node(self._node, node_input)

    def step(self, node_input: Input) -> AnyOutput:
        """Call the node, and return a validated copy of its output. Raises RuleError."""
        try:
            output = self._capture.call(self._step, node_input)
        except RuleError:
            raise
        except Exception as error:  # noqa: BLE001  it becomes a RuleError
            raise raised_error(self.title, error, is_node=True) from None
        return checked_output(self._kind, output)

    def take_printed(self) -> str:
        """Return the node's output since the last call."""
        printed = self._capture.printed
        self._capture.printed = ""
        return printed

    @staticmethod
    def describe(value: Input | AnyOutput) -> str:
        return safe_repr(value, limit=1 << 20)

    def input_name(self, _node_input: Input, /) -> str:
        return ""

    def close(self) -> None:
        self._node = None

    finish = close

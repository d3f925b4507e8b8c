"""Plugs Python nodes and programs into a cluster, as user_code/common/node_plugin.py specifies.

A node is another Raft implementation: a subclass of Node, or a Program in any language.
"""

from collections.abc import Callable
from functools import partial

from raftcore.nodes.adapter import Attachment, NodeAdapter
from raftcore.nodes.go_program import GoLibrary
from raftcore.nodes.node import Node
from raftcore.nodes.opaque import OpaqueAdapter
from raftcore.nodes.program import Program
from raftcore.nodes.python_node import PythonNode
from raftcore.user_code.common.names import name_rule
from raftcore.user_code.common.node_plugin import (
    Adapter,
    Emit,
    NodeDiagnosis,
    NodeOptions,
    NodePlugin,
)
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import COLON, NODE, CustomRule


def plugin_for(value: object) -> NodePlugin | None:
    """The plugin of a program or of a subclass of Node; None for anything else."""
    if isinstance(value, Program):
        return _Plugin(value, value.title)
    if isinstance(value, type) and issubclass(value, Node):
        return _Plugin(value, value.__name__)
    return None


class _Plugin:
    """The `NodePlugin` for one Node class or one Program."""

    def __init__(self, node: type[Node] | Program, title: str) -> None:
        self._node = node
        self.title = title

    def name_in_scenario(self, server: ServerId | None) -> CustomRule:
        if isinstance(self._node, GoLibrary):
            return CustomRule(server, NODE, f"raftcore.nodes{COLON}{self.title}", importable=True)
        if isinstance(self._node, Program):
            return CustomRule(server, NODE, repr(self._node), importable=False)
        return name_rule(server, NODE, self._node)

    def adapter_factory(self, options: NodeOptions, emit: Emit) -> Callable[..., Adapter]:
        node = self._node
        launch = node if isinstance(node, Program) else partial(PythonNode, node, options.timeout_s)
        attachment = Attachment(
            self.title, launch, options.node_steps, options.max_node_steps, options.node_filter
        )
        adapter = OpaqueAdapter if node.is_opaque else NodeAdapter
        return partial(adapter, attachment, emit)

    def diagnosis(self) -> NodeDiagnosis:
        from raftcore.nodes import diagnosis  # noqa: PLC0415  a live server does not load checks

        return diagnosis

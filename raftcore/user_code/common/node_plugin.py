"""The interface through which another Raft, called a node, plugs into a cluster.

The user passes a `NodeType` as `node=…`. It leads to a `NodePlugin`, which makes an `Adapter` for
each server, and a `NodeDiagnosis` for a run that has failed. The optional package `raftcore.nodes`
implements all four.
"""

from collections.abc import Callable, Collection, Iterable
from inspect import getattr_static
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from raftcore.server import Raft
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.events import Event

if TYPE_CHECKING:  # a live server loads neither checks nor traces
    from raftcore.checks.causes import Cause
    from raftcore.checks.violation import Violation
    from raftcore.trace.trace import Trace

type Emit = Callable[[Event], None] | None


class NodeType(Protocol):
    """A whole Raft, such as a subclass of `raftcore.nodes.Node`, or a `Program`."""

    @property
    def __raft_plugin__(self) -> str:
        """The "module:function" that returns this value's NodePlugin, or None if it can't run.

        It is a name, so that a process which only runs the node need not import the built-in Raft.
        """

    @property
    def has_pre_vote(self) -> bool:
        """Whether it supports PreVote."""

    @property
    def is_opaque(self) -> bool:
        """Whether it has its own formats for messages and saved state."""

    def __call__(self) -> object:
        """Create one instance. Only its plugin knows how to use that."""


class Adapter(Raft, Protocol):
    """One running node, which a server steps like the built-in Raft."""

    def finish(self) -> None:
        """Stop the node at the end of the run. Unlike in a crash, it may clean up first."""


class NodeStep(NamedTuple):
    """One input of a node and its output, in the notation that the node's author uses."""

    server: ServerId
    title: str
    input: str
    output: str
    input_text: str
    """The input in a few words, for an error message."""


class NodeOptions(NamedTuple):
    """The settings for running a node. They are copied from `Rulebook`, which describes them."""

    timeout_s: float
    node_steps: list[NodeStep] | None
    max_node_steps: int
    node_filter: Callable[..., Any] | None


class NodeDiagnosis(Protocol):
    """Explains the failure of a run from its trace, whichever types of nodes it has."""

    def with_last_message(self, trace: "Trace", violation: "Violation") -> "Violation":
        """Add the message that led to the violation, if a node's step has caused it."""

    def likely_cause(self, trace: "Trace", failure: "Violation") -> "Cause | None":
        """Why the run is stuck or sends too much; None for other failures, or if it is unknown."""

    def repeated_exchange(self, events: Iterable[Event], servers: Collection[ServerId]) -> str:
        """The messages that these servers sent each other most often, as their nodes see them."""


class NodePlugin(Protocol):
    """Names and starts the nodes of one type."""

    @property
    def title(self) -> str:
        """The node's name in views and error messages."""

    def name_in_scenario(self, server: ServerId | None) -> CustomRule:
        """How a scenario records that this server runs the node; None stands for every server."""

    def adapter_factory(self, options: NodeOptions, emit: Emit) -> Callable[..., Adapter]:
        """A function that makes an adapter from the arguments of `RaftNode`."""

    def diagnosis(self) -> NodeDiagnosis:
        """Return the object that explains failed runs with this node."""


def is_node_type(value: object) -> bool:
    """Whether a server can run this value as its Raft."""
    return _find_plugin(value) is not None


def plugin_of(node: NodeType) -> NodePlugin:
    """The plugin of a value that `is_node_type` accepts."""
    plugin = _find_plugin(node)
    assert plugin is not None
    return plugin


def _find_plugin(value: object) -> NodePlugin | None:
    name = getattr_static(value, "__raft_plugin__", None)
    if name is None:
        return None
    plugin: NodePlugin | None = resolve_name(name)(value)
    return plugin

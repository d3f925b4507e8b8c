"""What was true earlier in a run, recorded from its servers and network rather than its trace."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from math import inf
from typing import Any
from unittest.mock import patch

from raftcore.cluster.network.loopback_transport import LoopbackTransport
from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import Ready
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.events import AppendRefused, Event, MessageDropped, MessageSent, VoteDenied
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import AppendEntries, ClientReply
from raftcore.vocabulary.reasons import Reason

Pair = tuple[str, str]


@contextmanager
def _observed(owner: type, method: str, observer: Callable[..., None]) -> Iterator[None]:
    """Pass the result and the arguments of each call of a method to an observer."""
    original = getattr(owner, method)

    def call(*arguments: Any) -> Any:
        result = original(*arguments)
        observer(result, *arguments)
        return result

    with patch.object(owner, method, call):
        yield


def _leadership(me: NodeState) -> str:
    if me.leader_state is None:
        return "not leading"
    return "transferring" if me.leader_state.transfer else "leading"


class RunHistory:
    """The history of one run. `on_refusal` gets each refusal or drop at once, with its input."""

    def __init__(self) -> None:
        self.on_refusal: Callable[[Event, Any], None] = lambda _event, _input: None
        self.cut_ms: dict[Pair, float] = {}
        self.last_cut_ms: dict[Pair, float] = defaultdict(lambda: -inf)
        self.was_lossy: set[Pair] = set()
        self.dropped: dict[Pair, MessageDropped] = {}
        self.causes: dict[Pair, set[str]] = defaultdict(set)
        """What was true when a server last refused a candidate or a client."""
        self._heard_ms: dict[str, float] = {}
        self._slowest_rate: dict[str, float] = defaultdict(lambda: inf)

    @contextmanager
    def recording(self) -> Iterator[None]:
        with (
            _observed(RaftNode, "start", self._started),
            _observed(RaftNode, "step", self._stepped),
            _observed(LoopbackTransport, "set_link", self._link_set),
            _observed(LoopbackTransport, "drop", self._dropped),
        ):
            yield

    def _started(self, _ready: Ready, node: RaftNode, now_ms: float) -> None:
        self._heard_ms[node.state.id] = now_ms

    def _stepped(self, ready: Ready, node: RaftNode, stimulus: Any, now_ms: float) -> None:
        me = node.state
        self._slowest_rate[me.id] = min(self._slowest_rate[me.id], me.clock_rate)
        if type(stimulus) in (AppendEntries, InstallSnapshot) and stimulus.term == me.current_term:
            self._heard_ms[me.id] = now_ms
        for event in ready.events:
            if isinstance(event, VoteDenied):
                self.causes[me.id, event.candidate] = self._causes(me, stimulus)
            if isinstance(event, VoteDenied | AppendRefused):
                self.on_refusal(event, stimulus)
        for target, reply in ready.send:
            if isinstance(reply, ClientReply):
                self.causes[me.id, target] = {_leadership(me)}
            if getattr(reply, "reason", None):
                self.on_refusal(MessageSent(now_ms, 0, me.id, target, reply, now_ms), stimulus)

    def _causes(self, me: NodeState, request: Any) -> set[str]:
        term = getattr(request, "next_term", None) or request.term
        at_ms = self._heard_ms[me.id]
        if me.leader_state:
            at_ms = me.leader_state.quorum_heard_ms
        elapsed_ms = (me.now_ms - at_ms) * self._slowest_rate[me.id]
        is_recent = elapsed_ms < me.config.election_timeout_ms[0]
        holds = {
            "later term": me.current_term > term,
            "voted": me.current_term == term and me.voted_for not in (None, request.candidate_id),
            "log": me.log.is_ahead_of(request.last_log_index, request.last_log_term),
            "recent leader": is_recent,
        }
        return {cause for cause in holds if holds[cause]}

    def _link_set(
        self, _changed: bool, network: LoopbackTransport, source: str, target: str, link: Link
    ) -> None:
        pair = source, target
        if link.loss:
            self.was_lossy.add(pair)
        if not link.up:
            self.cut_ms.setdefault(pair, network.clock.now_ms)
            self.last_cut_ms[pair] = inf
        elif pair in self.cut_ms:
            del self.cut_ms[pair]
            self.last_cut_ms[pair] = network.clock.now_ms

    def _dropped(
        self, _result: None, network: LoopbackTransport, sent: MessageSent, reason: Reason
    ) -> None:
        pair = sent.source, sent.target
        event = MessageDropped(network.clock.now_ms, sent.id, *pair, sent.message, reason)
        self.dropped[pair] = event
        self.on_refusal(event, sent)

"""The situations that named scenarios are meant to test, and which of them a trace contains.

They rest on what opaque nodes show too: terms, who leads, what is applied, and labels of messages.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from enum import StrEnum
from math import inf
from typing import NamedTuple

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index, Role, ServerId, Term
from raftcore.vocabulary.messages import (
    ClientReply,
    ClientRequest,
    Message,
    Opaque,
    is_reply,
    label_of,
)

CALL_MS = 333
"""After this time on its own clock, an MIT Raft's call fails, unless it has made a further one."""


class Premise(StrEnum):
    """What must have occurred in a run before its scenario counts as passed."""

    ELECTED = "a leader was elected"
    REPLACED = "a leader was replaced"
    RIVALS = "two candidates of one term asked the same voter"
    RIVAL_AFTER_RESTART = "a voter restarted and was asked by a rival of that term"
    REPEATED_VOTE = "a request for a vote arrived twice"
    LATE_VOTE = "a reply of an earlier term reached a candidate"
    OLD_LEADER = "a leader's request reached a server in a later term"
    LATER_TERM = "a reply of a later term reached a leader"
    LATE_REPLY = "a reply of an earlier term reached a leader"
    OVERTAKEN = "a leader's request arrived after a later one"
    APPLIED = "a command was applied"
    CUT_OFF = "a leader's request was lost after it had got a command"
    INHERITED = "an entry was first applied in a later term than its own"
    ABANDONED = "a leader was replaced before it had applied its last command"
    LAGGING_CANDIDATE = "a candidate asked a voter that had applied more"
    RESTARTED = "a server restarted after it had applied commands"
    COMPACTED = "a server took a snapshot"
    RESTARTED_COMPACTED = "a server restarted with a snapshot"
    COMPACTED_VOTER = "a candidate asked a voter whose snapshot was ahead of it"
    COMPACTED_REQUEST = "a leader's request arrived after the follower's snapshot had passed it"
    SNAPSHOT = "a leader's snapshot reached a follower"
    OLD_SNAPSHOT = "a snapshot reached a follower that had a later one"
    APPLIED_SNAPSHOT = "a new snapshot reached a follower that had applied more"


def is_snapshot(message: Message) -> bool:
    """Whether a message carries a snapshot. An opaque one must have "snap" in its label."""
    return "snap" in label_of(message).lower() and not is_reply(message)


def premises_in(trace: Iterable[ev.Event]) -> Iterator[Premise]:
    """The premises that occur in a run, in order and with repetitions."""
    history = _History()
    for event in trace:
        yield from history.absorb(event)


class _Server(NamedTuple):
    """A server's last term as a candidate (`stood_in`), and its highest `applied` index."""

    term: Term = 0
    leads: bool = False
    stood_in: Term = 0
    has_command: bool = False
    applied: Index = 0
    snapshot: Index = 0
    restarts: int = 0


class _Calls:
    """Whether an opaque node still waits for a reply, by the rule of nodes/go/mit/labrpc."""

    def __init__(self) -> None:
        # by server: the lab's time and its own at the last change of rate, and the rate
        self.clocks: dict[ServerId, tuple[float, float, float]] = {}
        self.deadlines: dict[int, float] = {}  # by request
        self.latest: dict[tuple[ServerId, ServerId, str], int] = {}  # by caller, callee and label
        self.handled: dict[tuple[ServerId, ServerId], int] = {}  # by caller and callee
        self.requests: dict[int, int] = {}  # by reply

    def absorb(self, event: ev.Event) -> None:
        match event:
            case ev.ClockRateChanged(server=server):
                self.clocks[server] = event.at_ms, self._own_ms(server, event), event.rate
            case ev.MessageSent(message=Opaque(is_reply=True)):
                self.requests[event.id] = self.handled.get((event.target, event.source), 0)
            case ev.MessageSent(message=Opaque(label=label), copy_of=0):
                kind = (event.source, event.target, label)
                now_ms = self._own_ms(event.source, event)
                if kind in self.latest and now_ms < self.deadlines[self.latest[kind]]:
                    self.deadlines[self.latest[kind]] += 9 * CALL_MS
                self.latest[kind] = event.id
                self.deadlines[event.id] = now_ms + CALL_MS
            case ev.MessageDelivered(message=Opaque(is_reply=False)):
                self.handled[event.source, event.target] = event.id

    def has_given_up(self, reply: ev.MessageDelivered) -> bool:
        deadline_ms = self.deadlines.get(self.requests.get(reply.id, 0), inf)
        return self._own_ms(reply.target, reply) > deadline_ms

    def _own_ms(self, server: ServerId, event: ev.Event) -> float:
        since_ms, own_ms, rate = self.clocks.get(server, (0, 0, 1))
        return own_ms + (event.at_ms - since_ms) * rate


class _History:
    def __init__(self) -> None:
        self.servers: defaultdict[ServerId, _Server] = defaultdict(_Server)
        self.last_leader = ""
        self.calls = _Calls()
        self.terms: dict[tuple[ServerId, Index], Term] = {}
        # by id: the id of the original, and its sender at that time
        self.sent: dict[int, tuple[int, _Server]] = {}
        self.arrived: set[int] = set()
        self.newest: defaultdict[tuple[ServerId, ServerId], int] = defaultdict(int)
        # by voter and term: the first candidate, and the voter's restarts until then
        self.asked: dict[tuple[ServerId, Term], tuple[ServerId, int]] = {}

    def absorb(self, event: ev.Event) -> Iterable[Premise]:
        self.calls.absorb(event)
        if isinstance(event, ev.ServerEvent):
            return self._changed(event, self.servers[event.server])
        match event:
            case ev.MessageSent() if not isinstance(event.message, ClientRequest | ClientReply):
                sender = self.servers[event.source]
                self.sent[event.id] = self.sent.get(event.copy_of, (event.id, sender))
                if not (event.copy_of or sender.leads or is_reply(event.message)):
                    self.servers[event.source] = sender._replace(stood_in=sender.term)
            case ev.MessageDelivered() if event.id in self.sent:
                return self._arrived(event)
            case ev.MessageDelivered() if (leader := self.servers[event.target]).leads:
                self.servers[event.target] = leader._replace(has_command=True)
            case ev.MessageDropped() if event.id in self.sent:
                _, sender = self.sent[event.id]
                return _those({Premise.CUT_OFF: sender.leads and sender.has_command})
        return ()

    def _changed(self, event: ev.ServerEvent, server: _Server) -> Iterator[Premise]:
        match event:
            case ev.RoleChanged():
                server = server._replace(term=event.term, leads=event.role is Role.LEADER)
                if server.leads:
                    yield from self._elected(event.server)
            case ev.Applied():
                yield Premise.APPLIED
                is_first = all(other.applied < event.index for other in self.servers.values())
                if is_first and 0 < self.terms.get((event.server, event.index), 0) < server.term:
                    yield Premise.INHERITED
                server = server._replace(
                    applied=max(server.applied, event.index), has_command=False
                )
            case ev.SnapshotTaken() | ev.SnapshotInstalled():
                yield Premise.COMPACTED
                index = event.last_included_index
                server = server._replace(snapshot=index, applied=max(server.applied, index))
            case ev.EntriesAppended():
                self._note_terms(event, event.first_index)
            case ev.Started():
                self._note_terms(event, 1)
                server = server._replace(term=event.current_term)
            case ev.Restarted():
                if server.applied:
                    yield Premise.RESTARTED
                if server.snapshot:
                    yield Premise.RESTARTED_COMPACTED
                server = server._replace(
                    term=event.current_term, leads=False, stood_in=0, restarts=server.restarts + 1
                )
        self.servers[event.server] = server

    def _note_terms(self, event: ev.EntriesAppended | ev.Started, first_index: Index) -> None:
        for index, entry in enumerate(event.entries, first_index):
            self.terms[event.server, index] = entry.term

    def _elected(self, leader: ServerId) -> Iterator[Premise]:
        yield Premise.ELECTED
        if self.last_leader not in ("", leader):
            yield Premise.REPLACED
            if self.servers[self.last_leader].has_command:
                yield Premise.ABANDONED
        self.last_leader = leader

    def _arrived(self, event: ev.MessageDelivered) -> list[Premise]:
        original, sender = self.sent[event.id]
        receiver = self.servers[event.target]
        is_repeated = original in self.arrived
        self.arrived.add(original)
        if is_reply(event.message):
            is_dropped = is_repeated or self.calls.has_given_up(event)  # as by an RPC library
            return [] if is_dropped else _of_reply(sender, receiver)
        if sender.leads:
            link = event.source, event.target
            self.newest[link] = max(self.newest[link], original)
            return _of_leader(event.message, sender, receiver, original < self.newest[link])
        if "pre" in label_of(event.message).lower():  # a pre-vote binds nobody
            return _of_candidate(sender, receiver, is_repeated)
        first, restarts = self.asked.setdefault(
            (event.target, sender.term), (event.source, receiver.restarts)
        )
        is_rival = first != event.source and receiver.stood_in != sender.term >= receiver.term
        return _of_candidate(sender, receiver, is_repeated) + _those(
            {
                Premise.RIVALS: is_rival,
                Premise.RIVAL_AFTER_RESTART: is_rival and restarts < receiver.restarts,
            }
        )


def _of_reply(sender: _Server, receiver: _Server) -> list[Premise]:
    is_candidate = receiver.stood_in == receiver.term and not receiver.leads
    return _those(
        {
            Premise.LATE_VOTE: is_candidate and 0 < sender.term < receiver.term,
            Premise.LATE_REPLY: receiver.leads and 0 < sender.term < receiver.term,
            Premise.LATER_TERM: receiver.leads and sender.term > receiver.term,
        }
    )


def _of_candidate(sender: _Server, voter: _Server, is_repeated: bool) -> list[Premise]:
    return _those(
        {
            Premise.REPEATED_VOTE: is_repeated,
            Premise.LAGGING_CANDIDATE: sender.applied < voter.applied,
            Premise.COMPACTED_VOTER: sender.applied < voter.snapshot,
        }
    )


def _of_leader(
    request: Message, sender: _Server, follower: _Server, is_overtaken: bool
) -> list[Premise]:
    if sender.term < follower.term:
        return [Premise.OLD_LEADER]
    if is_snapshot(request):
        return _those(
            {
                Premise.SNAPSHOT: True,
                Premise.OLD_SNAPSHOT: sender.snapshot < follower.snapshot,
                Premise.APPLIED_SNAPSHOT: follower.snapshot < sender.snapshot < follower.applied,
            }
        )
    return _those(
        {
            Premise.OVERTAKEN: is_overtaken,
            Premise.COMPACTED_REQUEST: is_overtaken and sender.applied < follower.snapshot,
        }
    )


def _those(occurred: dict[Premise, bool]) -> list[Premise]:
    return [premise for premise, has_occurred in occurred.items() if has_occurred]

"""Detects in a trace the premises of scenarios: the situations that they are meant to test.

An opaque node is a Raft whose messages and log the lab can't read, such as one written for MIT's
course. So that detection works for those too, it uses only terms, leaders, applied entries and the
labels of messages. A label is the name of a message's type or RPC, such as "RequestVote".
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
"""An MIT Raft's RPC times out after this long on its own clock (see nodes/go/mit/labrpc).

The timeout is ten times as long if the Raft has made the same call again meanwhile.
"""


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


def is_between_servers(event: ev.Event) -> bool:
    """Whether the event is the sending of a message that is neither from nor to a client."""
    if not isinstance(event, ev.MessageSent):
        return False
    return not isinstance(event.message, ClientRequest | ClientReply)


def premises_in(trace: Iterable[ev.Event]) -> Iterator[Premise]:
    """The premises that occur in a run, in order and with repetitions."""
    history = _History()
    for event in trace:
        yield from history.absorb(event)


class _Server(NamedTuple):
    """What is known about one server at one moment."""

    term: Term = 0
    leads: bool = False
    candidate_term: Term = 0
    """The latest term in which the server asked for votes."""
    has_command: bool = False
    """Whether it received a command as leader, and has applied nothing since."""
    last_applied: Index = 0
    snapshot_index: Index = 0
    restarts: int = 0


class _Calls:
    """Tracks the RPCs of opaque nodes, to tell whether a caller still waits for a reply."""

    def __init__(self) -> None:
        self.clocks: dict[ServerId, tuple[float, float, float]] = {}
        """The last change of each server's clock rate: (the lab's time, its own time, new rate)."""
        self.deadlines: dict[int, float] = {}
        """Maps a request's id to the time on the caller's clock at which the call fails."""
        self.last_sent: dict[tuple[ServerId, ServerId, str], int] = {}
        """Maps a caller, a callee and a label to the id of the latest such request."""
        self.last_delivered: dict[tuple[ServerId, ServerId], int] = {}
        """Maps a caller and a callee to the id of the latest request that arrived."""
        self.request_ids: dict[int, int] = {}
        """Maps a reply's id to that of the request that it answers."""

    def absorb(self, event: ev.Event) -> None:
        match event:
            case ev.ClockRateChanged(server=server):
                self.clocks[server] = event.at_ms, self._own_ms(server, event), event.rate
            case ev.MessageSent(message=Opaque(is_reply=True)):
                # A reply is taken to answer the last request that arrived from the reply's target.
                link = event.target, event.source
                self.request_ids[event.id] = self.last_delivered.get(link, 0)
            case ev.MessageSent(message=Opaque(label=label), copy_of=0):
                kind = (event.source, event.target, label)
                now_ms = self._own_ms(event.source, event)
                if kind in self.last_sent and now_ms < self.deadlines[self.last_sent[kind]]:
                    # The call is repeated, so the earlier one now waits ten times CALL_MS in all.
                    self.deadlines[self.last_sent[kind]] += 9 * CALL_MS
                self.last_sent[kind] = event.id
                self.deadlines[event.id] = now_ms + CALL_MS
            case ev.MessageDelivered(message=Opaque(is_reply=False)):
                self.last_delivered[event.source, event.target] = event.id

    def has_given_up(self, reply: ev.MessageDelivered) -> bool:
        """Whether the call that this reply answers has timed out. An unknown call never has."""
        deadline_ms = self.deadlines.get(self.request_ids.get(reply.id, 0), inf)
        return self._own_ms(reply.target, reply) > deadline_ms

    def _own_ms(self, server: ServerId, event: ev.Event) -> float:
        """The time of the event on this server's clock."""
        since_ms, own_ms, rate = self.clocks.get(server, (0, 0, 1))
        return own_ms + (event.at_ms - since_ms) * rate


class _History:
    """Reads a trace event by event, and reports the premises that each event fulfils."""

    def __init__(self) -> None:
        self.servers: defaultdict[ServerId, _Server] = defaultdict(_Server)
        self.last_leader = ""
        self.calls = _Calls()
        self.terms: dict[tuple[ServerId, Index], Term] = {}
        """The term of the entry that each server has at each index."""
        self.origins: dict[int, tuple[int, _Server]] = {}
        """Maps the id of each message between servers to (original id, sender's state).

        The original id differs only for a duplicate. The state is as of sending the original.
        """
        self.delivered_ids: set[int] = set()
        self.newest_request: defaultdict[tuple[ServerId, ServerId], int] = defaultdict(int)
        """The highest id of a leader's request that has arrived over each link."""
        self.first_candidates: dict[tuple[ServerId, Term], tuple[ServerId, int]] = {}
        """Maps a voter and a term to the first candidate that asked, and the voter's restarts."""

    def absorb(self, event: ev.Event) -> Iterable[Premise]:
        self.calls.absorb(event)
        if isinstance(event, ev.ServerEvent):
            return self._absorb_server_event(event, self.servers[event.server])
        match event:
            case ev.MessageSent() if is_between_servers(event):
                sender = self.servers[event.source]
                self.origins[event.id] = self.origins.get(event.copy_of, (event.id, sender))
                # A server that sends a request although it does not lead is asking for votes.
                if not (event.copy_of or sender.leads or is_reply(event.message)):
                    self.servers[event.source] = sender._replace(candidate_term=sender.term)
            case ev.MessageDelivered() if event.id in self.origins:
                return self._absorb_delivery(event)
            case ev.MessageDelivered() if (leader := self.servers[event.target]).leads:
                # The message is not from a server, so it is a client's command.
                self.servers[event.target] = leader._replace(has_command=True)
            case ev.MessageDropped() if event.id in self.origins:
                _, sender = self.origins[event.id]
                return _true_premises({Premise.CUT_OFF: sender.leads and sender.has_command})
        return ()

    def _absorb_server_event(self, event: ev.ServerEvent, server: _Server) -> Iterator[Premise]:
        match event:
            case ev.RoleChanged():
                server = server._replace(term=event.term, leads=event.role is Role.LEADER)
                if server.leads:
                    yield from self._absorb_election(event.server)
            case ev.Applied():
                yield Premise.APPLIED
                is_first = all(other.last_applied < event.index for other in self.servers.values())
                entry_term = self.terms.get((event.server, event.index), 0)  # 0 if it is unknown
                if is_first and 0 < entry_term < server.term:
                    yield Premise.INHERITED
                server = server._replace(
                    last_applied=max(server.last_applied, event.index), has_command=False
                )
            case ev.SnapshotTaken() | ev.SnapshotInstalled():
                yield Premise.COMPACTED
                index = event.last_included_index
                server = server._replace(
                    snapshot_index=index, last_applied=max(server.last_applied, index)
                )
            case ev.EntriesAppended():
                self._note_terms(event, event.first_index)
            case ev.Started():
                self._note_terms(event, 1)
                server = server._replace(term=event.current_term)
            case ev.Restarted():
                if server.last_applied:
                    yield Premise.RESTARTED
                if server.snapshot_index:
                    yield Premise.RESTARTED_COMPACTED
                server = server._replace(
                    term=event.current_term,
                    leads=False,
                    candidate_term=0,
                    restarts=server.restarts + 1,
                )
        self.servers[event.server] = server

    def _note_terms(self, event: ev.EntriesAppended | ev.Started, first_index: Index) -> None:
        for index, entry in enumerate(event.entries, first_index):
            self.terms[event.server, index] = entry.term

    def _absorb_election(self, leader: ServerId) -> Iterator[Premise]:
        yield Premise.ELECTED
        if self.last_leader not in ("", leader):
            yield Premise.REPLACED
            if self.servers[self.last_leader].has_command:
                yield Premise.ABANDONED
        self.last_leader = leader

    def _absorb_delivery(self, event: ev.MessageDelivered) -> list[Premise]:
        original_id, sender = self.origins[event.id]
        receiver = self.servers[event.target]
        is_repeated = original_id in self.delivered_ids
        self.delivered_ids.add(original_id)
        if is_reply(event.message):
            # An RPC library would not pass a repeated or timed-out reply on to the Raft.
            is_dropped = is_repeated or self.calls.has_given_up(event)
            return [] if is_dropped else _premises_of_reply(sender, receiver)
        if sender.leads:
            link = event.source, event.target
            self.newest_request[link] = max(self.newest_request[link], original_id)
            is_overtaken = original_id < self.newest_request[link]
            return _premises_of_leader_request(event.message, sender, receiver, is_overtaken)
        # Any other request asks for a vote or a pre-vote.
        is_pre_vote = "pre" in label_of(event.message).lower()
        if is_pre_vote:  # a voter may grant several pre-votes, so their senders are not rivals
            return _premises_of_vote_request(sender, receiver, is_repeated)
        first_candidate, restarts = self.first_candidates.setdefault(
            (event.target, sender.term), (event.source, receiver.restarts)
        )
        may_vote = receiver.candidate_term != sender.term and sender.term >= receiver.term
        is_rival = first_candidate != event.source and may_vote
        return _premises_of_vote_request(sender, receiver, is_repeated) + _true_premises(
            {
                Premise.RIVALS: is_rival,
                Premise.RIVAL_AFTER_RESTART: is_rival and restarts < receiver.restarts,
            }
        )


def _premises_of_reply(sender: _Server, receiver: _Server) -> list[Premise]:
    is_candidate = receiver.candidate_term == receiver.term and not receiver.leads
    return _true_premises(
        {
            Premise.LATE_VOTE: is_candidate and 0 < sender.term < receiver.term,
            Premise.LATE_REPLY: receiver.leads and 0 < sender.term < receiver.term,
            Premise.LATER_TERM: receiver.leads and sender.term > receiver.term,
        }
    )


def _premises_of_vote_request(sender: _Server, voter: _Server, is_repeated: bool) -> list[Premise]:
    return _true_premises(
        {
            Premise.REPEATED_VOTE: is_repeated,
            Premise.LAGGING_CANDIDATE: sender.last_applied < voter.last_applied,
            Premise.COMPACTED_VOTER: sender.last_applied < voter.snapshot_index,
        }
    )


def _premises_of_leader_request(
    request: Message, sender: _Server, follower: _Server, is_overtaken: bool
) -> list[Premise]:
    if sender.term < follower.term:
        return [Premise.OLD_LEADER]
    if is_snapshot(request):
        is_new_but_applied = follower.snapshot_index < sender.snapshot_index < follower.last_applied
        return _true_premises(
            {
                Premise.SNAPSHOT: True,
                Premise.OLD_SNAPSHOT: sender.snapshot_index < follower.snapshot_index,
                Premise.APPLIED_SNAPSHOT: is_new_but_applied,
            }
        )
    return _true_premises(
        {
            Premise.OVERTAKEN: is_overtaken,
            Premise.COMPACTED_REQUEST: is_overtaken
            and sender.last_applied < follower.snapshot_index,
        }
    )


def _true_premises(conditions: dict[Premise, bool]) -> list[Premise]:
    return [premise for premise, has_occurred in conditions.items() if has_occurred]

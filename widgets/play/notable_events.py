"""Finds the notable events of a run, such as elections, commits and faults.

The narration and the keyboard step through them, and the scrubber (the time slider) marks the
faults. Whether an event is notable often depends on earlier ones, so small trackers follow the run.
"""

from bisect import bisect_left
from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Sequence
from itertools import chain
from math import inf
from typing import ClassVar, Literal, Self, TypeAlias, get_args

from msgspec import Struct, field

from raftcore._support.copying import copy_state
from raftcore.facts.tallies import split_vote, tally
from raftcore.texts.message_meaning import is_refusal_without_reason
from raftcore.trace.faults import FAULT_EVENTS, FaultTracker
from raftcore.trace.leaderships import LEADERSHIP_EVENTS, LeadershipTracker
from raftcore.trace.trace import Trace
from raftcore.vocabulary import actions, events
from raftcore.vocabulary.basic_types import ClientId, FollowerState, Index, Role, ServerId, Term
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVoteReply,
)
from raftcore.vocabulary.quorum import majority
from raftcore.vocabulary.reasons import Reason
from widgets.play.run_checker import ViolationReport
from widgets.play.trace_reader import TraceReader
from widgets.thinning import thinned

NotableKind: TypeAlias = Literal[
    "election",
    "request",
    "copy",
    "commit",
    "apply",
    "catch-up",
    "read",
    "refusal",
    "truncation",
    "fault",
    "action",
    "snapshot",
    "membership",
    "violation",
    "vote",
    "answer",
    "retreat",
    "progress",
]
"""If an event has two kinds, the one that comes first in this list is used."""

_MessageTrackers: TypeAlias = dict[type, Callable[..., NotableKind | None]]

STEP_ONLY_KINDS: frozenset[NotableKind] = frozenset({"vote", "answer", "retreat", "progress"})
"""Steps stop at these, but they are not narrated while the lab plays.

Each comes a few milliseconds after another notable event, whose sentence it would cut short.
"""

KINDS: dict[type[Event], NotableKind] = {
    events.ReadServed: "read",
    events.LogTruncated: "truncation",
    events.Restarted: "action",
    events.SnapshotTaken: "snapshot",
    events.SnapshotInstalled: "snapshot",
    events.MembershipChangeEnded: "membership",
}
"""The types of events that are always notable. `NotableEvents` decides on the others."""

QUIET_ACTIONS = (
    actions.Submit,
    actions.Crash,
    actions.Restart,
    actions.TakeSnapshot,
    actions.StartWorkload,
    actions.StopWorkload,
    actions.StartNemesis,
    actions.StopNemesis,
)
"""Actions to leave out: either they are of no interest, or the events they cause are notable."""

MOST_PIECES = 8
"""Steps stop at this many pieces of a snapshot, so that a large one takes only a few clicks."""

MEMBERSHIP_ACTIONS = (actions.ChangeMembership, actions.CreateServer, actions.TransferLeadership)

ROUTINE_EVENTS = frozenset({events.TimerSet, events.Applied, events.QuorumHeard})
"""Frequent events that are never notable. Skipping them first makes Undo faster."""

LOG_EVENTS = frozenset(
    {events.EntriesAppended, events.Synced, events.ProgressChanged, events.Committed}
)

CATCH_UP_EVENTS = frozenset(
    {
        events.Restarted,
        events.AppendRefused,
        events.SnapshotInstalled,
        events.EntriesAppended,
        events.Committed,
    }
)


class NotableEvent(Struct, frozen=True, gc=False):
    """A notable event at this position of the trace."""

    position: int
    at_ms: float
    kind: NotableKind


class _InheritedEntries(Struct):
    """Follows the uncommitted entries that the latest leader has from earlier terms (§5.4.2)."""

    committed: Index = 0
    """The highest index that any leader has committed. The inherited entries come after it."""
    first_own: Index = 0
    """The index of the leader's first own entry, or 0 if it has none yet."""
    confirmed_index: dict[ServerId, Index] = field(default_factory=dict)
    """For each follower, the last inherited entry that it has confirmed."""

    def __contains__(self, index: Index) -> bool:
        return self.committed < index < (self.first_own or inf)

    def record_copy(self, follower: ServerId, match_index: Index) -> bool:
        """Record a matchIndex, and return whether it newly confirms an inherited entry."""
        if match_index not in self or self.confirmed_index.get(follower) == match_index:
            return False
        self.confirmed_index[follower] = match_index
        return True

    def record_commit(self, index: Index) -> bool:
        """Record a leader's commit, and return whether inherited entries were waiting for it."""
        were_waiting = self.committed + 1 < self.first_own
        self.committed = max(self.committed, index)
        return were_waiting


class _FollowedEntry(Struct):
    """An entry of a leader, at whose steps towards the commit › stops (§5.3)."""

    index: Index
    term: Term
    is_sent: bool = False
    stored: set[ServerId] = field(default_factory=set)
    confirmed: set[ServerId] = field(default_factory=set)
    awaited: ServerId | None = None
    """The follower that was last shown storing the entry, until its confirmation arrives."""

    def record_request(self, request: AppendEntries) -> bool:
        """Record what the leader sends, and return whether it is the first to carry the entry."""
        carries = 0 < self.index - request.prev_log_index <= len(request.entries)
        is_first = carries and not self.is_sent
        self.is_sent |= carries
        return is_first

    def is_confirmed_by(self, reply: AppendEntriesReply) -> bool:
        return reply.success and reply.term == self.term and reply.match_index >= self.index

    def needs(self, voter: ServerId, configuration: Configuration) -> bool:
        """Whether this server's confirmation would bring the entry closer to a majority."""
        return voter in tally(configuration, self.confirmed).missing_voters

    def record_storing(self, follower: ServerId, configuration: Configuration) -> bool:
        """Record that a follower sends a confirmation, and return whether to show that."""
        is_new = follower not in self.stored
        self.stored.add(follower)
        is_shown = is_new and not self.awaited and self.needs(follower, configuration)
        if is_shown:
            self.awaited = follower
        return is_shown

    def record_confirmation(self, voter: ServerId, configuration: Configuration) -> bool:
        """Record a confirmation, and return whether the entry needed it."""
        was_needed = self.needs(voter, configuration)
        self.confirmed.add(voter)
        if voter == self.awaited:
            self.awaited = None
        return was_needed


class _LatestWrite(Struct):
    """Follows a write through three stages: committed, answered, and applied by a follower.

    Its commit turns out to be notable only in the second stage, when the leader answers a client.
    """

    commit: NotableEvent | None = None
    leader: ServerId = ""
    answered_index: Index = 0
    """The commit index at the latest answer; 0 once a follower has reached it."""

    def commit_that_caused(self, answer: events.MessageSent) -> NotableEvent | None:
        """The commit that caused this answer: one by the same server at the same time."""
        if self.commit and self.leader == answer.source and self.commit.at_ms == answer.at_ms:
            return self.commit
        return None

    def record_follower_commit(self, index: Index) -> bool:
        """Record a follower's commit, and return whether it is the first to apply the write."""
        is_write_awaited = self.answered_index > 0
        is_first = is_write_awaited and index >= self.answered_index
        if is_first:
            self.answered_index = 0
        return is_first


class _CatchUps(Struct):
    """Finds the events in which a server gets what it has missed."""

    restarted: set[ServerId] = field(default_factory=set)
    """These servers have committed nothing since their restart."""
    mismatched: set[ServerId] = field(default_factory=set)
    """These servers have refused their leader's entries, and have appended none since."""
    appended: dict[ServerId, events.EntriesAppended] = field(default_factory=dict)
    """For each server, the latest entries that it appended as a follower."""
    rebuilding: set[ServerId] = field(default_factory=set)
    """These restarted servers apply their logs once they have synced what they have just got."""

    def absorb(self, event: Event, leaders: Container[ServerId]) -> bool:
        """Record an event, and return whether a server catches up in it."""
        match event:
            case events.EntriesAppended(server=server) if server not in leaders:
                self.appended[server] = event
                is_repair = server in self.mismatched
                self.mismatched.discard(server)
                return is_repair
            case events.Committed(server=server):
                rebuilds_store = server in self.restarted
                self.restarted.discard(server)
                has_new_entries = self._commits_on_arrival(event)
                if rebuilds_store and has_new_entries:
                    self.rebuilding.add(server)
                return rebuilds_store or has_new_entries
            case events.Restarted(server=server):
                self.restarted.add(server)
                self.rebuilding.discard(server)
            case events.AppendRefused(server=server) if event.reason is not Reason.STALE_TERM:
                self.mismatched.add(server)
            case events.SnapshotInstalled(server=server):
                self.restarted.discard(server)
                self.mismatched.discard(server)
        return False

    def _commits_on_arrival(self, commit: events.Committed) -> bool:
        """Whether the follower has just received entries that were committed without it."""
        append_event = self.appended.get(commit.server)
        if append_event is None:
            return False
        return append_event.at_ms == commit.at_ms and append_event.first_index <= commit.index


class _Retries(Struct):
    """Finds the requests that a client repeats because it got no reply."""

    awaited: dict[ClientId, tuple[ServerId, int]] = field(default_factory=dict)
    """For each client that waits for a reply, the server that it asked and the request's number."""

    def record_request(self, send_event: events.MessageSent, request: ClientRequest) -> bool:
        """Record a request, and return whether it repeats one that has no reply."""
        if send_event.copy_of:
            return False
        _, awaited_num = self.awaited.get(send_event.source, ("", None))
        self.awaited[send_event.source] = (send_event.target, request.sequence_num)
        return request.sequence_num == awaited_num

    def record_reply(self, delivery: events.MessageDelivered, reply: ClientReply) -> bool:
        """Record a reply, and return whether the client was waiting for it."""
        was_awaited = self.awaited.get(delivery.target) == (delivery.source, reply.sequence_num)
        if was_awaited:
            del self.awaited[delivery.target]
        return was_awaited


class _Votes(Struct):
    """Finds the votes that may elect a candidate, and the first refusals because a vote is taken.

    Which votes make the majority is known only when they arrive, and the candidate becomes leader.
    So each vote that is cast before then is notable.
    """

    open_terms: dict[ServerId, Term] = field(default_factory=dict)
    """For each server, the term of its latest election, unless it has won that."""
    latest_votes: dict[ServerId, tuple[ServerId, Term]] = field(default_factory=dict)
    """For each server, the candidate and the term of its latest vote."""
    refused_terms: dict[bool, Term] = field(default_factory=dict)
    """The term of the latest refusal, by whether the server was a rival of the candidate."""
    split_term: Term = 0
    """The latest term whose vote was found to be split."""

    def may_split(self, term: Term) -> bool:
        return term > self.split_term and list(self.open_terms.values()).count(term) > 1

    def record_role(self, change: events.RoleChanged) -> None:
        if change.role is Role.CANDIDATE:
            self.open_terms[change.server] = change.term
        elif change.role is Role.LEADER:
            self.open_terms.pop(change.server, None)

    def record_vote(self, vote: events.VoteGranted) -> bool:
        """Record a vote, and return whether it is a new one for another server that has not won."""
        is_new = self.latest_votes.get(vote.server) != (vote.candidate, vote.term)
        self.latest_votes[vote.server] = (vote.candidate, vote.term)
        is_open = self.open_terms.get(vote.candidate) == vote.term
        return is_new and is_open and vote.server != vote.candidate

    def record_refusal(self, term: Term, *, is_rival: bool) -> bool:
        """Record that a server has already voted, and return whether it is the first such case."""
        is_first = self.refused_terms.get(is_rival) != term
        self.refused_terms[is_rival] = term
        return is_first


class _Refusals(Struct):
    """Finds the refusals that say something new since the latest action or election victory."""

    latest: dict[ServerId, Hashable] = field(default_factory=dict)
    """For each server, what it last refused, and why."""
    repeaters: set[ServerId] = field(default_factory=set)
    """The servers whose latest refusal only repeats those of others."""

    def record(self, server: ServerId, content: Hashable, most: int = 1) -> bool:
        """Record a refusal, and return whether it is among the first `most` with this content."""
        if self.latest.get(server) == content:
            return False
        is_new = list(self.latest.values()).count(content) < most
        self.latest[server] = content
        if is_new:
            self.repeaters.discard(server)
        else:
            self.repeaters.add(server)
        return is_new


class _Context(Struct):
    """The state from earlier events that decides whether the next event is notable."""

    faults: FaultTracker
    configurations: dict[ServerId, Configuration]
    configuration_index: Index = 0
    """The index of the latest configuration that a leader has appended."""
    has_workload: bool = False
    followed: dict[ServerId, _FollowedEntry] = field(default_factory=dict)
    """For each leader, the one uncommitted entry that is followed, if there is one."""
    votes: _Votes = field(default_factory=_Votes)
    leaderships: LeadershipTracker = field(default_factory=LeadershipTracker)
    non_followers: set[ServerId] = field(default_factory=set)
    retries: _Retries = field(default_factory=_Retries)
    refusals: _Refusals = field(default_factory=_Refusals)
    refusal_arrival: tuple[ServerId, ServerId, float] | None = None
    """The leader, the follower and the time of the latest refused AppendEntries' reply."""
    awaiting_piece: set[ServerId] = field(default_factory=set)
    """The followers that have got no piece since a transfer began, or since their restart."""
    piece_offsets: dict[ServerId, int] = field(default_factory=dict)
    """For each follower, the offset of the latest piece of a snapshot that was sent to it."""
    reads: dict[ClientId, Index] = field(default_factory=dict)
    """For each client that is reading, the highest committed index when it began."""
    inherited: _InheritedEntries = field(default_factory=_InheritedEntries)
    write: _LatestWrite = field(default_factory=_LatestWrite)
    catch_ups: _CatchUps = field(default_factory=_CatchUps)

    def configuration(self, server: ServerId) -> Configuration:
        return self.configurations.get(server) or Configuration()


class _Savepoint(Struct, frozen=True):
    context: _Context
    counts: dict[NotableKind, int]


class NotableEvents(TraceReader[_Savepoint]):
    """An index of a run's notable events, which reads each event of the trace once.

    Besides the types in KINDS, these are notable:

    - Each change of role, and each new election (Figure 4).
    - The votes for a candidate, until a majority of them has arrived and it leads. A split vote.
    - A client's request, its retry after a timeout, and its answer. Without a workload, also a read
      that waits for a majority, a request that follows a redirection, and an answer that is lost.
    - Refusals: of a vote or a pre-vote, of a client that is redirected to the leader, and of
      AppendEntries. Of several equal ones, only the first; of votes, up to a majority.
    - A leader's retreat to an earlier entry after such a refusal, or its switch to a snapshot and
      the arrival of the first piece, also after a restart. Then the sending of the next pieces.
    - Three events of a write: the leader's entry, the commit that answers the client, and the first
      follower that applies it.
    - The steps in between, for one write of a leader at a time and not under a workload: the leader
      stores and sends the entry, a follower stores it, and each confirmation that it needs arrives.
      The entry of a joint configuration is always followed like that.
    - Copies and commits of entries that a leader has from earlier terms (§5.4.2).
    - Catching up: a follower gets entries that it had refused or that are already committed, or a
      restarted server rebuilds its store.
    - Faults, other actions such as repairs, membership changes with their commits, and violations.
    - A transfer of leadership, and its failure.
    """

    def __init__(self, trace: Trace) -> None:
        super().__init__(trace)
        self._by_kind: dict[NotableKind, list[NotableEvent]] = {
            kind: [] for kind in get_args(NotableKind)
        }
        first = trace.view_after(0)
        configurations = {name: server.configuration for name, server in first.servers.items()}
        self._context = _Context(FaultTracker(first.servers, first.config), configurations)
        self._has_nodes = first.known < Known.ALL

    def update(self, end: int, violations: Iterable[ViolationReport] = ()) -> None:
        """Read the events up to position `end`. `violations` are all violations known so far."""
        self.read_to(end)
        violation_events = (
            NotableEvent(report.detected_at_position, report.violation.at_ms, "violation")
            for report in violations
        )
        self._by_kind["violation"] = sorted(violation_events, key=_position)

    def _savepoint(self) -> _Savepoint:
        counts: dict[NotableKind, int] = {
            kind: len(notables) for kind, notables in self._by_kind.items() if kind != "violation"
        }
        return _Savepoint(copy_state(self._context), counts)

    def _restore(self, parent: Self, savepoint: _Savepoint) -> None:
        self._context = copy_state(savepoint.context)
        for kind, count in savepoint.counts.items():
            self._by_kind[kind] = parent._by_kind[kind][:count]

    def _absorb(self, batch: Sequence[Event]) -> None:
        for position, event in enumerate(batch, self._position):
            if type(event) in ROUTINE_EVENTS:
                continue
            if type(event) is events.MessageSent:  # nearly half of all events
                absorb = self._ON_SENT.get(type(event.message))
            elif type(event) is events.MessageDelivered:
                absorb = self._ON_DELIVERY.get(type(event.message))
            else:
                self._absorb_change(event, position)
                continue
            if absorb and (kind := absorb(self, event, event.message)):
                self._add(kind, event, position)
            elif type(event.message) is RequestVoteReply:
                self._find_split_vote(event, event.message.term, position)

    def _find_split_vote(self, event: Event, term: Term, position: int) -> None:
        votes = self._context.votes
        if type(event) is not events.MessageDelivered or not votes.may_split(term):
            return
        if split_vote(self._trace.view_after(position + 1), term):
            votes.split_term = term
            self._add("election", event, position)

    def _add(self, kind: NotableKind, event: Event, position: int) -> None:
        self._by_kind[kind].append(NotableEvent(position, event.at_ms, kind))

    def _request_sent(
        self, event: events.MessageSent, request: ClientRequest
    ) -> NotableKind | None:
        return "request" if self._context.retries.record_request(event, request) else None

    def _reply_sent(self, event: events.MessageSent, reply: ClientReply) -> NotableKind | None:
        """A refusal that names the leader is notable, and so is the commit behind an answer."""
        if reply.sequence_num <= 0:  # about a session
            return None
        context = self._context
        commit = context.write.commit_that_caused(event)
        if commit and reply.is_answer:
            if commit not in self._by_kind["commit"][-1:]:
                self._by_kind["commit"].append(commit)
            context.write.answered_index = context.inherited.committed
        return "refusal" if _is_redirection(reply) else None

    def _vote_sent(self, event: events.MessageSent, reply: RequestVoteReply) -> NotableKind | None:
        """A user's rule may refuse by its reply alone. Another Raft's refusals have events."""
        is_by_rule = is_refusal_without_reason(reply) and not self._has_nodes
        if not is_by_rule or event.copy_of:
            return None
        return self._refused_vote(event.source, (event.target, reply.term))

    def _refused_vote(self, voter: ServerId, content: Hashable) -> NotableKind | None:
        """Each refusal counts against the candidate, until a majority has refused."""
        most = majority(len(self._context.configuration(voter).all_voters))
        return "refusal" if self._context.refusals.record(voter, content, most) else None

    def _append_sent(self, event: events.MessageSent, request: AppendEntries) -> NotableKind | None:
        entry = self._context.followed.get(event.source)
        return "progress" if entry and entry.record_request(request) else None

    def _append_reply_sent(
        self, event: events.MessageSent, reply: AppendEntriesReply
    ) -> NotableKind | None:
        entry = self._context.followed.get(event.target)
        if not entry or not entry.is_confirmed_by(reply):
            return None
        is_shown = entry.record_storing(event.source, self._context.configuration(event.target))
        return "progress" if is_shown else None

    def _reply_arrived(
        self, event: events.MessageDelivered, reply: ClientReply
    ) -> NotableKind | None:
        """A client that is told who leads asks that server at once."""
        was_awaited = self._context.retries.record_reply(event, reply)
        is_followed = was_awaited and _is_redirection(reply)
        return "progress" if is_followed and not self._context.has_workload else None

    def _append_answered(
        self, event: events.MessageDelivered, reply: AppendEntriesReply
    ) -> NotableKind | None:
        context = self._context
        if not reply.success and event.source not in context.refusals.repeaters:
            context.refusal_arrival = (event.target, event.source, event.at_ms)
        entry = context.followed.get(event.target)
        if not entry or not entry.is_confirmed_by(reply):
            return None
        was_needed = entry.record_confirmation(event.source, context.configuration(event.target))
        return "progress" if was_needed else None

    def _piece_sent(self, event: events.MessageSent, piece: InstallSnapshot) -> NotableKind | None:
        """Each piece after the first is notable when it sets out, but not when it is repeated."""
        has_lost_pieces = event.target in self._context.awaiting_piece and piece.offset > 0
        if not piece.data or has_lost_pieces:
            return None
        offsets = self._context.piece_offsets
        previous_offset = offsets.get(event.target, 0)
        offsets[event.target] = piece.offset
        size = piece.offset - previous_offset
        return "progress" if 0 < piece.offset < MOST_PIECES * size else None

    def _piece_arrived(
        self, event: events.MessageDelivered, piece: InstallSnapshot
    ) -> NotableKind | None:
        awaiting_piece = self._context.awaiting_piece
        if event.target not in awaiting_piece or piece.offset or not piece.data:
            return None
        awaiting_piece.remove(event.target)
        return None if piece.done else "snapshot"  # The only piece is notable when it is installed.

    # By type of message: the method that tracks it, and returns the event's kind if it is notable.
    _ON_SENT: ClassVar[_MessageTrackers] = {
        ClientRequest: _request_sent,
        ClientReply: _reply_sent,
        RequestVoteReply: _vote_sent,
        AppendEntries: _append_sent,
        AppendEntriesReply: _append_reply_sent,
        InstallSnapshot: _piece_sent,
    }
    _ON_DELIVERY: ClassVar[_MessageTrackers] = {
        ClientReply: _reply_arrived,
        AppendEntriesReply: _append_answered,
        InstallSnapshot: _piece_arrived,
    }

    def _absorb_change(self, event: Event, position: int) -> None:
        """Track any event but a message's sending or delivery, and add it if it is notable."""
        context = self._context
        if type(event) in LEADERSHIP_EVENTS:
            self._absorb_role(event, position)
        if type(event) in LOG_EVENTS:
            kind = self._absorb_log_event(event, position)
        else:
            kind = (
                KINDS.get(type(event))
                or self._absorb_client_event(event)
                or self._absorb_cluster_event(event)
            )
        if type(event) is events.SnapshotInstalled:  # If it still refuses, that is news.
            context.refusals.latest.pop(event.server, None)
        if type(event) is events.Restarted:
            context.awaiting_piece.add(event.server)
        if type(event) in CATCH_UP_EVENTS:
            catches_up = context.catch_ups.absorb(event, context.leaderships.current)
            if catches_up and not kind:
                kind = "catch-up"
        if kind:
            self._add(kind, event, position)
        if type(event) in FAULT_EVENTS and context.faults.absorb(event):
            self._add_fault(event, position)

    def _absorb_role(self, event: Event, position: int) -> None:
        """Track the roles, and add a transition of Figure 4."""
        assert isinstance(event, events.ServerEvent)
        context = self._context
        context.followed.pop(event.server, None)
        was_follower = event.server not in context.non_followers
        is_follower = type(event) is not events.RoleChanged or event.role is Role.FOLLOWER
        if is_follower:
            context.non_followers.discard(event.server)
        else:
            context.non_followers.add(event.server)
        if type(event) is events.RoleChanged and not (was_follower and is_follower):
            context.votes.record_role(event)
            self._add("election", event, position)
        if context.leaderships.absorb(event):
            context.inherited = _InheritedEntries(context.inherited.committed)
            context.refusals = _Refusals()

    def _add_fault(self, event: Event, position: int) -> None:
        """Add a fault, at the position of the action that caused it if there is one.

        A crash or a halt keeps its own position. The action stays in the list of actions too,
        because savepoints need lists that only grow.
        """
        notable_actions = self._by_kind["action"]
        is_stop = isinstance(event, events.Crashed | events.Halted)
        if not is_stop and notable_actions and notable_actions[-1].at_ms == event.at_ms:
            position = notable_actions[-1].position
        fault = NotableEvent(position, event.at_ms, "fault")
        # One action, such as a partition, can cause many fault events. List it once.
        if fault not in self._by_kind["fault"][-1:]:
            self._by_kind["fault"].append(fault)

    def _absorb_client_event(self, event: Event) -> NotableKind | None:
        """Track reads and answers, and return the event's kind if it is notable."""
        context = self._context
        if type(event) is events.Invoked:
            if type(event.command) is Get:
                context.reads[event.client] = context.inherited.committed
            return "request"
        if type(event) is events.ReadStarted:
            return None if context.has_workload else "progress"
        if type(event) is events.MessageDropped and type(event.message) is ClientReply:
            is_result = event.message.is_answer and event.message.sequence_num > 0
            return "answer" if is_result and not context.has_workload else None
        if type(event) is events.Completed:
            committed = context.reads.pop(event.client, 0)
            may_be_stale = event.ok and event.index < committed and not self._has_nodes
            return "read" if may_be_stale else "answer"
        return None

    def _absorb_cluster_event(self, event: Event) -> NotableKind | None:
        """Track votes and refusals, and return the event's kind if it is notable."""
        context = self._context
        match event:
            case events.VoteGranted():
                return "vote" if context.votes.record_vote(event) else None
            case events.VoteDenied(pre_vote=False, reason=Reason.ALREADY_VOTED):
                is_rival = event.server in context.non_followers
                is_first = context.votes.record_refusal(event.term, is_rival=is_rival)
                return "refusal" if is_first else None
            case events.VoteDenied(pre_vote=False):
                return self._refused_vote(event.server, (event.candidate, event.term, event.reason))
            # After ALREADY_VOTED, a rival's election is under way, and that matters more.
            case events.VoteDenied(reason=reason) if reason is not Reason.ALREADY_VOTED:
                is_new = context.refusals.record(event.server, reason)
                return "refusal" if is_new else None
            case events.AppendRefused(reason=reason):
                index = None if reason is Reason.STALE_TERM else event.prev_log_index
                is_new = context.refusals.record(event.server, (event.term, index, reason))
                return "refusal" if is_new else None
            case events.ConfigurationChanged(server=server, index=index):
                context.configurations[server] = event.configuration
                if server in context.leaderships.current:
                    context.configuration_index = index
                return "membership" if index and server in context.leaderships.current else None
            case events.TransferEnded(done=False):  # After a success, the election is notable.
                return "membership"
            case events.Acted(action=action):
                return self._absorb_action(action)
        return None

    def _absorb_action(self, action: actions.Action) -> NotableKind | None:
        context = self._context
        if isinstance(action, actions.StartWorkload | actions.StopWorkload):
            context.has_workload = isinstance(action, actions.StartWorkload)
        if not isinstance(action, actions.Submit):
            context.refusals = _Refusals()
        if isinstance(action, QUIET_ACTIONS):
            return None
        return "membership" if isinstance(action, MEMBERSHIP_ACTIONS) else "action"

    def _absorb_log_event(self, event: Event, position: int) -> NotableKind | None:
        """Track replication and commits, and return the event's kind if it is notable."""
        context = self._context
        match event:
            case events.EntriesAppended(server=server, first_index=index, entries=entries) if (
                entries and server in context.leaderships.current
            ):
                context.inherited.first_own = context.inherited.first_own or index
                is_client_command = entries[-1].sequence_num > 0
                command = entries[-1].command
                is_joint = isinstance(command, Configuration) and command.is_joint
                is_busy = context.has_workload or server in context.followed
                if is_joint or (is_client_command and not is_busy):
                    term = context.leaderships.current[server].term
                    context.followed[server] = _FollowedEntry(index + len(entries) - 1, term)
                return "copy" if is_client_command else None
            case events.Synced(server=server) if server in context.catch_ups.rebuilding:
                context.catch_ups.rebuilding.remove(server)
                return "progress"
            case events.Synced(server=server, last_index=index):
                entry = context.followed.get(server)
                if entry and index >= entry.index:
                    was_needed = entry.record_confirmation(server, context.configuration(server))
                    return "progress" if was_needed else None
            case events.ProgressChanged(follower=follower, match_index=index):
                copies_inherited = context.inherited.record_copy(follower, index)
                if event.state is FollowerState.SNAPSHOT:
                    context.awaiting_piece.add(follower)
                    return "snapshot"
                if context.refusal_arrival == (event.server, follower, event.at_ms):
                    context.refusal_arrival = None
                    return "retreat"
                return "copy" if copies_inherited else None
            case events.Committed(server=server, index=index) if (
                server in context.leaderships.current
            ):
                context.write.commit = NotableEvent(position, event.at_ms, "commit")
                context.write.leader = server
                commits_members = context.inherited.committed < context.configuration_index <= index
                commits_inherited = context.inherited.record_commit(index)
                if server in context.followed and index >= context.followed[server].index:
                    del context.followed[server]
                    return "commit"
                return "commit" if commits_inherited or commits_members else None
            case events.Committed(index=index):
                is_first_to_apply = context.write.record_follower_commit(index)
                return "apply" if is_first_to_apply else None
        return None

    def before(self, position: int, omitted: Container[NotableKind] = ()) -> NotableEvent | None:
        """The latest notable event before this position, of a kind that is not omitted; or None."""
        candidates = []
        for kind, notables in self._by_kind.items():
            if kind in omitted:
                continue
            index = bisect_left(notables, position, key=_position)
            if index > 0:
                candidates.append(notables[index - 1])
        return max(candidates, key=_position, default=None)

    def after(self, position: int) -> NotableEvent | None:
        """The first notable event at this position or later; None if there is none."""
        candidates = []
        for notables in self._by_kind.values():
            index = bisect_left(notables, position, key=_position)
            if index < len(notables):
                candidates.append(notables[index])
        return min(candidates, key=_position, default=None)

    def all(self) -> Iterator[NotableEvent]:
        """All notable events, by kind."""
        faults = {fault.position for fault in self._by_kind["fault"]}
        for event in chain.from_iterable(self._by_kind.values()):
            if event.kind != "action" or event.position not in faults:
                yield event

    def between(
        self, start_ms: float, end_ms: float, kind: NotableKind, most: int
    ) -> tuple[NotableEvent, ...]:
        """The events of this kind in a span of time, thinned out to at most `most`."""
        notables = self._by_kind[kind]
        first = bisect_left(notables, start_ms, key=_time)
        end = bisect_left(notables, end_ms, key=_time)
        indexes = thinned(range(first, end), most, lambda index: notables[index].at_ms)
        return tuple(notables[index] for index in indexes)


def _is_redirection(reply: ClientReply) -> bool:
    """Whether the reply refuses a command, and names the leader."""
    return reply.sequence_num > 0 and reply.reason is Reason.NOT_LEADER and bool(reply.leader_id)


def _position(event: NotableEvent) -> int:
    return event.position


def _time(event: NotableEvent) -> float:
    return event.at_ms

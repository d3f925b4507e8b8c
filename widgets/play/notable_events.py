"""Finds the notable events of a run, such as elections, commits and faults.

The narration and the keyboard step through them, and the scrubber marks the faults.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Literal, Self, TypeAlias, get_args

from msgspec import UNSET, Struct, field
from msgspec.structs import asdict

from raftcore._support.copying import copy_state
from raftcore.trace.trace import Trace
from raftcore.vocabulary import actions, events
from raftcore.vocabulary.basic_types import Index, Role, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.messages import ClientReply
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
    "read",
    "refusal",
    "truncation",
    "fault",
    "action",
    "snapshot",
    "membership",
    "violation",
]

KINDS: dict[type[Event], NotableKind] = {
    events.Invoked: "request",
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
"""Actions that are not notable, or whose own events are notable."""

MEMBERSHIP_ACTIONS = (actions.ChangeMembership, actions.CreateServer, actions.TransferLeadership)

FAULT_ACTIONS = (
    actions.Pause,
    actions.Partition,
    actions.Isolate,
    actions.DropMessage,
    actions.DuplicateMessage,
    actions.DelayMessage,
    actions.FlipBit,
)
"""Actions that are faults whatever their arguments."""


class NotableEvent(Struct, frozen=True, gc=False):
    """A notable event at this position of the trace."""

    position: int
    at_ms: float
    kind: NotableKind


class _InheritedEntries(Struct):
    """Follows the uncommitted entries that the latest leader has from earlier terms (§5.4.2)."""

    committed: Index = 0
    """The highest index that any leader has committed. The inherited entries come after it."""
    no_op: Index = 0
    """The index of the leader's no-op, or 0 if it has none. The inherited entries precede it."""
    copied: dict[ServerId, Index] = field(default_factory=dict)
    """For each follower, the last inherited entry that it has confirmed."""

    def __contains__(self, index: Index) -> bool:
        return self.committed < index < self.no_op

    def record_copy(self, follower: ServerId, match_index: Index) -> bool:
        """Record a matchIndex, and return whether it newly confirms an inherited entry."""
        if match_index not in self or self.copied.get(follower) == match_index:
            return False
        self.copied[follower] = match_index
        return True

    def record_commit(self, index: Index) -> bool:
        """Record a leader's commit, and return whether inherited entries were waiting for it."""
        were_waiting = self.committed + 1 in self
        self.committed = max(self.committed, index)
        return were_waiting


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
        is_first = 0 < self.answered_index <= index
        if is_first:
            self.answered_index = 0
        return is_first


class _Context(Struct):
    """What earlier events decide about whether the next one is notable."""

    config: Config
    leaders: set[ServerId] = field(default_factory=set)
    refused: dict[ServerId, Index] = field(default_factory=dict)
    """For each server, the prevLogIndex of the latest AppendEntries that it refused."""
    inherited: _InheritedEntries = field(default_factory=_InheritedEntries)
    write: _LatestWrite = field(default_factory=_LatestWrite)


class _Savepoint(Struct, frozen=True):
    context: _Context
    counts: dict[NotableKind, int]


class NotableEvents(TraceReader[_Savepoint]):
    """An index of a run's notable events, which reads each event of the trace once.

    Besides the types in KINDS, these are notable:

    - Elections: a server becomes a candidate or the leader, or stops leading.
    - Refusals: of a vote, of a client that is redirected to the leader, and of AppendEntries (only
      the first of several equal ones in a row).
    - Four events of a write: the request, the leader's entry, the commit that answers the client,
      and the first follower that applies it.
    - Copies and commits of entries that a leader has from earlier terms (§5.4.2).
    - Faults, other actions such as repairs, membership changes and violations.
    """

    def __init__(self, trace: Trace) -> None:
        super().__init__(trace)
        self._found: dict[NotableKind, list[NotableEvent]] = {
            kind: [] for kind in get_args(NotableKind)
        }
        self._context = _Context(trace.view_after(0).config)

    def update(self, end: int, violations: Iterable[ViolationReport] = ()) -> None:
        """Read the events up to this position. violations: all that are known."""
        self.read_to(end)
        found = (
            NotableEvent(violation.detected_at_position, violation.violation.at_ms, "violation")
            for violation in violations
        )
        self._found["violation"] = sorted(found, key=_position)

    def _savepoint(self) -> _Savepoint:
        counts: dict[NotableKind, int] = {
            kind: len(found) for kind, found in self._found.items() if kind != "violation"
        }
        return _Savepoint(copy_state(self._context), counts)

    def _restore(self, parent: Self, savepoint: _Savepoint) -> None:
        self._context = copy_state(savepoint.context)
        for kind, count in savepoint.counts.items():
            self._found[kind] = parent._found[kind][:count]

    def _absorb(self, batch: Sequence[Event]) -> None:
        for position, event in enumerate(batch, self._position):
            if type(event) is events.MessageSent:  # nearly half of all events
                if type(event.message) is ClientReply:
                    self._add_reply(event, event.message, position)
                continue
            kind = (
                KINDS.get(type(event))
                or self._absorb_cluster_event(event)
                or self._absorb_log_event(event, position)
            )
            if kind:
                self._found[kind].append(NotableEvent(position, event.at_ms, kind))

    def _absorb_cluster_event(self, event: Event) -> NotableKind | None:
        """Track leaders and refusals, and return the event's kind if it is notable."""
        context = self._context
        match event:
            case events.RoleChanged(role=Role.LEADER, server=server):
                context.leaders.add(server)
                context.inherited = _InheritedEntries(context.inherited.committed)
                return "election"
            case events.RoleChanged(role=Role.CANDIDATE):
                return "election"
            case events.RoleChanged(server=server) if server in context.leaders:
                context.leaders.remove(server)
                return "election"
            case events.VoteDenied(pre_vote=False):
                return "refusal"
            case events.AppendRefused(server=server, prev_log_index=prev) if (
                context.refused.get(server) != prev
            ):
                context.refused[server] = prev
                return "refusal"
            case events.Crashed(server=server) | events.Halted(server=server):
                context.leaders.discard(server)
                return "fault"
            case events.ConfigurationChanged(server=server, index=index) if (
                index and server in context.leaders
            ):
                return "membership"
            case events.Acted(action=action) if not isinstance(action, QUIET_ACTIONS):
                return _action_kind(action, context.config)
            case events.ConfigChanged(config=config):
                context.config = config
        return None

    def _absorb_log_event(self, event: Event, position: int) -> NotableKind | None:
        """Track replication and commits, and return the event's kind if it is notable."""
        context = self._context
        match event:
            case events.EntriesAppended(server=server, first_index=index, entries=entries) if (
                server in context.leaders
            ):
                if entries[0].command is None:
                    context.inherited.no_op = index
                is_client_command = entries[-1].sequence_num > 0
                return "copy" if is_client_command else None
            case events.ProgressChanged(follower=follower, match_index=index):
                copies_inherited = context.inherited.record_copy(follower, index)
                return "copy" if copies_inherited else None
            case events.Committed(server=server, index=index) if server in context.leaders:
                context.write.commit = NotableEvent(position, event.at_ms, "commit")
                context.write.leader = server
                commits_inherited = context.inherited.record_commit(index)
                return "commit" if commits_inherited else None
            case events.Committed(index=index):
                is_first_to_apply = context.write.record_follower_commit(index)
                return "apply" if is_first_to_apply else None
        return None

    def _add_reply(self, sent: events.MessageSent, reply: ClientReply, position: int) -> None:
        """Add a refusal that names the leader, or the commit that an answer follows from.

        Replies about a session are not notable.
        """
        if reply.sequence_num <= 0:
            return
        if reply.reason is Reason.NOT_LEADER and reply.leader_id:
            self._found["refusal"].append(NotableEvent(position, sent.at_ms, "refusal"))
        context = self._context
        commit = context.write.commit_that_caused(sent)
        is_listed = commit in self._found["commit"][-1:]
        if commit and reply.is_answer and not is_listed:
            self._found["commit"].append(commit)
            context.write.answered_index = context.inherited.committed

    def before(self, position: int) -> NotableEvent | None:
        """The latest notable event before this position of the trace; None if there is none."""
        candidates = []
        for found in self._found.values():
            place = bisect_left(found, position, key=_position)
            if place > 0:
                candidates.append(found[place - 1])
        return max(candidates, key=_position, default=None)

    def after(self, position: int) -> NotableEvent | None:
        """The first notable event at this position or later; None if there is none."""
        candidates = []
        for found in self._found.values():
            place = bisect_left(found, position, key=_position)
            if place < len(found):
                candidates.append(found[place])
        return min(candidates, key=_position, default=None)

    def all(self) -> Iterator[NotableEvent]:
        """All notable events, by kind."""
        return chain.from_iterable(self._found.values())

    def between(
        self, start_ms: float, end_ms: float, kind: NotableKind, most: int
    ) -> tuple[NotableEvent, ...]:
        """The events of this kind in a span of time, thinned out to at most `most`."""
        found = self._found[kind]
        first = bisect_left(found, start_ms, key=_time)
        end = bisect_left(found, end_ms, key=_time)
        places = thinned(range(first, end), most, lambda place: found[place].at_ms)
        return tuple(found[place] for place in places)


def _action_kind(action: actions.TimedAction, config: Config) -> NotableKind:
    if isinstance(action, MEMBERSHIP_ACTIONS):
        return "membership"
    return "fault" if _is_fault(action, config) else "action"


def _is_fault(action: actions.TimedAction, config: Config) -> bool:
    match action:
        case actions.SetLink():
            return _departs_from(config.healthy_link, action)
        case actions.SetDisk():
            return _departs_from(DiskState(sync_ms=config.sync_ms), action)
        case actions.SetClockRate(rate=rate):
            return rate != 1
    return isinstance(action, FAULT_ACTIONS)


def _departs_from(healthy: Struct, action: actions.TimedAction) -> bool:
    """Whether the action sets a field of a link or a disk to another value than the healthy one."""
    fields = asdict(healthy).items()
    return any(getattr(action, name) not in (UNSET, usual) for name, usual in fields)


def _position(event: NotableEvent) -> int:
    return event.position


def _time(event: NotableEvent) -> float:
    return event.at_ms

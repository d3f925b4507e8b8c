"""The incidents of what one leader appends, copies and commits while nothing else happens."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from math import inf

from raftcore._support.natural_order import sorted_naturally
from raftcore.facts.logs import has_entry
from raftcore.told_runs import incidents
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.events import MessageDelivered, MessageSent
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, Entry
from raftcore.vocabulary.reasons import Reason

Obstacles = set[tuple[ServerId, ServerId, Reason]]
"""Each is a leader, a follower, and the reason why entries don't get from one to the other."""


class Losses:
    """Which of the leaders' requests never arrive."""

    def __init__(self, trace: Trace) -> None:
        delivered_ids = {event.id for event in trace if type(event) is MessageDelivered}
        self._requests: dict[tuple[ServerId, Term, ServerId], list[tuple[int, bool]]] = defaultdict(
            list
        )
        self._unhindered_ms: dict[tuple[ServerId, Index, Term], float] = {}
        """When each entry is first sent to a follower; infinite if a message with it is lost."""
        for position, event in enumerate(trace):
            if type(event) is MessageSent and isinstance(
                event.message, AppendEntries | InstallSnapshot
            ):
                key = event.source, event.message.term, event.target
                is_lost = event.id not in delivered_ids
                self._requests[key].append((position, is_lost))
                if isinstance(request := event.message, AppendEntries):
                    for index, entry in enumerate(request.entries, request.prev_log_index + 1):
                        self._unhindered_ms.setdefault(
                            (event.target, index, entry.term), event.at_ms
                        )
                        if is_lost:
                            self._unhindered_ms[event.target, index, entry.term] = inf

    def hindered(
        self, follower: ServerId, terms: Mapping[Index, Term], at_ms: float
    ) -> list[Index]:
        """These entries, but for those that have been sent by this time and always arrive."""
        sent_ms = self._unhindered_ms
        return [
            index for index in terms if sent_ms.get((follower, index, terms[index]), inf) > at_ms
        ]

    def is_next_lost(self, leader: ServerId, term: Term, follower: ServerId, position: int) -> bool:
        """Whether the leader sends the follower a request after this position, and that is lost."""
        requests = self._requests[leader, term, follower]
        place = bisect_left(requests, (position, False))
        return place < len(requests) and requests[place][1]


class Replication:
    """A stretch of one leader's work in one term. Most attributes are the fields of its incidents.

    Attributes:
        start, end: The positions of its first and last event in the trace.
        offered: The indexes and terms of the entries that it has appended, copied or sent in vain.
        failures: Why a follower's latest messages had no effect, and the indexes of their entries.
    """

    def __init__(self, leader: ServerId, term: Term, position: int) -> None:
        self.leader = leader
        self.term = term
        self.start = position
        self.end = position
        self.appended: dict[Index, Entry] = {}
        self.repeats: dict[Index, incidents.Repeat] = {}
        self.offered: dict[Index, Term] = {}
        self.copied: dict[ServerId, list[Index]] = defaultdict(list)
        self.deleted: dict[ServerId, list[Index]] = defaultdict(list)
        self.lost: set[Index] = set()
        self.outdated_stores: set[ServerId] = set()
        self.failures: dict[ServerId, tuple[Reason, set[Index]]] = {}
        self.commit: incidents.Committed | None = None

    def offer(self, first_index: Index, entries: Iterable[Entry]) -> None:
        for index, entry in enumerate(entries, first_index):
            self.offered[index] = entry.term

    def add_failure(self, follower: ServerId, request: AppendEntries, reason: Reason) -> None:
        if follower not in self.failures or self.failures[follower][0] is not reason:
            self.failures[follower] = reason, set()
        first_index = request.prev_log_index + 1
        self.failures[follower][1].update(range(first_index, first_index + len(request.entries)))
        self.offer(first_index, request.entries)

    def add_commit(self, commit: incidents.Committed) -> None:
        """Join a commit to the earlier ones, and keep only what is true of them all."""
        if earlier := self.commit:
            commit.indexes = range(earlier.indexes[0], commit.indexes[-1] + 1)
            commit.is_by_majority &= earlier.is_by_majority
            if commit.confirmations != earlier.confirmations:
                commit.confirmations = None
                commit.down = ()
        self.commit = commit

    def reduce(
        self, view: ClusterView, told: Obstacles, losses: Losses
    ) -> Iterator[incidents.Incident]:
        """What happened in the stretch, up to `view`. Adds its obstacles to those `told`."""
        standing = self._standing(view)
        appended = self.appended
        if self.deleted:  # A follower deletes after the leader appends, and before it copies.
            if appended:
                yield incidents.Replicated(self.leader, standing, appended, self.repeats, {})
            appended = {}
            stores = sorted_naturally(self.outdated_stores)
            yield incidents.Overwritten(self.leader, standing, self.deleted, self.lost, stores)
        if appended or self.copied:
            yield incidents.Replicated(self.leader, standing, appended, self.repeats, self.copied)
        yield from self._misses(view, told, losses)
        if self.commit:
            yield self.commit

    def _misses(
        self, view: ClusterView, told: Obstacles, losses: Losses
    ) -> Iterator[incidents.Missed]:
        missing_indexes = {}
        names_by_reason = defaultdict(list)
        for name, server in view.servers.items():
            reason, indexes = self._obstacle(view, server, losses)
            if not reason or name == self.leader or (self.leader, name, reason) in told:
                continue
            missing_indexes[name] = {
                index for index in indexes if not has_entry(server.log, index, self.offered[index])
            }
            if missing_indexes[name] or reason in (Reason.REFUSED, Reason.LOG_GAP):
                names_by_reason[reason].append(name)
                told.add((self.leader, name, reason))
        for reason, names in names_by_reason.items():
            lacked = set.intersection(*(missing_indexes[name] for name in names))
            topics = {frozenset(part) for part in (self.appended, *self.copied.values())}
            is_topic = bool(lacked) and not self.deleted and topics == {frozenset(lacked)}
            sides = view.partition.groups if view.partition else ()
            is_partitioned = all(
                any((self.leader in side) != (name in side) for side in sides) for name in names
            )
            is_old = self.term < view.last_elected_term
            yield incidents.Missed(
                self.leader, names, reason, lacked, is_partitioned, is_topic, is_old
            )

    def _obstacle(
        self, view: ClusterView, server: ServerView, losses: Losses
    ) -> tuple[Reason | None, Iterable[Index]]:
        """What keeps entries from this server, and their indexes."""
        # A fault may end before it has cost a message, or may have ended since it cost one.
        if losses.is_next_lost(self.leader, self.term, server.id, self.start):
            hindered = losses.hindered(server.id, self.offered, view.at_ms)
            if (self.leader, server.id) in view.cut_ms:
                return Reason.LINK_CUT, hindered
            if not server.alive:
                return Reason.SERVER_DOWN, hindered
        reason, indexes = self.failures.get(server.id, (None, ()))
        return Reason.LOST if reason in (Reason.SERVER_DOWN, Reason.LINK_CUT) else reason, indexes

    def _standing(self, view: ClusterView) -> incidents.Standing:
        server = view.servers[self.leader]
        if not server.alive:
            return "down"
        if server.role is not LEADER or server.current_term != self.term:
            return "stepped down"
        return "superseded" if self.term < view.last_elected_term else "leads"

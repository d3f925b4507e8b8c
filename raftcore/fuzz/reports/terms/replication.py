"""The facts of what one leader appends, copies and commits while nothing else happens."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from raftcore._support.natural_order import sorted_naturally
from raftcore.facts.logs import has_entry
from raftcore.fuzz.reports.terms import facts
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.reasons import Reason

Obstacles = set[tuple[ServerId, ServerId, Reason]]
"""Each is a leader, a follower, and the reason why entries don't get from one to the other."""


class Replication:
    """A stretch of one leader's work in one term. Most attributes are the fields of its facts.

    Attributes:
        start, end: The positions of its first and last event in the trace.
        offered: The indexes and terms of the entries that it has appended, copied or sent in vain.
        dropped: Why a message with entries did not reach a follower, or was refused for good.
    """

    def __init__(self, leader: ServerId, term: Term, position: int) -> None:
        self.leader = leader
        self.term = term
        self.start = position
        self.end = position
        self.appended: dict[Index, Entry] = {}
        self.repeats: dict[Index, facts.Repeat] = {}
        self.offered: dict[Index, Term] = {}
        self.copied: dict[ServerId, list[Index]] = defaultdict(list)
        self.deleted: dict[ServerId, list[Index]] = defaultdict(list)
        self.lost: set[Index] = set()
        self.outdated_stores: set[ServerId] = set()
        self.dropped: dict[ServerId, Reason] = {}
        self.commit: facts.Committed | None = None

    def offer(self, first_index: Index, entries: Iterable[Entry]) -> None:
        for index, entry in enumerate(entries, first_index):
            self.offered[index] = entry.term

    def add_commit(self, commit: facts.Committed) -> None:
        """Join a commit to the earlier ones, and keep only what is true of them all."""
        if earlier := self.commit:
            commit.indexes = range(earlier.indexes[0], commit.indexes[-1] + 1)
            commit.is_by_majority &= earlier.is_by_majority
            if commit.confirmations != earlier.confirmations:
                commit.confirmations = None
                commit.down = ()
        self.commit = commit

    def reduce(self, view: ClusterView, told: Obstacles) -> Iterator[facts.Fact]:
        """The facts of the stretch, which ends in `view`. Adds its obstacles to those `told`."""
        standing = self._standing(view)
        appended = self.appended
        if self.deleted:  # A follower deletes after the leader appends, and before it copies.
            if appended:
                yield facts.Replicated(self.leader, standing, appended, self.repeats, {})
            appended = {}
            stores = sorted_naturally(self.outdated_stores)
            yield facts.Overwritten(self.leader, standing, self.deleted, self.lost, stores)
        if appended or self.copied:
            yield facts.Replicated(self.leader, standing, appended, self.repeats, self.copied)
        yield from self._misses(view, told)
        if self.commit:
            yield self.commit

    def _misses(self, view: ClusterView, told: Obstacles) -> Iterator[facts.Missed]:
        missing_indexes = {}
        names_by_reason = defaultdict(list)
        for name, server in view.servers.items():
            reason = self.dropped.get(name)
            if not server.alive:
                reason = Reason.SERVER_DOWN
            elif (self.leader, name) in view.cut_ms:
                reason = Reason.LINK_CUT
            elif reason in (Reason.SERVER_DOWN, Reason.LINK_CUT):  # That fault is over.
                reason = Reason.LOST
            missing_indexes[name] = {
                index
                for index, term in self.offered.items()
                if not has_entry(server.log, index, term)
            }
            if not reason or name == self.leader or (self.leader, name, reason) in told:
                continue
            if missing_indexes[name] or reason in (Reason.REFUSED, Reason.LOG_GAP):
                names_by_reason[reason].append(name)
                told.add((self.leader, name, reason))
        for reason, names in names_by_reason.items():
            indexes = set.intersection(*(missing_indexes[name] for name in names))
            topics = {frozenset(part) for part in (self.appended, *self.copied.values())}
            is_topic = bool(indexes) and not self.deleted and topics == {frozenset(indexes)}
            yield facts.Missed(self.leader, names, reason, indexes, bool(view.partition), is_topic)

    def _standing(self, view: ClusterView) -> facts.Standing:
        server = view.servers[self.leader]
        if not server.alive:
            return "down"
        if server.role is not LEADER or server.current_term != self.term:
            return "stepped down"
        return "superseded" if self.term < view.last_elected_term else "leads"

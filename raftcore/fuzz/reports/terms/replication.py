"""The facts of what one leader appends, copies and commits while nothing else happens."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from raftcore._support.natural_order import sorted_naturally
from raftcore.fuzz.reports.terms import facts
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.reasons import Reason

Obstacles = set[tuple[ServerId, ServerId, Reason]]
"""Each is a leader, a follower, and the reason why entries don't get from one to the other."""


class Replication:
    """A stretch of one leader's work. Most attributes are the fields of its facts.

    Attributes:
        start, end: The positions of its first and last event in the trace.
        offered: The indexes and terms of the entries that it has appended, copied or sent in vain.
        dropped: Why a message with entries did not reach a follower, or was refused for good.
    """

    def __init__(self, leader: ServerId, position: int) -> None:
        self.leader = leader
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

    def reduce(self, view: ClusterView, told: Obstacles) -> Iterator[facts.Fact]:
        """The facts of the stretch, which ends in `view`. Adds its obstacles to those `told`."""
        standing = _standing(view, self.leader)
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
            missing_indexes[name] = {
                index for index, term in self.offered.items() if not holds(server.log, index, term)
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


def _standing(view: ClusterView, name: ServerId) -> facts.Standing:
    server = view.servers[name]
    if not server.alive:
        return "down"
    if server.role is not LEADER:
        return "stepped down"
    return "superseded" if server.current_term < view.last_elected_term else "leads"


def judge_commit(
    view: ClusterView,
    name: ServerId,
    entries: Mapping[Index, Entry],
    cause: facts.Cause | None,
    confirmed_logs: Mapping[ServerId, LogView | None],
) -> facts.Committed:
    """Find the majority behind a commit. `view` is from just before it.

    `confirmed_logs` has each follower's log when it sent the reply that set its matchIndex.
    """
    server = view.servers[name]
    configuration = server.configuration
    commit = facts.Committed(name, list(entries), configuration, cause)
    index = max(entries)
    term = entries[index].term
    holders = _holders(view, index, term)
    if not is_quorum(configuration, holders):
        commit.only_holders = holders
        commit.scarce_indexes = [
            other
            for other, entry in entries.items()
            if _holders(view, other, entry.term) == holders
        ]
    if server.role is not LEADER:
        return commit
    if term < server.current_term:
        commit.earlier_term = term
    matched = {peer for peer, progress in server.progress.items() if progress.match_index >= index}
    matched &= set(configuration.all_voters) - {name}
    confirmers = []
    miscounts = []
    for peer in sorted_naturally(matched & view.servers.keys()):
        log = confirmed_logs.get(peer)
        had_entry = None if log is None else holds(log, index, term)
        if peer in holders and had_entry is not False:
            confirmers.append(peer)
        else:
            miscounts.append(facts.Miscount(peer, server.progress[peer].match_index, had_entry))
    has_majority = is_quorum(configuration, {name, *confirmers})
    if has_majority or not server.node:  # Another Raft may not report each matchIndex.
        commit.confirmers = confirmers
        commit.down = [peer for peer in confirmers if not view.servers[peer].alive]
        commit.lacks_majority = not has_majority
    if commit.lacks_majority:
        commit.miscounts = miscounts
    return commit


def _holders(view: ClusterView, index: Index, term: Term) -> list[ServerId]:
    return [server.id for server in view.servers.values() if holds(server.log, index, term)]


def holds(log: LogView, index: Index, term: Term) -> bool:
    """Whether the log has this entry, or a snapshot that covers its index."""
    return index <= log.base_index or (index <= log.last_index and log.term_at(index) == term)

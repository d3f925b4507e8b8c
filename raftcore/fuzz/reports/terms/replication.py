"""Sentences about what one leader appends, copies and commits while nothing else happens."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping

from raftcore._support.natural_order import sorted_naturally
from raftcore.checks.format import describe_entry
from raftcore.fuzz.reports.terms.chapter import with_verb
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import entries_text, join_with_and

Obstacles = set[tuple[ServerId, ServerId, Reason]]
"""Each is a leader, a follower, and the reason why entries don't get from one to the other."""


class Replication:
    """A stretch of one leader's work.

    Attributes:
        start, end: The positions of its first and last event in the trace.
        appended: The entries that the leader has appended, by index.
        offered: The indexes and terms of the entries that it has appended, copied or sent in vain.
        copied: The indexes that each follower has appended.
        dropped: Why a message with entries did not reach a follower, or that its term was too old.
        overwritten: The indexes that each follower has deleted to make room for those.
        lost: Those among them whose entries were committed.
        outdated_stores: The followers that had applied an entry that they have deleted.
        refusers: The followers that refuse an AppendEntries, and whose log never changes again.
        committed: The indexes that the leader was the first to commit.
        repliers: The followers whose replies caused those commits.
    """

    def __init__(self, leader: ServerId, position: int) -> None:
        self.leader = leader
        self.start = position
        self.end = position
        self.appended: dict[Index, Entry] = {}
        self.offered: dict[Index, Term] = {}
        self.copied: dict[ServerId, list[Index]] = defaultdict(list)
        self.overwritten: dict[ServerId, list[Index]] = defaultdict(list)
        self.lost: set[Index] = set()
        self.outdated_stores: set[ServerId] = set()
        self.dropped: dict[ServerId, Reason] = {}
        self.refusers: set[ServerId] = set()
        self.committed: list[Index] = []
        self.repliers: set[ServerId] = set()

    def offer(self, first_index: Index, entries: Iterable[Entry]) -> None:
        for index, entry in enumerate(entries, first_index):
            self.offered[index] = entry.term

    def sentences(self, view: ClusterView, told: Obstacles, has_details: bool) -> Iterator[str]:
        """Tell the stretch, which ends in `view`. Add its obstacles to those that were `told`."""
        if self.appended or self.copied:
            yield self._describe_entries(view, has_details)
        if self.overwritten:
            yield self._describe_deletions()
        if names := sorted_naturally(self.outdated_stores):
            subject = join_with_and(names)
            yield f"{subject} had already applied an old entry, and will not apply its replacement"
        yield from self._describe_obstacles(view, told)
        refusers = self._untold(self.refusers, Reason.REFUSED, told)
        if refusers and has_details:
            yield f"{with_verb(refusers, 'refuses', 'refuse')} an AppendEntries from {self.leader}"
        if self.committed:
            yield self._describe_commits()

    def _describe_entries(self, view: ClusterView, has_details: bool) -> str:
        subject = self.leader
        if not view.servers[subject].alive:
            subject = f"an AppendEntries that {subject} sent before its crash"
        elif subject != view.last_elected:
            subject = f"the former leader {subject}"
        actions = []
        if self.appended:
            actions.append(f"appends {describe_range(self.appended)}")
            if has_details:
                actions[0] += f" ({', '.join(map(describe_command, self.appended.values()))})"
        copies = []
        for entries, names in _names_by_range(self.copied).items():
            copies.append(f"{self._pronoun_for(entries)} to {_describe_followers(view, names)}")
        if copies:
            actions.append(f"copies {', and '.join(copies)}")
        return f"{subject} {', and '.join(actions)}"

    def _describe_deletions(self) -> str:
        deletions = [
            f"{join_with_and(names)} delete the old {entries}"
            for entries, names in _names_by_range(self.overwritten).items()
        ]
        indexes = {index for indexes in self.overwritten.values() for index in indexes}
        remark = remark_on_loss(self.lost, indexes)
        return f"an AppendEntries from {self.leader} makes {', and '.join(deletions)}{remark}"

    def _pronoun_for(self, entries: str) -> str:
        """A pronoun if the passage is only about these entries, and otherwise `entries`."""
        ranges = {entries, *_names_by_range(self.copied)}
        if not self.appended or self.overwritten or ranges != {describe_range(self.appended)}:
            return entries
        return "it" if len(self.appended) == 1 else "them"

    def _describe_obstacles(self, view: ClusterView, told: Obstacles) -> Iterator[str]:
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
            if reason and missing_indexes[name] and name != self.leader:
                names_by_reason[reason].append(name)
        for reason, all_names in names_by_reason.items():
            if names := self._untold(all_names, reason, told):
                common_indexes = set.intersection(*(missing_indexes[name] for name in names))
                entries = describe_range(common_indexes) if common_indexes else "entries"
                yield _describe_obstacle(view, reason, self._pronoun_for(entries), names)

    def _untold(self, names: Iterable[ServerId], reason: Reason, told: Obstacles) -> list[ServerId]:
        new_names = [name for name in names if (self.leader, name, reason) not in told]
        told.update((self.leader, name, reason) for name in new_names)
        return sorted_naturally(new_names)

    def _describe_commits(self) -> str:
        entries = describe_range(self.committed)
        repliers = sorted_naturally(self.repliers)
        if not repliers:
            return f"{self.leader} commits {entries}"
        if len(repliers) > 1 or len(self.committed) > 1:
            return f"replies from {join_with_and(repliers)} make {self.leader} commit {entries}"
        return f"a reply from {repliers[0]} makes {self.leader} commit {entries}"


def _describe_obstacle(
    view: ClusterView, reason: Reason, entries: str, names: list[ServerId]
) -> str:
    if reason is Reason.SERVER_DOWN:
        return f"{with_verb(names, 'is down, and misses', 'are down, and miss')} {entries}"
    if reason is Reason.STALE_TERM:
        subject = with_verb(
            names, "is in a later term, and refuses", "are in a later term, and refuse"
        )
        return f"{subject} {entries}"
    if reason is Reason.LINK_CUT:
        cause = "the partition" if view.partition else "a cut link"
    elif reason is Reason.SENDER_DOWN:
        cause = "the leader's crash"
    else:
        cause = "a lost message"
    return f"{cause} keeps {entries} from {_describe_followers(view, names)}"


def _describe_followers(view: ClusterView, names: list[ServerId]) -> str:
    return "all others" if len(names) == len(view.servers) - 1 > 2 else join_with_and(names)


def _names_by_range(indexes: Mapping[ServerId, list[Index]]) -> dict[str, list[ServerId]]:
    names_by_range = defaultdict(list)
    for name in sorted_naturally(indexes):
        names_by_range[describe_range(indexes[name])].append(name)
    return names_by_range


def remark_on_loss(lost_indexes: Collection[Index], indexes: Collection[Index]) -> str:
    """The end of a sentence about deleting `indexes`, of which some may have been committed."""
    if not lost_indexes:
        return ""
    subject, verb = ("it", "was") if len(lost_indexes) == 1 else ("they", "were")
    if len(lost_indexes) < len(indexes):
        subject = describe_range(lost_indexes)
    return f", although {subject} {verb} committed"


def describe_command(entry: Entry) -> str:
    if entry.command is None:
        return "no-op"
    text = describe_entry(entry).removeprefix("the ")
    # Each read in a log has the mode LOG, so that word says nothing.
    return text.removesuffix(" LOG") if isinstance(entry.command, Get) else text


def describe_range(indexes: Iterable[Index]) -> str:
    index_list = list(indexes)
    return entries_text(min(index_list), max(index_list))


def holds(log: LogView, index: Index, term: Term) -> bool:
    """Whether the log has this entry, or a snapshot that covers its index."""
    return index <= log.base_index or (index <= log.last_index and log.term_at(index) == term)

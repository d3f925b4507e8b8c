"""What is shown of the logs, for the lab and for every picture.

Logs are searched by bisection, and never read whole. An entry's fate says what will become of it:
it is safe, it will be overwritten, it is open (either may still happen), or it was skipped as a
repeated command. A fate is "marked" if the views should point it out.
"""

from collections.abc import Iterable, Sequence
from enum import Enum
from functools import partial

from msgspec.structs import replace

from raftcore._support.last_call import cache_last_call
from raftcore.explain.fates import Fate, entry_fate, fate_wordings, may_have_lost
from raftcore.facts.logs import first_conflict, holds
from raftcore.facts.reach import can_commit, connected_groups, cut_off_from_majority
from raftcore.texts.commands import line_text, server_ranges
from raftcore.texts.format import clip
from raftcore.texts.quorums import shown_configuration
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.commands import OpenSession, Set
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import counted, join_with_and
from widgets.views.log.constants import CUT_OFF

LONGEST_LOST_COMMAND = 40
SHORT_LOST_COMMAND = 18
RECENT_ENTRIES = 3
"""A skipped entry is described only while it is among the last RECENT_ENTRIES entries."""


class LogSource(Enum):
    """The source of the logs that are drawn. The first one that is available is used."""

    REPORTED = "reported"
    """The logs that the servers report."""
    SAVED = "saved"
    """The logs that the lab has read from their disks."""
    APPLIED = "applied"
    """The entries that they have applied, which may lack terms."""


def log_source(view: ClusterView) -> LogSource:
    """Where the logs of `with_saved_logs(view)` come from."""
    if view.reports_logs:
        return LogSource.REPORTED
    return LogSource.SAVED if view.has_saved_logs else LogSource.APPLIED


def with_saved_logs(view: ClusterView) -> ClusterView:
    """The view to draw: with saved logs in place of applied entries, if it `has_saved_logs`."""
    if not view.has_saved_logs:
        return view
    servers = {name: _with_saved_log(server) for name, server in view.servers.items()}
    return replace(view, servers=servers)


def _with_saved_log(server: ServerView) -> ServerView:
    log = server.saved_log
    assert log is not None
    snapshots = tuple(
        snapshot for snapshot in server.snapshots if snapshot.last_included_index == log.base_index
    )
    synced_index = log.last_index if server.alive else 0
    return replace(server, log=log, synced_index=synced_index, snapshots=snapshots)


def is_figure(view: ClusterView) -> bool:
    """Whether the logs were given as terms, like those of Figures 7 and 8.

    Entries without a real command (`is_filler`) are then drawn as in the paper: only their term.
    """
    logs = [server.log for server in view.servers.values()]
    return any(holds(log, 1) and _is_placeholder(log[1]) for log in logs)


def is_filler(entry: Entry) -> bool:
    """Whether only the term matters: the entry is a no-op, or its command a placeholder."""
    return entry.command is None or _is_placeholder(entry)


def is_bookkeeping(entry: Entry) -> bool:
    """Whether the entry is a no-op or opens a session."""
    return entry.command is None or isinstance(entry.command, OpenSession)


def _is_placeholder(entry: Entry) -> bool:
    """Whether the entry is one that `initial_logs.log_of` makes."""
    match entry:
        case Entry(command=Set(key, value), client_id=""):
            return key.removeprefix("x").isdigit() and value == str(entry.term)
    return False


@cache_last_call
def extent(view: ClusterView) -> range:
    """The indexes from the first entry that any log holds to the end of the longest log."""
    logs = [server.log for server in view.servers.values()]
    end = max(log.last_index for log in logs)
    base = min((log.base_index for log in logs if len(log)), default=end)
    return range(base + 1, end + 1)


@cache_last_call
def most_up_to_date(view: ClusterView) -> LogView:
    """The log with the latest last term, and of several such logs the longest (§5.4.1)."""
    logs = [server.log for server in view.servers.values()]
    # A log that was rebuilt from applied entries may not know its last term, and gives 0. All its
    # entries are committed, so any shorter log is behind it, whatever that log's term.
    applied_index = max(
        (log.last_index for log in logs if not log.term_at(log.last_index)), default=0
    )
    return max((log for log in logs if log.last_index >= applied_index), key=lambda log: log.end)


def newest_index(view: ClusterView) -> Index:
    """The index that the views follow: the end of the most up-to-date log."""
    # With a wrong rule, that log can be a snapshot that ends before all other logs begin.
    return max(most_up_to_date(view).last_index, extent(view).start - 1)


def recent_indexes(view: ClusterView) -> range:
    return range(1, newest_index(view) + 1)[-RECENT_ENTRIES:]


def first_conflicts(view: ClusterView) -> list[Index]:
    """The indexes at which other logs diverge from the most up-to-date one, in ascending order."""
    reference = most_up_to_date(view)
    indexes = {first_conflict(server.log, reference) for server in view.servers.values()}
    return sorted(index for index in indexes if index)


def partition_labels(view: ClusterView) -> dict[ServerId, str]:
    """The labels of the rows whose servers a partition separates from a majority.

    If no side has a majority, "cut off" would be on every row, so the labels tell the sides apart.
    """
    if not view.cut_ms:
        return {}
    sides = connected_groups(list(view.servers), view.cut_ms)
    labels = dict.fromkeys(cut_off_from_majority(sides, shown_configuration(view)), CUT_OFF)
    if len(labels) == len(view.servers):
        groups = sorted(side for side in sides if len(side) > 1)
        for number, group in enumerate(groups, 1):
            labels |= dict.fromkeys(group, f"side {number}")
    return labels


def marked_fate(view: ClusterView, server: ServerView, index: Index) -> Fate | None:
    """The fate of an entry that this server holds, or None if there is nothing to point out.

    Ordinary replication is not marked, although every entry is briefly open and then safe. An entry
    that only crashed servers know to be committed is shown as safe.
    """
    fate = entry_fate(view, server.id, index)
    if fate is Fate.WILL_BE_OVERWRITTEN and server.id not in view.configuration.members:
        return None  # No leader may ever send it entries again.
    if fate in (None, Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED, Fate.LOST):
        return fate
    if any(other.alive and other.commit_index >= index for other in view.servers.values()):
        return None
    term = server.log.term_at(index)
    if any(leader.current_term == term and can_commit(view, leader) for leader in view.leaders):
        return None
    return Fate.OPEN if fate is Fate.OPEN else Fate.SAFE


def marked_fates(view: ClusterView, indexes: Iterable[Index]) -> dict[tuple[ServerId, Index], Fate]:
    """The marked fates of all entries at these indexes, in their order, by server and index."""
    marks: dict[tuple[ServerId, Index], Fate] = {}
    members = view.configuration.members
    for index in indexes:
        by_entry: dict[tuple[Entry, bool], Fate | None] = {}  # most servers have the same entry
        for server in view.servers.values():
            if not holds(server.log, index):
                continue
            key = server.log[index], server.id in members
            if key not in by_entry:
                by_entry[key] = marked_fate(view, server, index)
            fate = by_entry[key]
            if fate:
                marks[server.id, index] = fate
    return marks


def fate_sentence(view: ClusterView, indexes: Sequence[Index]) -> tuple[Fate, list[str]] | None:
    """The fate that matters most among the entries at these indexes, and its `fate_wordings`.

    The wordings are alternative sentences about that fate. A skipped entry is mentioned only while
    it is one of the newest. A lost entry is always mentioned, since no log may have it any more.
    """
    if wordings := lost_wordings(view):
        return Fate.LOST, wordings
    marks = marked_fates(view, indexes)
    recent = recent_indexes(view)
    for fate in (Fate.WILL_BE_OVERWRITTEN, Fate.OPEN, Fate.SAFE, Fate.SKIPPED):
        entries = [entry for entry, mark in marks.items() if mark is fate]
        if fate is Fate.SKIPPED:
            entries = [(name, index) for name, index in entries if index in recent]
        if entries:
            server, index = min(entries, key=partial(_priority, view, fate))
            if fate is Fate.WILL_BE_OVERWRITTEN and len({index for _, index in entries}) > 1:
                return fate, _overwritten_wordings(view, entries)
            return fate, fate_wordings(view, server, index)
    return None


def lost_wordings(view: ClusterView) -> list[str]:
    """Ever shorter sentences about the committed entries that were lost; none if all are kept."""
    record = view.commit_record
    if record.example is None:
        return []
    index, entry = record.example
    # A server that still has them may be elected, and bring them back.
    servers = view.servers.values()
    keepers = [server.id for server in servers if record.has_lost_entry(server.surviving_log)]
    heading = "Gone from every log"
    if keepers:
        heading = f"Lost except on {server_ranges(keepers)}"
    elif any(record.has_lost_entry(server.log) for server in servers):
        heading = "Gone from every disk"  # A crashed server's row shows its log before the crash.
    opening = f"{heading}: {counted(len(record.lost), 'committed entry', 'committed entries')}"
    name = "".join(line_text(entry.command))
    separator = ", including" if len(record.lost) > 1 else ","
    others = f" and {len(record.lost) - 1:,} more" if len(record.lost) > 1 else ""
    return [
        f"{opening}{separator} {clip(name, LONGEST_LOST_COMMAND)} (#{index}).",
        f"{heading}: {clip(name, SHORT_LOST_COMMAND)}{others}",
        f"{opening}.",
    ]


def loss_text(view: ClusterView, entries: Iterable[tuple[ServerId, Index]]) -> str:
    """What becomes of conflicting entries: "lost" if a crash may already have erased one."""
    if any(may_have_lost(view.servers[name], index) for name, index in entries):
        return "will be lost"
    return "will be overwritten"


def _overwritten_wordings(
    view: ClusterView, entries: Sequence[tuple[ServerId, Index]]
) -> list[str]:
    """Describe all overwritten entries, since naming one would suggest that the rest survive."""
    first_indexes: dict[ServerId, Index] = {}
    for name, index in sorted(entries):
        first_indexes.setdefault(name, index)
    names = join_with_and(list(first_indexes))
    loss = loss_text(view, entries)
    distinct_indexes = set(first_indexes.values())
    if len(distinct_indexes) > 1:
        sentence = f"The red entries of {names} {loss}."
    else:
        (first,) = distinct_indexes
        sentence = f"Entries from {first} onward {loss} on {names}."
    return [sentence, f"The red entries {loss}."]


def _priority(view: ClusterView, fate: Fate, entry: tuple[ServerId, Index]) -> tuple[bool, int]:
    """A sort key: clients' writes first, then the last safe entry or the first unsafe one."""
    server, index = entry
    order = -index if fate in (Fate.SAFE, Fate.SKIPPED) else index
    return is_bookkeeping(view.servers[server].log[index]), order

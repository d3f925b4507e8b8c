"""Which log entries are shown, in the lab and in every picture.

Indexes are ranked by importance. A drawing shows as many as fit, and folds those between them, as a
diff does. Logs are searched by bisection, and never read whole.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from functools import partial
from itertools import chain, islice

from msgspec.structs import replace

from raftcore.checks.fates import Fate, entry_fate, fate_wordings
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.commands import OpenSession, Set
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.messages import Entry
from widgets.text.cluster_status import can_commit

MAX_ENTRIES = 16
"""The maximum number of ranked indexes; twice as many after the user has opened a fold."""
MAX_TERMS = 8
"""The number of latest terms that have their own colour in a fold."""
RECENT_ENTRIES = 3
"""A skipped entry gets a sentence only if it is among this many top-ranked indexes."""


class LogSource(Enum):
    """What is drawn as the servers' logs: the first of these that the lab knows."""

    REPORTED = "reported"
    """The logs that the servers report."""
    SAVED = "saved"
    """The logs that the lab has read from their disks."""
    APPLIED = "applied"
    """The entries that they have applied, which may lack terms."""


def log_source(view: ClusterView) -> LogSource:
    """Where the logs of `with_saved_logs(view)` come from."""
    if view.known >= Facts.FIGURE_2:
        return LogSource.REPORTED
    return LogSource.SAVED if view.has_saved_logs else LogSource.APPLIED


def holds(log: LogView, index: Index) -> bool:
    """Whether the log has an entry at this index, and has not compacted it."""
    return log.base_index < index <= log.last_index


def with_saved_logs(view: ClusterView) -> ClusterView:
    """The view to draw: with saved logs in place of applied entries, if it `has_saved_logs`."""
    if not view.has_saved_logs:
        return view
    servers = {name: _with_saved_log(server) for name, server in view.servers.items()}
    return replace(view, servers=servers)


def _with_saved_log(server: ServerView) -> ServerView:
    log = server.saved_log
    assert log is not None
    snapshots = tuple(it for it in server.snapshots if it.last_included_index == log.base_index)
    synced_index = log.last_index if server.alive else 0
    return replace(server, log=log, synced_index=synced_index, snapshots=snapshots)


def is_figure(view: ClusterView) -> bool:
    """Whether the logs were given as terms, like those of Figures 7 and 8.

    Their fillers are then drawn as in the paper, with the term alone.
    """
    logs = [server.log for server in view.servers.values()]
    return any(holds(log, 1) and _is_made_up(log[1]) for log in logs)


def is_filler(entry: Entry) -> bool:
    """Whether only the term matters: the entry is a no-op, or its command is made up."""
    return entry.command is None or _is_made_up(entry)


def _is_made_up(entry: Entry) -> bool:
    """Whether the entry is one that `initial_logs.log_of` makes."""
    match entry:
        case Entry(command=Set(key, value), client_id=""):
            return key.removeprefix("x").isdigit() and value == str(entry.term)
    return False


def extent(view: ClusterView) -> range:
    """From the first entry that any log holds to the end of the longest log."""
    logs = [server.log for server in view.servers.values()]
    end = max(log.last_index for log in logs)
    base = min((log.base_index for log in logs if len(log)), default=end)
    return range(base + 1, end + 1)


def ranked_indexes(
    view: ClusterView, start: Index | None = None, pinned: Iterable[Index] = ()
) -> list[Index]:
    """The indexes to show, the most important one first.

    Args:
        view: The cluster.
        start: Show the entries from this one on, and then those before it.
        pinned: Indexes that come right after the newest entry, such as those of violations.
    """
    logs = [server.log for server in view.servers.values()]
    newest = max((log.last_index for log in logs if len(log)), default=0)
    if start is None:
        landmarks = [*pinned, *_landmarks(view)]
        context = [newest - 1, newest - 2, *(index - 1 for index in landmarks)]
        earlier = range(newest, newest - MAX_ENTRIES, -1)
        wanted = chain([newest], landmarks, context, earlier)
        limit = MAX_ENTRIES
    else:
        reaching = [log for log in logs if len(log) and log.last_index >= start]
        start = min((max(start, log.base_index + 1) for log in reaching), default=newest)
        later = range(start, start + MAX_ENTRIES)
        earlier = range(start, start - MAX_ENTRIES, -1)
        wanted = chain(later, earlier)
        limit = 2 * MAX_ENTRIES
    held = (index for index in dict.fromkeys(wanted) if any(holds(log, index) for log in logs))
    return list(islice(held, limit))


def _landmarks(view: ClusterView) -> Iterator[Index]:
    """Where logs conflict, and the ends and commit indexes of servers that have fallen behind.

    The usual lag of replication does not count, or the columns would move with every message.
    """
    servers = view.servers.values()
    longest = max((server.log for server in servers), key=lambda log: log.last_index)
    overdue_ms = max(view.at_ms - view.config.election_timeout_ms[1], 0.0)

    def is_stuck_at(index: Index) -> bool:
        """Whether the next entry is older than an election timeout, or already compacted."""
        if holds(longest, index + 1):
            return longest[index + 1].at_ms <= overdue_ms
        return index < longest.last_index

    conflicts = {server.id: first_conflict(server.log, longest) for server in servers}
    yield from sorted(filter(None, conflicts.values()))
    for server in servers:
        end = server.log.last_index
        if conflicts[server.id]:
            yield end
        elif not server.alive or is_stuck_at(end):
            yield from (end, end + 1)
    yield from (it.known_committed for it in servers if is_stuck_at(it.known_committed))


def first_conflict(log: LogView, other: LogView) -> Index | None:
    """The first index at which both logs hold an entry, but not the same one.

    This relies on Log Matching (§5.3): logs that agree at an index agree before it.
    """

    def differs(index: Index) -> bool:
        return (log[index].term, log[index].command) != (other[index].term, other[index].command)

    base = max(log.base_index, other.base_index)
    last = min(log.last_index, other.last_index)
    shared = range(base + 1, last + 1)
    if not shared or not differs(last):
        return None
    return shared[bisect_left(shared, True, key=differs)]


def marked_fate(view: ClusterView, server: ServerView, index: Index) -> Fate | None:
    """The fate of an entry that this server holds, if that is worth a mark or a sentence.

    Ordinary replication is not: there every entry is open, and then safe, for a moment. An entry
    that only crashed servers know to be committed is shown as safe.
    """
    fate = entry_fate(view, server.id, index)
    if fate in (None, Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED):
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
    for index in indexes:
        by_term: dict[Term, Fate | None] = {}  # most servers have the same entry
        for server in view.servers.values():
            if not holds(server.log, index):
                continue
            term = server.log.term_at(index)
            if term not in by_term:
                by_term[term] = marked_fate(view, server, index)
            if fate := by_term[term]:
                marks[server.id, index] = fate
    return marks


def overwritten_from(view: ClusterView) -> dict[ServerId, Index]:
    """The first index that will be overwritten, for each server that has such an entry."""
    firsts: dict[ServerId, Index] = {}
    for server in view.servers.values():
        held = range(server.log.base_index + 1, server.log.last_index + 1)
        is_overwritten = partial(_will_be_overwritten, view, server.id)
        if held and is_overwritten(held[-1]):
            firsts[server.id] = held[bisect_left(held, True, key=is_overwritten)]
    return firsts


def _will_be_overwritten(view: ClusterView, server: ServerId, index: Index) -> bool:
    return entry_fate(view, server, index) is Fate.WILL_BE_OVERWRITTEN


def fate_sentence(view: ClusterView, indexes: Sequence[Index]) -> tuple[Fate, list[str]] | None:
    """The fate that matters most among the entries at these indexes, and its `fate_wordings`.

    The indexes are ranked. A skipped entry is mentioned only while it is one of the first few.
    """
    marks = marked_fates(view, indexes)
    for fate in (Fate.WILL_BE_OVERWRITTEN, Fate.OPEN, Fate.SAFE, Fate.SKIPPED):
        entries = [entry for entry, marked in marks.items() if marked is fate]
        if fate is Fate.SKIPPED:
            entries = [
                (name, index) for name, index in entries if index in indexes[:RECENT_ENTRIES]
            ]
        if entries:
            server, index = min(entries, key=partial(_priority, view, fate))
            return fate, fate_wordings(view, server, index)
    return None


def _priority(view: ClusterView, fate: Fate, entry: tuple[ServerId, Index]) -> tuple[bool, int]:
    """Sorts a client's write first, then the last entry that is safe or the first that is not."""
    server, index = entry
    command = view.servers[server].log[index].command
    is_bookkeeping = command is None or isinstance(command, OpenSession)
    return is_bookkeeping, -index if fate in (Fate.SAFE, Fate.SKIPPED) else index


def term_spans(log: LogView, *, has_terms: bool) -> list[tuple[Index, Index, Term]]:
    """The log as runs of (first index, last index, term), which colour the folds.

    Entries before the latest MAX_TERMS terms form one run with term 0. Without `has_terms`, all do.
    """
    spans: list[tuple[Index, Index, Term]] = []
    rest = range(log.base_index + 1, log.last_index + 1)
    while rest:  # take one run at a time from the end
        term = log.term_at(rest[-1]) if has_terms and len(spans) < MAX_TERMS else 0
        has_earlier_term = log.term_at(rest[0]) < term
        run_start = bisect_left(rest, term, key=log.term_at) if has_earlier_term else 0
        spans.insert(0, (rest[run_start], rest[-1], term))
        rest = rest[:run_start]
    return spans

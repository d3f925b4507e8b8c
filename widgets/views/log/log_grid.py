"""The log grid: a row for each server's log, and a column for each of the most important indexes.

The other indexes are collapsed into folds, which the user can open. models/logs.py ranks them.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache
from typing import Any

from raftcore.checks.fates import Fate
from raftcore.checks.format import counted
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView, ProgressView, ServerView
from raftcore.vocabulary.basic_types import FollowerState, Index, Role, ServerId
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.events import (
    Applied,
    Called,
    Committed,
    ConfigurationChanged,
    EntriesAppended,
    Event,
    InvariantChecked,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.public import public_class
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike
from widgets.models.logs import (
    MAX_ENTRIES,
    LogSource,
    extent,
    fate_sentence,
    holds,
    is_figure,
    is_filler,
    log_source,
    marked_fates,
    overwritten_from,
    ranked_indexes,
    term_spans,
    with_saved_logs,
)
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.play.run_checker import CheckReport
from widgets.text.commands import command_lines, entry_text
from widgets.text.labels import role_name
from widgets.text.tooltips import CONFIGURATION, REPLICATION, SESSION, SNAPSHOT
from widgets.views.base import View
from widgets.views.log.log_svg import log_svg
from widgets.views.log.state import CopiesState, EntryState, LogRowState, LogState, SnapshotState
from widgets.views.ring.servers import place

FRAMES_PER_UPDATE = 2


@public_class
class LogGrid(View):
    """Each server's log, with entries coloured by term. Long logs are folded.

    Args:
        run: The cluster or recording to follow. Only a lab omits it, for its own views.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.
    """

    _esm = read_assets("js/dist/log_grid.js")
    _css = read_assets("views/log/log_grid.css")

    def __init__(self, run: Run | None = None, *, layout: LayoutLike = None) -> None:
        self._from: Index | None = None
        """The index at which the user has opened a fold; None while no fold is open."""
        super().__init__(run, layout=layout)

    def handle_locally(self, command: UiCommand) -> bool:
        if command["type"] != "ScrollLog":
            return False
        start = command.get("from")
        self._from = start if isinstance(start, int) and start >= 1 else None
        return True

    def return_to_newest(self) -> None:
        self._from = None

    def show(self, frame: Frame) -> None:
        """Show every second frame while the run plays, but an opened fold at once."""
        if self.is_due(frame, FRAMES_PER_UPDATE) or self._inputs is None:
            super().show(frame)

    def inputs(self, frame: Frame) -> object:
        shows_fates = frame.view.entry_history is not None
        violations = frame.check_report.visible_violations
        return frame.run, frame.discontinuity, frame.position, shows_fates, violations

    def view_state(self, frame: Frame) -> LogState:
        violations = [it.violation for it in frame.check_report.visible_violations]
        picture = log_state(
            frame.view, self._from, pinned=[it.index for it in violations if it.index]
        )
        return {
            **picture,
            "can_ask": not frame.view.has_saved_logs,  # explanations know only what is applied
            "violated": sorted(frame.check_report.servers),
            "evidence": evidence(frame.check_report, picture["ranked"]),
        }

    def static_svg(self, view: ClusterView) -> str:
        return log_svg(view)


def log_state(
    view: ClusterView,
    start: Index | None,
    draw_entry: Callable[[Entry], Any] | None = None,
    pinned: Iterable[Index] = (),
) -> LogState:
    """The state of all logs.

    Args:
        view: The moment to show.
        start: The index at which a fold is open, or None.
        draw_entry: A function to use in place of `entry_state`.
        pinned: Indexes to give priority, such as those of violations.
    """
    view = with_saved_logs(view)
    draw_entry = draw_entry or entry_state
    ranked = ranked_indexes(view, start, pinned)
    indexes = extent(view)
    overwritten = overwritten_from(view)
    fates = marked_fates(view, ranked)
    sentence = fate_sentence(view, ranked)
    servers = view.servers.values()
    leader = view.latest_leader
    commit = max(server.known_committed for server in servers)
    numbers: dict[Entry, int] = {}
    return {
        "begin": indexes.start,
        "end": indexes.stop - 1,
        "ranked": ranked,
        "is_scrolled": start is not None,
        "leader": leader.id if leader else "",
        "fate": sentence[0].value if sentence else "",
        "fate_wordings": sentence[1] if sentence else [],
        "is_figure": is_figure(view),
        "source": log_source(view).value,
        "copies": copies(view, sorted(index for index in ranked if index > commit)),
        "servers": [
            row(view, server, ranked, fates, overwritten.get(server.id), numbers)
            for server in servers
        ],
        "entries": [draw_entry(entry) for entry in numbers],
    }


def copies(view: ClusterView, indexes: list[Index]) -> list[CopiesState]:
    """For each index, how many voters have its entry.

    Where entries conflict, this counts the latest leader's, or else the most frequent one.
    """
    voters = [view.servers[name] for name in view.configuration.all_voters if name in view.servers]
    leader = view.latest_leader
    found: list[CopiesState] = []
    for index in indexes:
        terms = Counter(
            server.log[index].term
            for server in voters
            if server.log.base_index < index <= kept_until(server)
        )
        if not terms:
            continue
        if leader and holds(leader.log, index):
            term = leader.log[index].term
        else:
            term, _ = terms.most_common(1)[0]
        found.append(
            {
                "index": index,
                "term": term,
                "count": terms[term],
                "voters": len(voters),
            }
        )
    return found


def kept_until(server: ServerView) -> Index:
    """The last index that a server is sure to have. A crash may have lost what was not synced."""
    if server.alive:
        return server.log.last_index
    return min(server.synced_index, server.log.last_index)


def evidence(checked: CheckReport, shown: list[Index]) -> dict[ServerId, dict[str, list[str]]]:
    """The properties that the entries at `shown` violate, by server and then by index."""
    found: dict[ServerId, dict[str, list[str]]] = {}
    for broken in checked.visible_violations:
        for _, event in broken.events:
            indexes = entries_named(event)
            violated_index = broken.violation.index
            if indexes and violated_index:
                indexes = range(violated_index, violated_index + 1)
            for index in shown:
                if index not in indexes:
                    continue
                # an event that names entries has a server
                properties = found.setdefault(event.server, {}).setdefault(str(index), [])  # type: ignore[attr-defined]
                if broken.violation.property not in properties:
                    properties.append(broken.violation.property)
    return found


def entries_named(event: Event) -> range:
    """The indexes of the entries that an event is about."""
    match event:
        case EntriesAppended(first_index=first, entries=entries):
            return range(first, first + len(entries))
        case Committed() | Applied() | Called() | InvariantChecked() | ConfigurationChanged():
            return range(event.index, event.index + 1)
        case _:
            return range(0)


@lru_cache(maxsize=4 * MAX_ENTRIES)
def entry_state(entry: Entry) -> EntryState:
    text = entry_text(entry)
    kind = "filler" if is_filler(entry) else "command"
    if isinstance(entry.command, Configuration):
        text = f"{text}. {CONFIGURATION}"
        kind = "configuration"
    elif isinstance(entry.command, OpenSession):
        text = f"{text}. {SESSION}"
        kind = "session"
    return (entry.term, *command_lines(entry.command), text, kind)


def row(
    view: ClusterView,
    server: ServerView,
    ranked: list[Index],
    fates: Mapping[tuple[ServerId, Index], Fate],
    first_overwritten: Index | None,
    numbers: dict[Entry, int],
) -> LogRowState:
    """One server's row.

    Most servers have the same entries, so each is sent once, and a cell has only its number.
    This adds the entries that are new to `numbers`.
    """
    cells: list[int | None] = []
    for index in ranked:
        if holds(server.log, index):
            cells.append(numbers.setdefault(server.log[index], len(numbers)))
        else:
            cells.append(None)
    leader = view.latest_leader
    progress = leader.progress.get(server.id) if leader and leader.id != server.id else None
    source = log_source(view)
    sending = ""
    sent = ""
    if leader and progress:
        sending = progress.state.value
        sent = sent_text(leader.id, server.id, progress)
    elif leader and leader.node and leader.id != server.id and source is LogSource.REPORTED:
        sending = FollowerState.UNKNOWN.value
        sent = f"{leader.id} does not report its matchIndex and nextIndex for {server.id}."
    return {
        "id": server.id,
        "alive": server.alive,
        "halted": server.halted,
        "paused": server.paused,
        "place": place(server.id, view.configuration),
        "role": role_name(server.role or Role.FOLLOWER, server.known),
        "commit": server.known_committed,
        "synced": server.synced_index,
        "snapshot": snapshot_state(server),
        "last": server.log.last_index,
        "cells": cells,
        "terms": term_spans(server.log, has_terms=source is not LogSource.APPLIED),
        "fates": [
            (index, fate.value) for (name, index), fate in fates.items() if name == server.id
        ],
        "overwritten_from": first_overwritten,
        "match": progress.match_index if progress else None,
        "next": progress.next_index if progress else None,
        "sending": sending,
        "sent": sent,
    }


def sent_text(leader: ServerId, follower: ServerId, progress: ProgressView) -> str:
    """How a leader replicates to a follower."""
    known = (
        f"{follower}'s log matches {leader}'s up to {progress.match_index:,}; next entry to send: "
        f"{progress.next_index:,}."
    )
    return f"{known} {leader} sends {REPLICATION[progress.state]}"


def snapshot_state(server: ServerView) -> SnapshotState | None:
    """The snapshot that replaces the beginning of the server's log."""
    index = server.log.base_index
    term = server.log.base_term
    snapshot = server.snapshot
    if not index:
        return None
    if snapshot is None:
        return {"index": index, "term": term, "text": SNAPSHOT}
    amount = (
        f"{size(snapshot.size_bytes)}, {counted(len(snapshot.encoded_store), 'key')}, "
        f"{counted(len(snapshot.sessions), 'session')}"
    )
    text = f"{server.id}'s snapshot to {index:,}, term {term or 'unknown'}: {amount}. {SNAPSHOT}"
    return {"index": index, "term": term, "text": text}


def size(count: int) -> str:
    """A number of bytes in a few characters.

    >>> size(312), size(12_340), size(4_560_000)
    ('312 B', '12 kB', '4.6 MB')
    """
    if count < 1_000:
        return f"{count} B"
    return f"{count / 1_000:.0f} kB" if count < 1_000_000 else f"{count / 1_000_000:.1f} MB"

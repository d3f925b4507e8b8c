"""The logs of every moment of an exported page, with each entry stored once.

Each log is a linked list, in which a link holds an entry and points to the previous link. Logs
share their links, so a log is identified by its last link, its *tip*.
"""

from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.messages import Entry
from widgets.views.base import ViewState
from widgets.views.log.log_grid import entry_state, log_summary, window
from widgets.views.log.log_notes import skipped_note, unsettled_notes
from widgets.views.log.logs import extent, with_saved_logs
from widgets.views.log.state import NoteState

NO_LINK = -1
LONGEST_IN_CELLS = 60
"""The most entries whose commands could fit in a page's cells.

Only a log this short gets the sentence on what will become of its entries.
"""


class LogHistory:
    """Follows the views of a run in order. log_history.js reads the result."""

    def __init__(self) -> None:
        self._entries: dict[Entry, int] = {}
        self._links: dict[tuple[int, int], int] = {}
        """Maps (the previous link's number, the entry's number) to the link's number."""
        self._logs: dict[ServerId, LogView] = {}
        self._links_by_index: dict[ServerId, dict[Index, int]] = {}
        self._skipped: dict[Index, NoteState] = {}

    def follow(self, view: ClusterView) -> ViewState:
        """Add the entries of this moment, and return the state that refers to them."""
        view = with_saved_logs(view)
        notes = unsettled_notes(view, extent(view))
        self._record_skipped(view)
        summary = log_summary(view, window(view, None, LONGEST_IN_CELLS), notes)
        return {
            **summary,
            "tips": [self._record_log(name, server.log) for name, server in view.servers.items()],
            "skipped": len(self._skipped) if view.entry_history else 0,
        }

    def tables(self) -> ViewState:
        """The tables that the states refer to. A link stores its distance to the previous one."""
        return {
            "entries": [entry_state(entry) for entry in self._entries],
            "link_steps": [number - previous for (previous, _), number in self._links.items()],
            "link_entries": [entry for _, entry in self._links],
            "skipped": list(self._skipped.values()),
        }

    def _record_skipped(self, view: ClusterView) -> None:
        history = view.entry_history
        if history and len(history.skipped) > len(self._skipped):
            for index in sorted(set(history.skipped) - set(self._skipped)):
                self._skipped[index] = skipped_note(view, index)

    def _record_log(self, server: ServerId, log: LogView) -> int:
        """Link the entries that are new in this log, and return its last link."""
        links = self._links_by_index.setdefault(server, {})
        unchanged_index = _last_unchanged_index(self._logs.get(server, LogView()), log)
        self._logs[server] = log
        link = links[unchanged_index] if unchanged_index > log.base_index else NO_LINK
        for index in range(unchanged_index + 1, log.last_index + 1):
            # Reuse the number of a known entry or link. A new one gets the next number.
            entry_number = self._entries.setdefault(log[index], len(self._entries))
            link = self._links.setdefault((link, entry_number), len(self._links))
            links[index] = link
        return link


def _last_unchanged_index(old: LogView, new: LogView) -> Index:
    """An index up to which the new log has only entries of the old one."""
    if new is old:
        return new.last_index
    base = new.base_index
    index = min(old.last_index, new.last_index)
    if old.base_index > base or index <= base:
        return base
    while index > base and old[index] != new[index]:
        index -= 1
    # By Log Matching, all earlier entries agree too. Check that, since a wrong rule may break it.
    is_same_before = old.compact(base, new.base_term).truncate(index) == new.truncate(index)
    return index if is_same_before else base

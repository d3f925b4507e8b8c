"""What a live plot shows of the logs, the commit indexes and the stores.

Each has a bounded size, however long the run is.
"""

from itertools import chain, islice

from msgspec import Struct

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.commands import Append, Cas, Set
from widgets.text.commands import command_label
from widgets.text.format import LONGEST

COLUMNS = 16
KEYS = 6
RECENT_ENTRIES = 100


class LogCell(Struct, frozen=True):
    """An entry of a server.

    committed: whether this server knows it to be committed; None while it is crashed.
    """

    server: ServerId
    index: Index
    term: Term
    command: str
    committed: bool | None


class StoreCell(Struct, frozen=True):
    """A key in a running server's store. value: None if it is absent there."""

    server: ServerId
    key: str
    value: str | None


def commit_indexes(view: ClusterView) -> dict[str, int | None]:
    """Each server's commit index. It is volatile, so a crashed server has none."""
    return {
        server.id: server.commit_index if server.alive else None for server in view.servers.values()
    }


def log_columns(view: ClusterView) -> range:
    """The indexes that are shown: those up to the end of the longest log."""
    first = max(1, max(server.log.last_index for server in view.servers.values()) - COLUMNS + 1)
    return range(first, first + COLUMNS)


def log_cells(view: ClusterView) -> list[LogCell]:
    """The entries in the columns that are shown."""
    columns = log_columns(view)
    return [
        _log_cell(server, index)
        for server in view.servers.values()
        for index in columns
        if server.log.base_index < index <= server.log.last_index
    ]


def _log_cell(server: ServerView, index: Index) -> LogCell:
    entry = server.log[index]
    committed = index <= server.commit_index if server.alive else None
    return LogCell(server.id, index, entry.term, command_label(entry.command, LONGEST), committed)


def most_advanced(view: ClusterView) -> ServerView:
    """The server that has applied most."""
    return max(view.servers.values(), key=lambda server: server.last_applied)


def shown_keys(view: ClusterView) -> list[str]:
    """The keys of the stores, sorted. Of more than KEYS, those that were written last."""
    ahead = most_advanced(view)
    stores = [server.kv_store for server in (ahead, *view.servers.values()) if server.alive]
    applied = ahead.log.window(ahead.last_applied - RECENT_ENTRIES, ahead.last_applied)
    written = (
        entry.command.key
        for entry in reversed(applied)
        if isinstance(entry.command, Set | Append | Cas)
    )
    candidates = dict.fromkeys(chain(written, *(islice(store, KEYS) for store in stores)))
    return sorted(
        islice((key for key in candidates if any(key in store for store in stores)), KEYS)
    )


def store_cells(view: ClusterView) -> list[StoreCell]:
    """The keys that are shown, for each running server.

    A store is volatile, so a crashed server has none.
    """
    keys = shown_keys(view)
    return [
        StoreCell(server.id, key, server.kv_store.get(key))
        for server in view.servers.values()
        if server.alive
        for key in keys
    ]

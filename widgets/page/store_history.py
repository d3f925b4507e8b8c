"""The rows of the stores' table over a whole run, from which a page can scroll and filter.

A row is recorded only when it changes. store_history.js finds the rows of a moment.
"""

from math import inf

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.views.stores.kv_table import stores_summary
from widgets.views.stores.state import RecordedStores
from widgets.views.stores.store_columns import WritePace, store_columns
from widgets.views.stores.store_rows import KeyRow, key_row
from widgets.views.stores.stores import StoreKeys

MAX_KEYS = 2_000


class StoreHistory:
    """Follows the views of a run, in the order of time.

    Attributes:
        rows: For the first MAX_KEYS keys that were written, each new row with its time in
            milliseconds. The row is None while no running server has the key.
        left_out: The keys beyond MAX_KEYS, which are not recorded.
    """

    def __init__(self) -> None:
        self.rows: dict[str, list[tuple[float, KeyRow | None]]] = {}
        self.left_out: set[str] = set()
        self._keys = StoreKeys()
        self._pace = WritePace()

    def follow(self, view: ClusterView) -> RecordedStores:
        """Record the rows that have changed, and return the rest of the table's state."""
        for key in self._follow_keys(view):
            if key in self.rows or len(self.rows) < MAX_KEYS:
                self._record(key, view.at_ms)
            else:
                self.left_out.add(key)
        self._pace.follow(view, self._keys)
        speed = self._pace.readable_speed
        return {
            **stores_summary(view, self._keys),
            "busy_columns": store_columns(self._keys, is_busy=True),
            # With one significant digit, few states have to record a change.
            "readable_speed": None if speed == inf else float(f"{speed:.1g}"),
            "top_keys": self._keys.top_keys(),
        }

    def _follow_keys(self, view: ClusterView) -> list[str]:
        """Update the keys, and return those whose row may have changed."""
        keys = self._keys
        old_servers = self._servers()
        old_diverged_servers = keys.servers_in("diverged")
        old_reference = keys.reference.id
        keys.follow(view)
        # Other servers change the cells of every row. A divergence marks the rows that differ.
        # A new reference store changes the order of values.
        if self._servers() != old_servers:
            return [*self.rows, *keys.all]
        if keys.servers_in("diverged") != old_diverged_servers:
            return [*keys.changed, *keys.differing]
        return [*keys.changed, *keys.differing_from_reference(old_reference)]

    def _servers(self) -> tuple[list[ServerId], list[ServerId]]:
        """All servers, and the crashed ones."""
        return list(self._keys.standings), self._keys.servers_in("crashed")

    def _record(self, key: str, at_ms: float) -> None:
        row = key_row(key, self._keys) if self._keys.has(key) else None
        rows = self.rows.setdefault(key, [])
        if not rows or rows[-1][1] != row:
            rows.append((at_ms, row))

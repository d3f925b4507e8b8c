"""The columns of the stores' table: servers with equal stores share one.

In a busy run these groups change with every write, faster than anyone can read. Then one column has
the newest values of all stores, except those with a lasting difference, which have their own.
"""

from collections import deque
from math import inf

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.views.stores.stores import StoreKeys

SLOW_SPEED = 1 / 10
"""Above this speed, even a single write reaches the servers too quickly to be followed."""
BUSY_WRITES = 3
CALM_MS = 3_000
"""In real time: BUSY_WRITES within this span make a run busy, and none make it calm again."""


def store_columns(keys: StoreKeys, *, is_busy: bool = False) -> list[list[ServerId]]:
    """The servers of each column. The column of the newest values has none."""
    troubled_servers = keys.troubled_servers()
    if not is_busy or not keys.groups or keys.reference.id in troubled_servers:
        return keys.groups
    groups = ([name for name in group if name in troubled_servers] for group in keys.groups)
    return [[], *filter(None, groups)]


class WritePace:
    """Follows the views of a run, to tell how quickly its stores change.

    Attributes:
        readable_speed: The run is busy if it plays faster than this.
    """

    def __init__(self) -> None:
        self.readable_speed = inf
        self._write_times: deque[float] = deque(maxlen=BUSY_WRITES)
        self._applied_index: float = inf

    def follow(self, view: ClusterView, keys: StoreKeys) -> None:
        """Update the speed. `keys` must have followed this view."""
        if self._write_times and view.at_ms < self._write_times[-1]:
            self._write_times.clear()
        if keys.changed and keys.reference.last_applied > self._applied_index:
            self._write_times.append(view.at_ms)
        self._applied_index = keys.reference.last_applied
        self.readable_speed = min(self._speed_for_writes(view.at_ms), _speed_for_workload(view))

    def _speed_for_writes(self, now_ms: float) -> float:
        times = self._write_times
        if not times:
            return inf
        burst_ms = times[-1] - times[0] if len(times) == BUSY_WRITES else inf
        burst_speed = min(burst_ms / CALM_MS, SLOW_SPEED)
        quiet_ms = now_ms - times[-1]
        return max(burst_speed, quiet_ms / CALM_MS)


def _speed_for_workload(view: ClusterView) -> float:
    """A workload keeps a run busy through its random gaps, and through elections."""
    if view.workload is None:
        return inf
    gap_ms = 1_000 / view.workload.rate
    return gap_ms / CALM_MS

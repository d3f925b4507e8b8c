"""Savepoints: copies of a run's state, from which a fork replays only the rest of the past.

A savepoint never changes and refers to nothing after its time, so runs can share it.
docs/decisions/simulation.md has the reasons and the costs.

The "world" is the simulated servers, disks, network and clock. The monitor, which checks the
invariants, is copied separately. A run takes regular savepoints as its trace grows, and a lab takes
extra ones so that Undo is fast. An action is "requested" when a user asks for it, and "taken" when
its time has come.
"""

from msgspec import Struct

from raftcore._support.copying import measured_copy
from raftcore.checks.monitor import Monitor
from raftcore.cluster.state.world import SimWorld
from raftcore.trace.trace import Trace

SAVEPOINT_EVERY = 40_000
"""The usual number of events between two savepoints. Most runs are shorter, and take none."""

COPY_BYTES_PER_EVENT = 200
"""The memory that copies may take for each event: about as much as the event itself."""

MONITOR_EVERY = 3 * SAVEPOINT_EVERY
"""Copies of the monitor are rarer: they are larger, and checking is faster than simulating."""

MAX_SAVEPOINTS = 96
MAX_MONITORS = 16
"""Beyond these numbers, older copies are thinned, which saves memory in a very long run."""

RECENT_COPIES = 2
"""How many of the latest copies are always kept, for Undo."""

MAX_UNDO_SAVEPOINTS = 3
"""How many savepoints a run keeps for Undo, besides the regular ones."""

UNDO_SHARE = 1 / 8
"""How much an Undo may have to replay, as a share of the events between regular savepoints."""

QUIET_SHARE = 1 / 40
"""An action takes no savepoint if fewer than this share of SAVEPOINT_EVERY events precede it.

The events are counted from the previous action.
"""


class RunSavepoint(Struct, frozen=True, kw_only=True):
    """A run between two steps. No action is due at that instant, but some may be due later.

    Attributes:
        world: A copy of the world, with an empty trace.
        world_bytes: The memory that this copy takes.
        position: The number of events so far.
        requested_count: The number of actions requested so far.
        taken_count: The number of actions taken so far.
        is_for_undo: Whether it was taken for a lab's Undo. A run keeps only the latest few.
        monitor: A copy of the monitor, if the savepoint is for Undo and the run is checked.
    """

    world: SimWorld
    world_bytes: int
    position: int
    requested_count: int
    taken_count: int
    is_for_undo: bool = False
    monitor: Monitor | None = None

    @property
    def interval(self) -> int:
        """The number of events between regular savepoints of this size."""
        monitor_bytes = self.monitor.saved_bytes if self.monitor else 0
        return events_after_copy(self.world_bytes + monitor_bytes, SAVEPOINT_EVERY)

    def precedes(self, position: int, at_ms: float) -> bool:
        """Whether this savepoint is before an action, which was not yet requested or not yet due.

        `position` is the action's place among the requested actions, and `at_ms` is its time.
        """
        return self.requested_count <= position or self.world.now_ms < at_ms


def copy_world(world: SimWorld, trace: Trace) -> tuple[SimWorld, int]:
    """A copy of the world whose events go to this trace, and its size in bytes."""
    histories = world.commands.empty_histories()
    return measured_copy(world, [(world.trace, trace), (world.emit, trace.emit), *histories])


def events_after_copy(size_bytes: int, usual_events: int) -> int:
    """The number of events from a copy of this size to the next copy.

    A large state is copied less often, so that all copies together grow no faster than the trace.
    """
    return max(usual_events, size_bytes // COPY_BYTES_PER_EVENT)


def with_undo_savepoint(
    savepoints: list[RunSavepoint], new_savepoint: RunSavepoint
) -> list[RunSavepoint]:
    """Add a savepoint for Undo, and keep only the latest few.

    An older savepoint is dropped if no action was taken between it and the new one.
    """
    before_actions = [
        savepoint for savepoint in savepoints if savepoint.taken_count < new_savepoint.taken_count
    ]
    return [*before_actions, new_savepoint][-MAX_UNDO_SAVEPOINTS:]


def thin_copies[Copy: (RunSavepoint, Monitor)](copies: list[Copy], limit: int) -> list[Copy]:
    """If there are more than `limit` copies, drop the one whose neighbours are closest together.

    The latest RECENT_COPIES are never dropped.
    """
    if len(copies) <= limit:
        return copies
    positions = [0, *(copy.position for copy in copies)]

    def gap_without(number: int) -> int:
        # `positions` starts with 0, so this copy's neighbours are at `number` and `number + 2`.
        # The gap is rounded, so that the oldest of similar gaps is chosen and spacing stays even.
        return round((positions[number + 2] - positions[number]) / SAVEPOINT_EVERY)

    dropped_number = min(range(len(copies) - RECENT_COPIES), key=gap_without)
    return copies[:dropped_number] + copies[dropped_number + 1 :]

"""Savepoints: copies of a run's state, from which a fork replays only the rest of the past.

A savepoint never changes and refers to nothing after its time, so runs can share it.
docs/decisions/simulation.md has the reasons and the costs.
"""

from typing import TypeVar

from msgspec import Struct

from raftcore._support.copying import copy_state
from raftcore.checks.monitor import Monitor
from raftcore.cluster.world import SimWorld
from raftcore.trace.trace import Trace

SAVEPOINT_EVERY = 40_000
"""The usual number of events between two savepoints. Most runs are shorter, and pay nothing."""

DISK_BYTES_PER_EVENT = 200
"""The memory that copies of disks may take for each event: about as much as the event itself."""

MONITOR_EVERY = 3 * SAVEPOINT_EVERY
"""Copies of the monitor are rarer: they are larger, and checking is faster than simulating."""

MAX_SAVEPOINTS = 96
MAX_MONITORS = 16
"""Copies can grow with the run, so without these limits their memory would grow quadratically."""

RECENT_COPIES = 2
"""How many of the latest copies are always kept, for Undo."""


class RunSavepoint(Struct, frozen=True, kw_only=True):
    """A run between two steps, with no action due at that instant. Later ones may be scheduled.

    Attributes:
        world: A copy of the world, with an empty trace.
        position: The number of events so far.
        requested: The number of actions requested so far.
        taken: The number of actions taken so far.
    """

    world: SimWorld
    position: int
    requested: int
    taken: int


Copy = TypeVar("Copy", RunSavepoint, Monitor)


def copy_world(world: SimWorld, trace: Trace) -> SimWorld:
    """A copy of the world whose events go to this trace."""
    histories = world.commands.empty_histories()
    return copy_state(world, [(world.trace, trace), (world.emit, trace.emit), *histories])


def events_to_next_savepoint(world: SimWorld) -> int:
    """Large disks are copied less often, so that their copies don't outgrow the run."""
    disk_bytes = sum(disk.used_bytes for disk in world.disks.values())
    return max(SAVEPOINT_EVERY, disk_bytes // DISK_BYTES_PER_EVENT)


def thinned(copies: list[Copy], limit: int) -> list[Copy]:
    """If there is one too many, drop the older copy that leaves the smallest gap."""
    if len(copies) <= limit:
        return copies
    positions = [0, *(copy.position for copy in copies)]

    def gap_without(number: int) -> int:
        # rounded, so that the oldest of similar gaps is chosen and the spacing stays even
        return round((positions[number + 2] - positions[number]) / SAVEPOINT_EVERY)

    dropped = min(range(len(copies) - RECENT_COPIES), key=gap_without)
    return copies[:dropped] + copies[dropped + 1 :]

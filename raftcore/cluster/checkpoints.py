"""Checkpoints: copies of a run's state, from which a fork replays only the rest of the past.

A checkpoint never changes and refers to nothing after its time, so runs can share it.
docs/decisions/0026-checkpoints.md has the reasons and the costs.
"""

from msgspec import Struct

from raftcore._support.copying import copy_state
from raftcore.checks.monitor import Monitor
from raftcore.cluster.world import SimWorld
from raftcore.trace.trace import Trace

CHECKPOINT_EVERY = 40_000
"""The number of events between two checkpoints. Most runs are shorter, and pay nothing."""

MAX_CHECKPOINTS = 48
"""A checkpoint grows with the run, so the memory of all of them would grow quadratically."""

RECENT_CHECKPOINTS = 3
"""How many of the latest checkpoints are always kept, for Undo."""


class RunCheckpoint(Struct, frozen=True, kw_only=True):
    """A run between two steps, at a time for which no more actions were scheduled.

    Attributes:
        world: A copy of the world, with an empty trace.
        monitor: A copy of the monitor, if the run has one.
        position: The number of events so far.
        requested: The number of actions requested so far.
        taken: The number of actions taken so far.
    """

    world: SimWorld
    monitor: Monitor | None
    position: int
    requested: int
    taken: int


def copy_world(world: SimWorld, trace: Trace) -> SimWorld:
    """A copy of the world whose events go to this trace."""
    return copy_state(world, [(world.trace, trace), (world.emit, trace.emit)])


def thinned(checkpoints: list[RunCheckpoint]) -> list[RunCheckpoint]:
    """If there is one too many, drop the older checkpoint that leaves the smallest gap."""
    if len(checkpoints) <= MAX_CHECKPOINTS:
        return checkpoints

    def gap_without(number: int) -> int:
        start = checkpoints[number - 1].position if number else 0
        # rounded, so that the oldest of similar gaps is chosen and the spacing stays even
        return round((checkpoints[number + 1].position - start) / CHECKPOINT_EVERY)

    dropped = min(range(len(checkpoints) - RECENT_CHECKPOINTS), key=gap_without)
    return checkpoints[:dropped] + checkpoints[dropped + 1 :]

"""References from a run to its `Cluster` objects, its parent and its forks."""

from dataclasses import dataclass, field
from threading import RLock
from weakref import ref

from raftcore.cluster.engine.fork_point import ForkPoint

# These stand for `Cluster` and `Simulation`, whose modules import this one.

HANDLES_LOCK = RLock()
"""Guards the clusters in `RunRelations`. No other lock is taken while it is held."""


@dataclass
class RunRelations[Handle, Engine]:
    """A run's references to other objects. Most are weak, so that unused runs can be freed.

    They are kept in plain lists. A WeakSet runs a callback when a member is freed, and Python
    discards a KeyboardInterrupt that arrives during such a callback.

    Attributes:
        origin: Where the run was forked from another one.
        replay_parent: The parent of this fork, kept until the fork has replayed its past.
        forks: The runs that were forked from it, oldest first.
        clusters: The users' clusters that point at this run now, the most recent first.
        fixed: The cluster that `fixed_run` returns, which no lab points elsewhere.
    """

    origin: ForkPoint | None = None
    replay_parent: Handle | None = None
    forks: list[ref[Engine]] = field(default_factory=list)
    clusters: list[ref[Handle]] = field(default_factory=list)
    fixed: ref[Handle] | None = None


def live_targets[T](references: list[ref[T]]) -> list[T]:
    """The targets of these weak references, except those that have been freed."""
    targets = [reference() for reference in references]
    return [target for target in targets if target is not None]

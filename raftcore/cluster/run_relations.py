"""The clusters that stand for a run, and the runs that it is related to."""

from dataclasses import dataclass, field
from typing import Generic, TypeVar
from weakref import ref

from raftcore.cluster.fork_point import ForkPoint

T = TypeVar("T")
# These stand for `Cluster` and `Simulation`, whose modules import this one.
Handle = TypeVar("Handle")
Engine = TypeVar("Engine")


@dataclass
class RunRelations(Generic[Handle, Engine]):
    """What a run refers to, mostly weakly, so that it keeps no other run in memory.

    These are lists, since a weak collection would run code when a member ends, and lose interrupts.

    Attributes:
        origin: Where the run was forked from another one.
        replayed: The parent of this fork, until its past has been replayed.
        forks: The runs that were forked from it, oldest first.
        clusters: The users' clusters that stand for it now, the latest to arrive first.
        fixed: The cluster that `fixed_run` returns, which no lab points elsewhere.
    """

    origin: ForkPoint | None = None
    replayed: Handle | None = None
    forks: list[ref[Engine]] = field(default_factory=list)
    clusters: list[ref[Handle]] = field(default_factory=list)
    fixed: ref[Handle] | None = None


def living(references: list[ref[T]]) -> list[T]:
    """The objects that have not been freed."""
    targets = [reference() for reference in references]
    return [target for target in targets if target is not None]

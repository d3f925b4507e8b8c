"""Exhaustive model checking of the real server code, as TLC does it for a TLA+ specification.

`explore(Bounds(size=3, terms=2))` runs a breadth-first search over every order of deliveries,
timeouts and crashes within the bounds, and finds the shortest path to a violation. A `ModelPath` is
one such path: choose the next step yourself, or go back.
"""

from raftcore.arguments.public import public_module
from raftcore.modelcheck.bfs import ExploreResult, explore
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.path import ModelPath

__all__ = ["Bounds", "ExploreResult", "ModelPath", "explore"]

public_module(__name__)

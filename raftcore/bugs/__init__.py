"""Planted bugs: Raft with one mistake each, all seen in real systems or in this project.

`PLANTED_BUGS["1"]` is the first of the catalogue in docs/use/reference/planted_bugs.md.
`bug.reproduce()` returns a cluster in which the bug shows, and `bug.hunt()` finds it by random
testing. The checks are tested against them: each bug must violate the property that it names.
"""

from collections.abc import Mapping

from raftcore.arguments.advice import Catalogue
from raftcore.arguments.public import public_module
from raftcore.bugs.availability import AVAILABILITY
from raftcore.bugs.elections import ELECTIONS
from raftcore.bugs.membership import MEMBERSHIP
from raftcore.bugs.planted_bug import PlantedBug
from raftcore.bugs.reads import READS
from raftcore.bugs.replication import REPLICATION
from raftcore.bugs.sessions import SESSIONS
from raftcore.bugs.snapshots import SNAPSHOTS
from raftcore.bugs.storage import STORAGE
from raftcore.bugs.transfers import TRANSFERS

_ALL = (
    *AVAILABILITY,
    *ELECTIONS,
    *MEMBERSHIP,
    *READS,
    *REPLICATION,
    *SNAPSHOTS,
    *SESSIONS,
    *STORAGE,
    *TRANSFERS,
)


def _catalogue_order(bug: PlantedBug) -> tuple[int, str]:
    """Sort numerically, and variants such as "27a" and "27b" by their letter."""
    return int(bug.number.rstrip("abcd")), bug.number


PLANTED_BUGS: Mapping[str, PlantedBug] = Catalogue(
    {bug.number: bug for bug in sorted(_ALL, key=_catalogue_order)}
)
"""All planted bugs by their numbers, in the order of the catalogue."""

__all__ = ["PLANTED_BUGS", "PlantedBug"]

public_module(__name__)

"""The four parts of the project, and what each of their scenarios is worth."""

from collections.abc import Mapping

from msgspec import Struct

from raftcore.conformance.scenarios import ELECTIONS, PERSISTENCE, REPLICATION, SNAPSHOTS
from raftcore.conformance.suite import RANDOM

ASKS_FOR_VOTES = "asks-for-votes"
"""The only criterion that a violation does not spoil. Without it, a Raft that only forgets to save
its vote would get as little as an empty one.
"""


class Part(Struct, frozen=True):
    """One part of the project.

    notebook: its text, in labs/project. points: by criterion, which is the name of a scenario of
    `raftcore.conformance`, ASKS_FOR_VOTES, or RANDOM for the random runs.
    """

    name: str
    notebook: str
    points: Mapping[str, int]

    @property
    def max_points(self) -> int:
        """The points of a correct solution."""
        return sum(self.points.values())


_PARTS = (
    Part(
        ELECTIONS,
        "01_elections.ipynb",
        {
            ASKS_FOR_VOTES: 2,
            "first-election": 4,
            "idle-messages": 2,
            "lost-leader": 2,
            "no-majority": 2,
            "unheard-leader": 2,
            "many-elections": 2,
            "unreliable-elections": 2,
            "same-replay": 2,
        },
    ),
    Part(
        REPLICATION,
        "02_replication.ipynb",
        {
            "agreement": 4,
            "single-server": 1,
            "messages-for-commands": 1,
            "bytes-for-commands": 2,
            "lagging-follower": 2,
            "leader-without-majority": 2,
            "divergent-logs": 2,
            "late-replies": 2,
            "unreliable-agreement": 2,
            "unreliable-partitions": 2,
        },
    ),
    Part(
        PERSISTENCE,
        "03_persistence.ipynb",
        {
            "restarts": 4,
            "crashes-after-votes": 3,
            "figure-7": 3,
            "figure-8": 4,
            "crashing-leaders": 2,
            "churn": 2,
            "unreliable-churn": 2,
        },
    ),
    Part(
        SNAPSHOTS,
        "04_snapshots.ipynb",
        {
            "compaction": 4,
            "restart-from-snapshot": 4,
            "install-snapshot": 4,
            "unreliable-install": 3,
            "snapshot-churn": 3,
            RANDOM: 2,  # they offer snapshots, so a snapshot bug would cost an earlier part
        },
    ),
)

PARTS: dict[str, Part] = {part.name: part for part in _PARTS}
"""By name, in the order in which they are written."""

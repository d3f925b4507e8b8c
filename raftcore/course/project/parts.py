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
            "unheard-leader": 1,
            "deposed-leader": 1,
            "many-elections": 2,
            "unreliable-elections": 2,
            "same-replay": 2,
        },
    ),
    Part(
        REPLICATION,
        "02_replication.ipynb",
        {
            "agreement": 3,
            "single-server": 1,
            "messages-for-commands": 1,
            "bytes-for-commands": 1,
            "lagging-follower": 2,
            "leader-without-majority": 2,
            "divergent-logs": 2,
            "late-replies": 1,
            "reused-indexes": 1,
            "inherited-entries": 2,
            "overtaken-messages": 1,
            "unreliable-agreement": 1,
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
            "compaction": 3,
            "restart-from-snapshot": 2,
            "install-snapshot": 3,
            "vote-after-snapshot": 1,
            "snapshot-over-conflict": 1,
            "snapshot-within-log": 1,
            "late-snapshot-replies": 1,
            "compacted-requests": 1,
            "snapshot-for-crashed": 1,
            "unreliable-install": 2,
            "snapshot-churn": 2,
            RANDOM: 2,  # they offer snapshots, so a snapshot bug would cost an earlier part
        },
    ),
)

PARTS: dict[str, Part] = {part.name: part for part in _PARTS}
"""By name, in the order in which they are written."""

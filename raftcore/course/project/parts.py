"""The four parts of the project."""

from msgspec import Struct

from raftcore.conformance.scenarios import ELECTIONS, PERSISTENCE, REPLICATION, SNAPSHOTS


class Part(Struct, frozen=True):
    """One part of the project. notebook: its text, in labs/project."""

    name: str
    notebook: str


_PARTS = (
    Part(ELECTIONS, "01_elections.ipynb"),
    Part(REPLICATION, "02_replication.ipynb"),
    Part(PERSISTENCE, "03_persistence.ipynb"),
    Part(SNAPSHOTS, "04_snapshots.ipynb"),
)

PARTS: dict[str, Part] = {part.name: part for part in _PARTS}
"""By name, in the order in which they are written."""

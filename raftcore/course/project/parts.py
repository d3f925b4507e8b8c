"""The four parts of the project, and what their scenarios and safety are worth."""

from collections.abc import Mapping

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.conformance.scenarios import ELECTIONS, PERSISTENCE, REPLICATION, SCENARIOS, SNAPSHOTS
from raftcore.vocabulary.errors import ConfigError

MAX_POINTS = 20
"""Of each part, by default. Safety is worth what the scenarios leave."""

SAFETY = "safety"


class Part(Struct, frozen=True):
    """One part of the project. notebook: its text, in labs/project.

    safety_scenarios: those that a Raft must get through to count as safe.
    """

    name: str
    notebook: str
    points_per_scenario: int
    safety_scenarios: tuple[str, ...]

    @property
    def scenarios(self) -> list[str]:
        return [name for name, scenario in SCENARIOS.items() if scenario.part == self.name]


_PARTS = (
    Part(
        ELECTIONS,
        "01_elections.ipynb",
        1,
        ("lost-leader", "no-majority", "rival-candidates", "late-votes"),
    ),
    Part(
        REPLICATION,
        "02_replication.ipynb",
        1,
        (
            "lagging-follower",
            "leader-without-majority",
            "divergent-logs",
            "reused-indexes",
            "inherited-entries",
            "overtaken-messages",
        ),
    ),
    Part(
        PERSISTENCE,
        "03_persistence.ipynb",
        2,
        ("crashes-after-votes", "figure-8", "crashing-leaders"),
    ),
    Part(
        SNAPSHOTS,
        "04_snapshots.ipynb",
        1,
        (
            "restart-from-snapshot",
            "vote-after-snapshot",
            "snapshot-over-conflict",
            "snapshot-within-log",
            "late-snapshot-replies",
            "compacted-requests",
        ),
    ),
)

PARTS: dict[str, Part] = {part.name: part for part in _PARTS}
"""By name, in the order in which they are written."""


def weights_of(part: object, changed: Mapping[str, int] | None = None) -> dict[str, int]:
    """The points for each scenario of a part, and then for safety. Raises ConfigError."""
    if not isinstance(part, str) or part not in PARTS:
        raise ConfigError(
            f"{short_repr(part)} is not a part of the project; the parts are {', '.join(PARTS)}"
        )
    if not isinstance(changed, Mapping | None):
        raise ConfigError(f'points={short_repr(changed)} must be a dict, such as {{"safety": 5}}')
    weights = dict.fromkeys(PARTS[part].scenarios, PARTS[part].points_per_scenario)
    weights[SAFETY] = MAX_POINTS - sum(weights.values())
    for name, points in (changed or {}).items():
        if name not in weights:
            raise ConfigError(
                f"the part {part!r} has no points for {name!r}; choose from {', '.join(weights)}"
            )
        if type(points) is not int or points < 0:
            raise ConfigError(
                f"the points for {name} are {short_repr(points)}; give a whole number, 0 or more"
            )
        weights[name] = points
    if not any(weights.values()):
        raise ConfigError(f"all points of the part {part!r} are 0; make at least one of them more")
    return weights

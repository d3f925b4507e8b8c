"""The four parts of the project, and what their scenarios and safety are worth."""

from collections.abc import Mapping

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.conformance.scenarios import ELECTIONS, PERSISTENCE, REPLICATION, SCENARIOS, SNAPSHOTS
from raftcore.errors import ConfigError

MAX_POINTS = 20
"""The default points for each part. Safety is worth whatever the scenarios don't add up to."""

SAFETY = "safety"


class Part(Struct, frozen=True):
    """One part of the project.

    Attributes:
        notebook: The notebook with its instructions, in labs/project.
        safety_scenarios: The scenarios that a Raft must get through to earn the safety points.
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
"""The parts by name, in the order in which students write them."""


def weights_of(part: object, custom_points: Mapping[str, int] | None = None) -> dict[str, int]:
    """The points for each scenario of a part, and then for safety. Raises ConfigError."""
    if not isinstance(part, str) or part not in PARTS:
        raise ConfigError(
            f"{short_repr(part)} is not a part of the project; the parts are {', '.join(PARTS)}"
        )
    if not isinstance(custom_points, Mapping | None):
        raise ConfigError(
            f'points={short_repr(custom_points)} must be a dict, such as {{"safety": 5}}'
        )
    weights = dict.fromkeys(PARTS[part].scenarios, PARTS[part].points_per_scenario)
    weights[SAFETY] = MAX_POINTS - sum(weights.values())
    for name, points in (custom_points or {}).items():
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

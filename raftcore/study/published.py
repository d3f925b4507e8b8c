"""Published measurements of elections, and how far the results of a campaign are from them."""

from bisect import bisect_right
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypeAlias

from msgspec import Struct

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.validation import as_list

if TYPE_CHECKING:
    import pandas as pd


class Line(Struct, frozen=True):
    """One line of a figure: the time in milliseconds within which each percentage of the runs had a
    leader.
    """

    within_ms: Mapping[int, float]

    def distance(self, times_ms: "pd.Series[float]") -> float:
        """The largest difference between the two distributions at the published percentiles
        (Kolmogorov–Smirnov), from 0 to 1.
        """
        times = sorted(times_ms)
        return max(
            abs(bisect_right(times, at_ms) / len(times) - percent / 100)
            for percent, at_ms in self.within_ms.items()
        )


Lines: TypeAlias = Mapping[Any, Line]
"""Lines by the cells of a campaign's parameters."""


def _lines(percents: tuple[int, ...], table: Mapping[Any, tuple[float, ...]]) -> Lines:
    return {name: Line(dict(zip(percents, times, strict=True))) for name, times in table.items()}


FIGURE_16 = _lines(
    (1, 5, 10, 25, 50, 75, 90, 95, 99),
    {
        "150–150": (13_779, 17_349, 19_847, 28_416, 40_882, 60_537, 84_150, 105_797, 258_150),
        "150–151": (114, 287, 434, 737, 1_198, 1_940, 3_132, 3_906, 5_982),
        "150–155": (93, 106, 119, 154, 287, 435, 607, 763, 1_224),
        "150–175": (90, 102, 107, 121, 141, 164, 291, 313, 463),
        "150–200": (94, 104, 110, 125, 146, 167, 193, 293, 345),
        "150–300": (103, 115, 125, 144, 171, 208, 244, 264, 406),
        "100–200": (69, 78, 85, 100, 120, 145, 165, 181, 273),
        "50–100": (39, 44, 48, 56, 67, 79, 96, 120, 168),
        "25–50": (25, 29, 31, 35, 43, 52, 73, 83, 118),
        "12–24": (17, 18, 20, 24, 30, 42, 52, 66, 87),
    },
)
"""Raft paper, Figure 16: percentiles of the raw data, by `timeout_ms`.

Each line has 1,000 elections, but 150–150 has 100.
"""

REFLOATED = _lines(
    (5, 25, 50, 75, 95, 99),
    {
        ("original", "150–151"): (570, 1_164, 1_778, 2_660, 4_809, 7_014),
        ("original", "150–155"): (116, 283, 460, 742, 1_311, 1_826),
        ("original", "150–175"): (92, 110, 131, 152, 321, 563),
        ("original", "150–200"): (95, 113, 132, 153, 174, 328),
        ("original", "150–300"): (102, 128, 150, 172, 207, 235),
        ("original", "12–24"): (16, 20, 28, 46, 77, 111),
        ("backoff", "150–151"): (543, 847, 1_180, 1_617, 2_978, 4_962),
        ("backoff", "150–155"): (112, 283, 457, 612, 941, 1_321),
        ("fixed", "150–151"): (126, 151, 175, 198, 308, 360),
        ("fixed", "150–155"): (114, 142, 166, 191, 281, 341),
        ("both", "150–151"): (123, 152, 184, 233, 332, 385),
        ("both", "150–155"): (115, 143, 175, 214, 303, 337),
    },
)
"""Raft Refloated (Howard et al., 2015): 1,000 simulated elections for each line, by `rules` and
`timeout_ms`, from the raw data.
"""


def check_columns(table: "pd.DataFrame", *names: object) -> None:
    """Raise ConfigError if this is not a table, or if it lacks these columns."""
    if not hasattr(table, "groupby") or not hasattr(table, "columns"):
        raise ConfigError(f"{short_repr(table)} is not a table; give one returned by a campaign")
    for name in names:
        if not isinstance(name, str) or name not in table:
            raise ConfigError(
                f"the table has no column {short_repr(name)}; it has {', '.join(map(str, table))}"
            )


def compare(
    table: "pd.DataFrame",
    published: Lines,
    by: str | list[str] = "timeout_ms",
    measure: str = "downtime_ms",
) -> "pd.DataFrame":
    """How far a campaign is from published lines, one row for each line.

    median_ms, published_ms, ratio: the medians. distance: see Line.distance. Runs without a value
    are left out.
    Raises ConfigError for a line that was not published, and for columns that the table does not
    have.
    """
    import pandas as pd  # noqa: PLC0415  # takes long, and worker processes import this module too

    check_columns(table, measure, *(as_list(by) or [by]))
    if not isinstance(published, Mapping):
        raise ConfigError(
            f"published={short_repr(published)} must be published lines, such as FIGURE_16"
        )
    rows = []
    for name, runs in table.dropna(subset=[measure]).groupby(by, sort=False):
        if name not in published:
            raise ConfigError(
                f"there is no published line {short_repr(name)}; "
                f"there are {', '.join(map(str, published))}"
            )
        line, times = published[name], runs[measure]
        median, theirs = times.median(), line.within_ms[50]
        rows.append((name, len(times), median, theirs, median / theirs, line.distance(times)))
    columns = ["line", "runs", "median_ms", "published_ms", "ratio", "distance"]
    return pd.DataFrame(rows, columns=columns).set_index("line")

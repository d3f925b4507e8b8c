"""How far the results of a campaign are from published distributions."""

from bisect import bisect_right
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypeAlias

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.errors import ConfigError
from raftcore.vocabulary.validation import as_list

if TYPE_CHECKING:
    import pandas as pd


class Line(Struct, frozen=True):
    """A published curve: for each percentage of runs, the milliseconds until there was a leader."""

    within_ms: Mapping[int, float]

    def distance(self, times_ms: "pd.Series[float]") -> float:
        """The Kolmogorov–Smirnov distance to these times at the published percentiles, 0 to 1."""
        times = sorted(times_ms)
        return max(
            abs(bisect_right(times, at_ms) / len(times) - percent / 100)
            for percent, at_ms in self.within_ms.items()
        )


Lines: TypeAlias = Mapping[Any, Line]
"""The curves of a figure, keyed by the values of the campaign's parameters."""


def lines_from(percents: tuple[int, ...], table: Mapping[Any, tuple[float, ...]]) -> Lines:
    return {name: Line(dict(zip(percents, times, strict=True))) for name, times in table.items()}


def check_columns(table: "pd.DataFrame", *names: object) -> None:
    if not hasattr(table, "groupby") or not hasattr(table, "columns"):
        raise ConfigError(f"{short_repr(table)} is not a table; give one returned by a campaign")
    for name in names:
        if not isinstance(name, str):
            raise ConfigError(f"{short_repr(name)} is not the name of a column; give one name")
        if name not in table:
            raise ConfigError(
                f"the table has no column {short_repr(name)}; it has {', '.join(map(str, table))}"
            )


@public_function
def compare(
    table: "pd.DataFrame", published: Lines, by: str | list[str] = "timeout_ms"
) -> "pd.DataFrame":
    """Compare the results of a campaign with the curves of a published figure.

    Args:
        table: The result of `campaign`. Runs without a value in `downtime_ms` are left out.
        published: The curves by name, such as `raft_paper.FIGURE_16`.
        by: The column or columns whose values name the curves.

    Returns:
        One row for each curve, with the number of `runs`, the medians `median_ms` and
        `published_ms`, their `ratio`, and the Kolmogorov–Smirnov `distance` at the published
        percentiles, from 0 to 1.

    Raises:
        ConfigError: A curve was not published, or the table lacks a column.
    """
    import pandas as pd  # noqa: PLC0415  # takes long, and worker processes import this module too

    measure = "downtime_ms"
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
        line = published[name]
        times = runs[measure]
        median = times.median()
        published_median = line.within_ms[50]
        rows.append(
            (
                name,
                len(times),
                median,
                published_median,
                median / published_median,
                line.distance(times),
            )
        )
    columns = ["line", "runs", "median_ms", "published_ms", "ratio", "distance"]
    return pd.DataFrame(rows, columns=columns).set_index("line")

"""How probable an outcome was along a run, for a lane of the timeline."""

from typing import TYPE_CHECKING

from msgspec import Struct

from raftcore.vocabulary.errors import ConfigError

if TYPE_CHECKING:
    import pandas as pd


class Probability(Struct, frozen=True):
    """The outcome occurred in `occurred` of `runs` continuations from `begin_ms`.

    end_ms: where the next ones begin; None for the last.
    """

    begin_ms: float
    end_ms: float | None
    occurred: int
    runs: int


def probabilities(table: "pd.DataFrame") -> tuple[Probability, ...]:
    """Those in a table of `when_inevitable`, without continuations that failed.

    Raises ConfigError for another table.
    """
    missing = [name for name in ("at_ms", "outcome") if name not in getattr(table, "columns", ())]
    if missing:
        raise ConfigError(
            f"this is not a table that when_inevitable() returned: it has no column {missing[0]}"
        )
    groups = (
        table.dropna(subset=["outcome"])
        .groupby("at_ms")["outcome"]
        .agg(["sum", "size"])
        .astype(int)
    )
    # one bar for equal results, so that its number stands at its start
    groups = groups[(groups != groups.shift()).any(axis="columns")]
    begins = [float(at_ms) for at_ms in groups.index]
    return tuple(
        map(
            Probability,
            begins,
            [*begins[1:], None],
            map(int, groups["sum"]),
            map(int, groups["size"]),
        )
    )

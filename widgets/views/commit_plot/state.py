"""What the browser gets to draw the commit plot."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId, Term


class CommitLineState(TypedDict):
    """One server's line in the plot.

    Attributes:
        commits: Pairs of a time and the commit index from then on, or None while it is down.
        restarts: When it started again, and with which index: 0, or that of its snapshot.
    """

    server: ServerId
    commits: list[tuple[float, Index | None]]
    restarts: list[tuple[float, Index]]


class CommitBarState(TypedDict):
    """The bar of a leader or a fault (see models/commit_bars.py).

    Attributes:
        end_ms: None if the bar has not ended yet.
        labels: Alternative labels, and the width that each needs. The first that fits is shown.
        term, leader: None for a fault.
    """

    begin_ms: float
    end_ms: float | None
    title: str
    labels: dict[str, float]
    term: Term | None
    leader: ServerId | None


class CommitLinesState(TypedDict):
    """The lines and the lanes of bars for a part of the run.

    Attributes:
        span_ms: The longest time that the plot shows.
        quiet: The periods that may be cut short (see models/commit_time.py).
        has_commit_indexes: Whether the servers report them. If not, the lines show lastApplied.
    """

    span_ms: float
    quiet: list[tuple[float, float | None]]
    lines: list[CommitLineState]
    lanes: list[list[CommitBarState]]
    has_commit_indexes: bool


class CommitPlotState(TypedDict):
    """The moment shown, and the running servers' commit indexes at that moment.

    Attributes:
        drawing: A number that changes whenever new lines are sent.
    """

    at_ms: float
    commits: dict[ServerId, Index]
    drawing: int

"""What the browser gets to draw the commit plot."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId


class CommitLineState(TypedDict):
    """A server's commit index and its log's last index, as steps: (from this moment on, the index
    or None while it is down).

    After a restart, `commits` is None until the server learns a commit index.
    restarts: their moments, each with the log's last index.
    """

    server: ServerId
    commits: list[tuple[float, Index | None]]
    log_ends: list[tuple[float, Index | None]]
    restarts: list[tuple[float, Index]]


class FaultState(TypedDict):
    """What was wrong in a span of time. end_ms: None while it lasts.

    shorter: what stands for the label where it has no room, longest first. The last is a symbol.
    """

    begin_ms: float
    end_ms: float | None
    label: str
    shorter: list[str]


class CommitLinesState(TypedDict):
    """The lines and the faults of a part of the run.

    span_ms: the longest time that the plot shows.
    """

    span_ms: float
    lines: list[CommitLineState]
    faults: list[FaultState]
    is_opaque: bool


class CommitPlotState(TypedDict):
    """The moment shown, the run's end, and the running servers' commit indexes at that moment.

    drawing: changes with the lines.
    """

    at_ms: float
    end_ms: float
    commits: dict[ServerId, Index]
    drawing: int

"""The commit indexes of all servers over time, with the leaders and faults that explain them.

Each leadership and each fault is a band: a horizontal bar above the lines. Bands lie in rows called
lanes. They share the y axis with the lines, so heights in pixels are converted to units of that
axis, which are log indexes. A line is a list of (time, index), with NaN while its server is down.
"""

from collections.abc import Iterator, Sequence
from itertools import dropwhile, pairwise
from math import ceil, isnan, log10, nan
from typing import ClassVar

import pandas as pd

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import GREY, RED, Figure, Props, Span, plain
from widgets.figures.lines import Line, Lines, label_trace, step_trace, time_axis, whole_run
from widgets.figures.panels import (
    LEFT_PX,
    SHADE,
    SMALLEST_TEXT_PX,
    PanelDrawing,
    PlotlyTrace,
    Rectangle,
    Room,
    boxes,
    pale,
    static_figure,
)
from widgets.models.commit_bars import CommitBar, commit_bars, in_lanes, place_labels
from widgets.models.commit_history import BandReader, sampled_steps
from widgets.models.commit_labels import NAMES_PX, ROW_PX, CommitLabel, commit_labels, number_px
from widgets.models.samples import commit_indexes
from widgets.models.series import Step, TimelineSeries
from widgets.palette import SERVER_LINE, term_tint
from widgets.play.frame import Frame
from widgets.text.labels import commit_title

LANE_PX = 16
PADDING_PX = 8
MAX_BANDS = 30
"""The maximum number of leaders, and of faults. More would be unreadable and slow to draw."""

OMISSION_LABELS = "earlier leaders and faults are not shown", "not shown"
"""The long and the short label of the band that stands for those beyond MAX_BANDS."""

HOVER = "%{fullData.name}: index %{y:,}<br>%{x:,.0f} ms<extra></extra>"


@public_function
def commit_index(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's commit index over time, at up to 500 evenly spaced moments.

    Above the lines are the latest 30 leaders, in the colours of their terms, and the latest 30
    faults. A line has a gap while its server is crashed, and a ring where it restarts. The
    leader's line is the thick one. The labels give the commit indexes at the end.

    Args:
        run: A cluster or a recording.
        at_ms: Where the plot ends, in simulated milliseconds. By default, the end of the run.

    Raises:
        ConfigError: The run or the time is invalid.

    Examples:
        >>> from raftcore import Cluster
        >>> cluster = Cluster(size=3)
        >>> leader = cluster.run_until_elected()
        >>> figure = commit_index(cluster).update_layout(height=300)
    """
    return static_figure(CommitIndexes(), run, at_ms)


class CommitIndexes(Lines):
    """A line for each server, below lanes of leaders and faults. If `compact`, it is less tall."""

    name = "commit_index"
    yaxis: ClassVar[Props] = {
        "fixedrange": True,
        "showgrid": True,
        "tickformat": ",d",
    }

    def __init__(self, *, compact: bool = False) -> None:
        super().__init__(commit_indexes)
        self._lines_px = 120 if compact else 170
        self._bands = BandReader()

    def draw(self, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        sampled_lines = self._sample(frame, zoom)
        now_ms = frame.view.at_ms
        series = self._bands.up_to(frame.trace, now_ms)
        steps = sampled_steps(self.samples, series)
        lines = {name: step_line(steps[name], now_ms) for name in steps}
        from_ms, to_ms = (zoom[0], min(zoom[1], now_ms)) if zoom else (0.0, now_ms)
        points = (point for line in (*sampled_lines.values(), *lines.values()) for point in line)
        values = [
            index for at_ms, index in points if from_ms <= at_ms <= to_ms and not isnan(index)
        ]
        low = min(values, default=0)
        high = max([low + 4, *values])  # the axis spans at least 4, so its ticks are whole numbers
        lanes = _lanes(series, from_ms, to_ms)
        lines_px = room.scaled(max(self._lines_px, ROW_PX * len(lines), 2 * LANE_PX * len(lanes)))
        right_px = number_px(high) + NAMES_PX
        time_span = zoom or whole_run(frame)
        lane_px = room.scaled(LANE_PX)
        units_per_px = (high - low) / (lines_px - 2 * PADDING_PX)
        bottom = low - PADDING_PX * units_per_px
        top = high + PADDING_PX * units_per_px
        # The lanes are stacked above the lines, the first one highest. Each y is a lane's middle.
        lanes_by_y = {
            top + (len(lanes) - place - 0.5) * lane_px * units_per_px: lane
            for place, lane in enumerate(lanes)
        }
        restarts = restart_rings(lines)
        has_restart = any(from_ms <= at_ms <= to_ms for at_ms in restarts.data["x"])
        title = commit_title(frame.view.reports_logs)
        legend = "   ○ restart" if has_restart else ""
        return PanelDrawing(
            title=f"<b>{title}</b>{legend}",
            height_px=lines_px + lane_px * len(lanes),
            right_px=room.scaled(right_px),
            traces=[
                *_band_traces(
                    lanes_by_y, now_ms, (from_ms, to_ms), (bottom, top), lane_px * units_per_px
                ),
                _band_labels(lanes_by_y, time_span, to_ms, room, right_px),
                *server_traces(lines, frame.view.leader),
                restarts,
                server_labels(lines, low, units_per_px, room.text_px),
            ],
            xaxis=time_axis(time_span, room, right_px),
            yaxis={
                "range": [bottom, top + len(lanes) * lane_px * units_per_px],
                "tickvals": _ticks(low, high),
            },
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        long_table = super().table(view).melt("at_ms", var_name="server", value_name="commit_index")
        # With the option `future.distinguish_nan_and_na`, pandas won't convert NaN to an integer.
        long_table["commit_index"] = long_table["commit_index"].replace(nan, None)
        return long_table.astype({"server": "str", "commit_index": "Int64"})

    def forget(self) -> None:
        super().forget()
        self._bands.forget()


def _lanes(series: TimelineSeries, from_ms: float, to_ms: float) -> list[Sequence[CommitBar]]:
    """The lanes of leaders and of faults in this time span, from top to bottom."""
    bars_by_kind = commit_bars(series, from_ms, to_ms)
    # Bands that end by `since_ms` are left out, and one band with OMISSION_LABELS stands for them.
    omitted_starts_ms = [bar.begin_ms for bars in bars_by_kind for bar in bars[:-MAX_BANDS]]
    since_ms = max([series.since_ms, *omitted_starts_ms])
    leaders, faults = ([bar for bar in bars if bar.end_ms > since_ms] for bars in bars_by_kind)
    leader_lanes = in_lanes(leaders) or ((),)  # one lane is reserved even without a leader
    lanes: list[Sequence[CommitBar]] = [*leader_lanes, *in_lanes(faults)]
    if since_ms > max(from_ms, 0):
        lanes.append([CommitBar(0.0, since_ms, OMISSION_LABELS)])
    return lanes


def _is_fault(band: CommitBar) -> bool:
    return band.leader is None and band.labels != OMISSION_LABELS


def _band_traces(
    lanes_by_y: dict[float, Sequence[CommitBar]],
    now_ms: float,
    time_span: Span,
    y_span: Span,
    lane_height: float,
) -> Iterator[PlotlyTrace]:
    """The bands, and a tint behind the lines during each fault.

    Args:
        lanes_by_y: The lanes by their y values.
        now_ms: The moment shown.
        time_span: The time span that is shown.
        y_span: The y values of the bottom and the top of the lines.
        lane_height: The height of a lane, in units of the y axis.
    """
    rectangles = list[Rectangle]()
    tints = list[Rectangle]()
    for y, lane in lanes_by_y.items():
        for band in lane:
            left = max(band.begin_ms, time_span[0])
            right = min(band.end_ms, time_span[1])
            if _is_fault(band):
                fill = pale(RED, 0.12)
                tints.append(Rectangle(sum(y_span) / 2, left, right, fill=pale(RED, 0.06)))
            else:
                fill = SHADE if band.term is None else term_tint(band.term)
            end_text = f"to {band.end_ms:,.0f} ms" if band.end_ms <= now_ms else "ms on"
            hover = f"{plain(band.labels[0])}<br>from {band.begin_ms:,.0f} {end_text}"
            rectangles.append(Rectangle(y, left, right, "", hover, fill))
    yield boxes("tints of faults", tints, y_span[1] - y_span[0], hoverinfo="skip")
    yield boxes("leaders and faults", rectangles, 0.9 * lane_height)


def _band_labels(
    lanes_by_y: dict[float, Sequence[CommitBar]],
    time_span: Span,
    to_ms: float,
    room: Room,
    right_px: int,
) -> PlotlyTrace:
    """The labels that fit the bands up to `to_ms`, on a time axis with the range `time_span`."""
    from_ms = time_span[0]
    width_px = max(room.width_px - LEFT_PX - room.scaled(right_px), 1)
    # The milliseconds per pixel. Labels are measured in the smallest text size, so with larger
    # text each pixel counts for more.
    pixel_ms = (time_span[1] - from_ms) / width_px * room.text_px / SMALLEST_TEXT_PX
    props: Props = {"x": [], "y": [], "text": [], "textfont.color": []}
    for y, lane in lanes_by_y.items():
        labels = place_labels(lane, lambda at_ms: max(at_ms - from_ms, 0) / pixel_ms, to_ms)
        for band, (start, label) in zip(lane, labels, strict=True):
            props["x"].append(from_ms + start * pixel_ms)
            props["y"].append(y)
            props["text"].append(plain(label))
            props["textfont.color"].append(RED if _is_fault(band) else GREY)
    style = {"type": "scatter", "mode": "text", "textposition": "middle right", "hoverinfo": "skip"}
    return PlotlyTrace("labels", style, props)


def step_line(steps: Sequence[Step], end_ms: float) -> Line:
    """A server's steps as a line up to `end_ms`."""
    line: Line = []
    for at_ms, index in (*steps, (end_ms, steps[-1][1])):
        # Plotly draws nothing towards a gap, so first extend the line to the moment of the crash.
        if index is None and line:
            line.append((at_ms, line[-1][1]))
        line.append((at_ms, nan if index is None else index))
    return line


def server_traces(lines: dict[str, Line], leader: str | None) -> Iterator[PlotlyTrace]:
    """A thin line for each server, and a thick one over the leader's."""
    for name, line in lines.items():
        yield step_trace(name, line, {"color": SERVER_LINE, "width": 1.25}, hovertemplate=HOVER)
    leader_line = lines[leader] if leader else []
    yield step_trace("leader", leader_line, {"color": GREY, "width": 2.25}, hoverinfo="skip")


def server_labels(
    lines: dict[str, Line], low: float, units_per_px: float, text_px: float = SMALLEST_TEXT_PX
) -> PlotlyTrace:
    """The commit indexes and names of the running servers. A crashed one is named by its band.

    Args:
        lines: The servers' lines, which all end at the same moment.
        low: The lowest index of the axis. Plotly would hide a label below the axis.
        units_per_px: The height of a pixel, in units of the y axis.
        text_px: The size of the text.
    """
    end_ms = max(line[-1][0] for line in lines.values())
    commits = {name: int(line[-1][1]) for name, line in lines.items() if not isnan(line[-1][1])}
    digits = len(str(max(commits.values(), default=0)))
    units_per_label_px = units_per_px * text_px / SMALLEST_TEXT_PX
    props: Props = {"x": [], "y": [], "text": [], "textfont.size": text_px}
    # `commit_labels` works in pixels that grow downwards, with 0 at the index `low`.
    for label in commit_labels(commits, lambda index: (low - index) / units_per_label_px, bottom=0):
        middle = label.y + ROW_PX * (len(label.rows) - 1) / 2
        props["x"].append(end_ms)
        props["y"].append(low - middle * units_per_label_px)
        props["text"].append(_label_text(label, digits))
    return label_trace(props, weight=400)


def _label_text(label: CommitLabel, digits: int) -> str:
    """A label in plotly's markup. Spaces as wide as a digit align the names of all rows."""
    rows = []
    for row, names in enumerate(label.rows):
        number = str(label.index) if row == 0 else ""
        column = number.rjust(digits, "\N{FIGURE SPACE}")
        rows.append(f"\N{NO-BREAK SPACE}<b>{column}</b> {plain(' '.join(names))}")
    return "<br>".join(rows)


def restart_rings(lines: dict[str, Line]) -> PlotlyTrace:
    """A ring where a line continues after a gap."""
    props: Props = {"x": [], "y": [], "hovertext": []}
    for name, line in lines.items():
        since_first_value = dropwhile(lambda point: isnan(point[1]), line)
        for (_, previous_value), (at_ms, value) in pairwise(since_first_value):
            if isnan(previous_value) and not isnan(value):
                props["x"].append(at_ms)
                props["y"].append(value)
                props["hovertext"].append(f"{name} has restarted")
    marker = {"symbol": "circle-open", "size": 7, "color": GREY, "line": {"width": 1.5}}
    style = {"type": "scatter", "mode": "markers", "marker": marker, "hoverinfo": "text"}
    return PlotlyTrace("restarts", {**style, "cliponaxis": False}, props)


def _ticks(low: float, high: float) -> list[int]:
    """Up to five round numbers for the y axis. Plotly's own ticks would extend into the lanes."""
    # The step is the smallest of 1, 2, 5, 10, 20 … that covers the range in four steps.
    power = 10 ** int(log10((high - low) / 4))
    step = next(power * factor for factor in (1, 2, 5, 10) if 4 * power * factor >= high - low)
    return list(range(ceil(low / step) * step, int(high) + 1, step))

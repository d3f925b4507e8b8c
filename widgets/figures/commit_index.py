"""The commit indexes of all servers over time, with the leaders and faults that explain them.

Leaderships are bands above the lines. Faults are bands behind the lines, with their labels below.
Bands lie in rows called lanes. They share the y axis with the lines, so heights in pixels are
converted to log indexes. A line is a list of (time, index), with NaN while its server is down.
"""

from collections.abc import Iterator, Sequence
from itertools import dropwhile, pairwise
from math import isnan, nan
from typing import ClassVar

import pandas as pd

from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import CLEAR, GREY, RED, Figure, Props, Span, plain
from widgets.figures.lines import Line, Lines, label_trace, step_trace, time_axis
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
from widgets.models.commit_bars import (
    CommitBar,
    commit_bars,
    fault_opacity,
    fitting_label,
    in_lanes,
    restart_legend,
)
from widgets.models.commit_history import BandReader, sampled_steps
from widgets.models.commit_labels import ROW_PX, CommitLabel, commit_labels, labels_px
from widgets.models.commit_time import quiet_periods, round_numbers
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

    Above the lines are the latest 30 leaders, in the colours of their terms, and behind them the
    latest 30 faults. A line has a gap while its server is crashed, and a ring where it restarts.
    The leader's line is the thick one. The labels give the commit indexes at the end.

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
    """A line for each server, with lanes of leaders and faults. If `compact`, it is less tall."""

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
        time_span = zoom or (0.0, max(now_ms, 1))
        from_ms, to_ms = time_span[0], min(time_span[1], now_ms)
        is_end_cut = from_ms <= _last_change_ms(steps, series, now_ms) <= to_ms < now_ms
        lines = {name: step_line(steps[name], to_ms if is_end_cut else now_ms) for name in steps}
        points = (point for line in (*sampled_lines.values(), *lines.values()) for point in line)
        values = [
            index for at_ms, index in points if from_ms <= at_ms <= to_ms and not isnan(index)
        ]
        low = min(values, default=0)
        high = max([low + 4, *values])  # the axis spans at least 4, so its ticks are whole numbers
        upper_lanes, fault_lanes = _lanes(series, from_ms, to_ms)
        lanes = [*upper_lanes, *fault_lanes]
        lines_px = room.scaled(max(self._lines_px, ROW_PX * len(lines), 2 * LANE_PX * len(lanes)))
        right_px = labels_px(high) + PADDING_PX
        lane_px = room.scaled(LANE_PX)
        units_per_px = (high - low) / (lines_px - 2 * PADDING_PX)
        bottom = low - PADDING_PX * units_per_px
        top = high + PADDING_PX * units_per_px
        lane_height = lane_px * units_per_px
        y_range = [bottom - len(fault_lanes) * lane_height, top + len(upper_lanes) * lane_height]
        # Each y is a lane's middle.
        lanes_by_y = {
            edge - (place + 0.5) * lane_height: lane
            for edge, stack in ((y_range[1], upper_lanes), (bottom, fault_lanes))
            for place, lane in enumerate(stack)
        }
        restarted_servers = [
            name
            for name, server in series.servers.items()
            if any(from_ms <= at_ms <= to_ms for at_ms, _ in server.restarts)
        ]
        title = commit_title(frame.view.reports_logs)
        xaxis = time_axis(time_span, room, right_px) | {"tickvals": None, "ticktext": None}
        if is_end_cut:
            xaxis |= _ticks_before_cut(time_span, now_ms, xaxis["nticks"])
        return PanelDrawing(
            title=f"<b>{title}</b>   {restart_legend(restarted_servers)}".rstrip(),
            height_px=lines_px + lane_px * len(lanes),
            right_px=room.scaled(right_px),
            traces=[
                *_band_traces(lanes_by_y, now_ms, (from_ms, to_ms), top, lane_height),
                _band_labels(lanes_by_y, time_span, to_ms, room, right_px),
                *server_traces(lines, frame.view.leader),
                restart_rings(lines),
                server_labels(lines, low, units_per_px, room.text_px),
            ],
            xaxis=xaxis,
            yaxis={
                "range": y_range,
                "tickvals": list(round_numbers(low, high, (high - low) / 4)),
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


def _last_change_ms(steps: dict[str, list[Step]], series: TimelineSeries, now_ms: float) -> float:
    """When a commit index, a leader or a fault last changed."""
    quiet_since_ms, _ = quiet_periods(series, 0.0, now_ms)[-1]
    return max(quiet_since_ms, *(line[-1][0] for line in steps.values()))


def _ticks_before_cut(span: Span, now_ms: float, count: int) -> Props:
    """The ticks of a time axis whose end stands for all the quiet time up to `now_ms`."""
    from_ms, to_ms = span
    step_ms = (to_ms - from_ms) / count
    moments = round_numbers(from_ms, to_ms - 1.3 * step_ms, step_ms)
    texts = [f"{at_ms:,} ms" for at_ms in moments]
    return {"tickvals": [*moments, to_ms], "ticktext": [*texts, f"… {now_ms:,.0f} ms"]}


def _lanes(series: TimelineSeries, from_ms: float, to_ms: float) -> list[list[Sequence[CommitBar]]]:
    """The lanes above the lines and those below them, each from top to bottom."""
    bars_by_kind = commit_bars(series, from_ms, to_ms)
    # Bands that end by `since_ms` are left out, and one band with OMISSION_LABELS stands for them.
    omitted_starts_ms = [bar.begin_ms for bars in bars_by_kind for bar in bars[:-MAX_BANDS]]
    since_ms = max([series.since_ms, *omitted_starts_ms])
    leaders, faults = ([bar for bar in bars if bar.end_ms > since_ms] for bars in bars_by_kind)
    leader_lanes = in_lanes(leaders) or ((),)  # one lane is reserved even without a leader
    lanes: list[Sequence[CommitBar]] = [*leader_lanes]
    if since_ms > max(from_ms, 0):
        lanes.append([CommitBar(0.0, since_ms, OMISSION_LABELS[0], OMISSION_LABELS)])
    return [lanes, [*in_lanes(faults)]]


def _is_fault(band: CommitBar) -> bool:
    return band.leader is None and band.labels != OMISSION_LABELS


def _band_traces(
    lanes_by_y: dict[float, Sequence[CommitBar]],
    now_ms: float,
    time_span: Span,
    top: float,
    lane_height: float,
) -> Iterator[PlotlyTrace]:
    """The bands, and a tint behind the lines during each fault.

    Args:
        lanes_by_y: The lanes by their y values.
        now_ms: The moment shown.
        time_span: The time span that is shown.
        top: The y value of the top of the lines.
        lane_height: The height of a lane, in units of the y axis.
    """
    rectangles = list[Rectangle]()
    opacity = fault_opacity(sum(y < top for y in lanes_by_y))
    tints = list[Rectangle]()
    for y, lane in lanes_by_y.items():
        for band in lane:
            left = max(band.begin_ms, time_span[0])
            right = min(band.end_ms, time_span[1])
            if _is_fault(band):
                fill = CLEAR  # Its tint shows it, and this rectangle only has the tooltip.
                middle = (top + y - lane_height / 2) / 2
                tints.append(Rectangle(middle, left, right, fill=pale(GREY, opacity)))
            else:
                fill = SHADE if band.term is None else term_tint(band.term)
            end_text = f"to {band.end_ms:,.0f} ms" if band.end_ms <= now_ms else "ms on"
            hover = f"{plain(band.title)}<br>from {band.begin_ms:,.0f} {end_text}"
            rectangles.append(Rectangle(y, left, right, "", hover, fill))
    tint_trace = boxes("tints of faults", tints, 0, hoverinfo="skip")
    tint_trace.data["width"] = [2 * (top - tint.y) for tint in tints]
    yield tint_trace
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
        for band in lane:
            left = max(band.begin_ms, from_ms)
            right = min(band.end_ms, to_ms)
            label = fitting_label(band.labels, (right - left) / pixel_ms - 1)
            if not label:  # Plotly would remove it, and not draw it again once the band has grown.
                continue
            props["x"].append((left + right) / 2)
            props["y"].append(y)
            props["text"].append(plain(label))
            props["textfont.color"].append(RED if _is_fault(band) else GREY)
    style = {"type": "scatter", "mode": "text", "hoverinfo": "skip"}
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
    units_per_label_px = units_per_px * text_px / SMALLEST_TEXT_PX
    props: Props = {"x": [], "y": [], "text": [], "textfont.size": text_px}
    # `commit_labels` works in pixels that grow downwards, with 0 at the index `low`.
    for label in commit_labels(
        commits, len(lines), lambda index: (low - index) / units_per_label_px, bottom=0
    ):
        middle = label.y + ROW_PX * (len(label.rows) - 1) / 2
        props["x"].append(end_ms)
        props["y"].append(low - middle * units_per_label_px)
        props["text"].append(_label_text(label))
    return label_trace(props, weight=400)


def _label_text(label: CommitLabel) -> str:
    """A label in plotly's markup."""
    rows = [plain(" ".join(names)) for names in label.rows]
    rows[0] = f"<b>{label.index}</b> {rows[0]}"
    return "<br>".join(f"\N{NO-BREAK SPACE}{row}" for row in rows)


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

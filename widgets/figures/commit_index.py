"""The commit indexes of all servers over time, with the leaders and faults that explain them."""

from collections.abc import Iterator, Sequence
from itertools import dropwhile, pairwise
from math import ceil, inf, isnan, log10
from typing import ClassVar

import pandas as pd

from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.public import public_function
from widgets.figures.canvas import GREY, RED, Figure, Props, Span, plain
from widgets.figures.lines import (
    LABEL_PX,
    SERVERS_PX,
    Line,
    Lines,
    end_labels,
    line_traces,
    whole_run,
)
from widgets.figures.panels import (
    SHADE,
    PanelDrawing,
    PlotlyTrace,
    Rectangle,
    Room,
    boxes,
    pale,
    static_figure,
)
from widgets.models.commit_bars import CommitBar, commit_bars, in_lanes
from widgets.models.samples import commit_indexes
from widgets.models.series import BAND_EVENTS, FULL_BANDS, Retention, TimelineSeries
from widgets.palette import term_colours
from widgets.play.frame import Frame
from widgets.text.labels import commit_title

LANE_PX = 16
PADDING_PX = 8
MOST_BANDS = 30
"""The maximum number of leaders, and of faults. More would be unreadable and slow to draw."""

LEFT_OUT = "…", " earlier leaders and faults are not shown"
HOVER = "%{fullData.name}: index %{y:,}<br>%{x:,.0f} ms<extra></extra>"
ONLY_BANDS = Retention(inf, FULL_BANDS, inf)


@public_function
def commit_index(run: Run, at_ms: float | None = None) -> Figure:
    """Plot each server's commit index over time, at up to 500 evenly spaced moments.

    Above the lines are the latest 30 leaders, in the colours of their terms, and the latest 30
    faults. A line has a gap while its server is crashed, and a ring where it restarts.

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
        self._lines_px = 80 if compact else 140
        self._folded: tuple[Trace, int, TimelineSeries] | None = None
        """The trace, the position up to which it was read, and the bands found in it so far."""

    def draw(self, frame: Frame, zoom: Span | None, room: Room) -> PanelDrawing:
        sampled = self._sample(frame, zoom)
        now_ms = frame.view.at_ms
        lines = {name: _corners(line) for name, line in sampled.items()}
        from_ms, to_ms = (zoom[0], min(zoom[1], now_ms)) if zoom else (0.0, now_ms)
        points = (point for line in sampled.values() for point in line)
        values = [
            index for at_ms, index in points if from_ms <= at_ms <= to_ms and not isnan(index)
        ]
        low = min(values, default=0)
        high = max([low + 4, *values])
        lines_px = room.scaled(self._lines_px)
        lane_px = room.scaled(LANE_PX)
        pixel = (high - low) / (lines_px - 2 * PADDING_PX)  # in units of the y axis
        bottom = low - PADDING_PX * pixel
        top = high + PADDING_PX * pixel
        lanes = self._lanes(frame, from_ms, to_ms)
        bands = [
            (top + (len(lanes) - place - 0.5) * lane_px * pixel, band)
            for place, lane in enumerate(lanes)
            for band in lane
        ]
        restarts = restart_rings(sampled)
        title = commit_title(frame.view.known)
        legend = "   ○ restart" if restarts.data["x"] else ""
        return PanelDrawing(
            title=f"<b>{title}</b>{legend}",
            height_px=lines_px + lane_px * len(lanes),
            right_px=room.scaled(SERVERS_PX),
            traces=[
                *_band_traces(bands, now_ms, (from_ms, to_ms), (bottom, top), lane_px * pixel),
                *line_traces(lines, hovertemplate=HOVER),
                restarts,
                end_labels(
                    sampled, frame.view.servers, room.scaled(LABEL_PX) * pixel, room.text_px
                ),
            ],
            xaxis=whole_run(frame, room, SERVERS_PX),
            yaxis={
                "range": [bottom, top + len(lanes) * lane_px * pixel],
                "tickvals": _ticks(low, high),
            },
        )

    def table(self, view: ClusterView) -> pd.DataFrame:
        long = super().table(view).melt("at_ms", var_name="server", value_name="commit_index")
        return long.astype({"server": "str", "commit_index": "Int64"})

    def forget(self) -> None:
        super().forget()
        self._folded = None

    def _series(self, frame: Frame) -> TimelineSeries:
        """The bands of the run, at least up to this frame. Each event is read once."""
        trace = frame.trace
        if self._folded is None or self._folded[0] is not trace:
            first = trace.view_after(0)
            self._folded = trace, 0, TimelineSeries(first.servers, first.config, ONLY_BANDS)
        _, position, series = self._folded
        end = max(position, trace.position_at(frame.view.at_ms))
        series.absorb(*trace.select(BAND_EVENTS, position, end))
        self._folded = trace, end, series
        return series

    def _lanes(self, frame: Frame, from_ms: float, to_ms: float) -> list[Sequence[CommitBar]]:
        """The lanes from top to bottom."""
        series = self._series(frame)
        kinds = commit_bars(series, from_ms, to_ms)
        left_out = [bar.begin_ms for bars in kinds for bar in bars[:-MOST_BANDS]]
        since_ms = max([series.since_ms, *left_out])
        leaders, faults = ([bar for bar in bars if bar.end_ms > since_ms] for bars in kinds)
        leader_lanes = in_lanes(leaders) or ((),)  # one lane is reserved even without a leader
        lanes: list[Sequence[CommitBar]] = [*leader_lanes, *in_lanes(faults)]
        if since_ms > max(from_ms, 0):
            lanes.append([CommitBar(0.0, since_ms, LEFT_OUT)])
        return lanes


def _band_traces(
    bands: list[tuple[float, CommitBar]],
    now_ms: float,
    times: Span,
    area: Span,
    lane: float,
) -> Iterator[PlotlyTrace]:
    """The bands at their heights, their labels, and a tint behind the lines while a server leads.

    Args:
        bands: Each band with its y value.
        now_ms: The moment shown.
        times: The time span that is shown.
        area: The y values of the bottom and the top of the lines.
        lane: The height of a lane, in units of the y axis.
    """
    shown = list[Rectangle]()
    symbols = list[Rectangle]()
    labels = list[Rectangle]()
    tints = list[Rectangle]()
    for y, band in bands:
        # plotly hides the text of a box that ends beyond the axis, even by a rounding error
        left = max(band.begin_ms, times[0])
        right = min(band.end_ms, times[1] - 1e-6)
        parts = [plain(part) for part in band.parts]
        if band.term is not None:
            fill, ink = term_colours(band.term)
            parts[0] = f"<b>{parts[0]}</b>"
            tints.append(Rectangle(sum(area) / 2, left, right, fill=pale(fill, 0.1)))
        else:
            fill = SHADE if band.parts == LEFT_OUT else pale(RED, 0.22)
            ink = GREY
        until = f"to {band.end_ms:,.0f} ms" if band.end_ms <= now_ms else "ms on"
        hover = f"{''.join(parts)}<br>from {band.begin_ms:,.0f} {until}"
        shown.append(Rectangle(y, left, right, "", hover, fill))
        # Each part follows an invisible copy of those before it, so a label is as long as fits.
        for count, part in enumerate(parts):
            before = f'<span style="fill-opacity:0">{"".join(parts[:count])}</span>'
            is_symbol = count == 0 and band.term is None
            label = Rectangle(y, left, right, before + part, ink=ink)
            if is_symbol:
                symbols.append(label)
            else:
                labels.append(label)
    yield boxes("tints of terms", tints, area[1] - area[0], hoverinfo="skip")
    yield boxes("leaders and faults", shown, 0.9 * lane)
    # higher than a lane, since plotly keeps a margin around a text
    text = {"hoverinfo": "skip", "insidetextanchor": "start"}
    yield boxes("labels", labels, 3 * lane, **text)
    yield boxes("symbols", symbols, 3 * lane, **text, constraintext="none")


def _corners(line: Line) -> Line:
    """Drop the points of a step line that don't change its shape."""
    kept = [line[0]]
    for before, point in pairwise(line):
        if isnan(point[1]) and not isnan(before[1]):
            kept += [before, point]
        elif point[1] != before[1] and not isnan(point[1]):
            kept.append(point)
    return [*kept, line[-1]]


def restart_rings(lines: dict[str, Line]) -> PlotlyTrace:
    """A ring where a line continues after a gap."""
    data: Props = {"x": [], "y": [], "hovertext": []}
    for name, line in lines.items():
        since_first_value = dropwhile(lambda point: isnan(point[1]), line)
        for (_, before), (at_ms, value) in pairwise(since_first_value):
            if isnan(before) and not isnan(value):
                data["x"].append(at_ms)
                data["y"].append(value)
                data["hovertext"].append(f"{name} has restarted")
    marker = {"symbol": "circle-open", "size": 7, "color": GREY, "line": {"width": 1.5}}
    style = {"type": "scatter", "mode": "markers", "marker": marker, "hoverinfo": "text"}
    return PlotlyTrace("restarts", {**style, "cliponaxis": False}, data)


def _ticks(low: float, high: float) -> list[int]:
    """Up to five round numbers. Plotly's own would go on into the lanes."""
    power = 10 ** int(log10((high - low) / 4))
    step = next(power * factor for factor in (1, 2, 5, 10) if 4 * power * factor >= high - low)
    return list(range(ceil(low / step) * step, int(high) + 1, step))

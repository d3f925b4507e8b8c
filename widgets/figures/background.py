"""Leaders and faults over time, as the background of a figure of clients' operations."""

import plotly.graph_objects as go
from msgspec import Struct

from raftcore.trace.faults import Fault
from raftcore.trace.leaderships import Leadership
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from widgets.figure_colours import CLEAR, RED
from widgets.figures.canvas import BAR_LABEL, Span, fitting_label, plain
from widgets.palette import translucent
from widgets.view_data.series import FaultBand, series_of
from widgets.views.timeline.drawing import period as span_text


class Background(Struct, frozen=True):
    """Leaders, stopped servers and other faults up to `end_ms`.

    Leaders that overlap in time get separate lanes (rows), and so do stopped servers.
    """

    end_ms: float
    faults: tuple[FaultBand, ...]
    lanes: tuple[tuple[Leadership, ...], ...]
    stop_lanes: tuple[tuple[Fault, ...], ...]
    trace: Trace

    def time_of(self, position: float) -> float:
        """When the event at this position of the trace happened."""
        return self.trace[int(position)].at_ms


def background_of(run: Run) -> Background:
    series = series_of(run)
    leaderships = [period for server in series.servers.values() for period in server.leaderships]
    stops = [stop for server in series.servers.values() for stop in server.stops]
    bands = tuple(series.faults.bands)
    return Background(run.now_ms, bands, _in_lanes(leaderships), _in_lanes(stops), run.trace)


def _in_lanes[Period: (Leadership, Fault)](periods: list[Period]) -> tuple[tuple[Period, ...], ...]:
    """Put each period in the first lane that has room for it."""
    lanes: list[list[Period]] = []
    for period in sorted(periods, key=lambda period: period.from_ms):
        free_lane = next((lane for lane in lanes if lane[-1].to_ms <= period.from_ms), None)
        if free_lane is None:
            lanes.append([period])
        else:
            free_lane.append(period)
    return tuple(map(tuple, lanes))


def fault_bars(
    faults: tuple[FaultBand, ...], window: Span, label_span: Span, bottom_y: float
) -> list[go.Bar]:
    """A pale band for each fault, with its kind and, where they fit, its details.

    Args:
        faults: The faults to draw.
        window: The time span to which the bands are clipped.
        label_span: The two y values between which the labels lie. The bands begin at the first.
        bottom_y: The y value at which the bands end.
    """
    begins = [max(fault.begin_ms, window[0]) for fault in faults]
    lengths = [
        min(fault.end_ms, window[1]) - begin for fault, begin in zip(faults, begins, strict=True)
    ]

    def bars(name: str, top: float, bottom: float, fill: str) -> go.Bar:
        y = [(top + bottom) / 2] * len(faults)
        width = abs(top - bottom)
        return go.Bar(
            name=name,
            orientation="h",
            base=begins,
            x=lengths,
            y=y,
            width=width,
            marker={"color": fill, "line_width": 0},
        )

    top, bottom = label_span
    middle = (top + bottom) / 2
    kinds = [
        fitting_label(fault.summaries, length, window[1] - window[0])
        for fault, length in zip(faults, lengths, strict=True)
    ]
    hovers = [
        f"{plain(fault.label)}<br>{span_text(fault.begin_ms, fault.end_ms)}" for fault in faults
    ]
    labels = {**BAR_LABEL, "textfont": {"color": RED, "size": 11}, "hovertext": hovers}
    return [
        bars("faults", top, bottom_y, translucent(RED, 5)).update(hoverinfo="skip"),
        bars("fault kinds", top, middle, translucent(RED, 10)).update(labels, text=kinds),
        bars("fault labels", middle, bottom, CLEAR).update(
            labels, text=[plain(fault.label) for fault in faults]
        ),
    ]

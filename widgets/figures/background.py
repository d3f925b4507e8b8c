"""Leaders and faults over time, as the background of a figure of clients' operations."""

import plotly.graph_objects as go
from msgspec import Struct

from raftcore.trace.leaderships import Leadership
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from widgets.figures.canvas import BAR_LABEL, CLEAR, RED, Span, plain
from widgets.view_data.series import FaultBand, series_of
from widgets.views.timeline.drawing import period as span_text


class Background(Struct, frozen=True):
    """Leaders and faults up to `end_ms`. Leaders that overlap in time get separate lanes (rows)."""

    end_ms: float
    faults: tuple[FaultBand, ...]
    lanes: tuple[tuple[Leadership, ...], ...]
    trace: Trace

    def time_of(self, position: float) -> float:
        """When the event at this position of the trace happened."""
        return self.trace[int(position)].at_ms


def background_of(run: Run) -> Background:
    series = series_of(run)
    leaderships = [period for server in series.servers.values() for period in server.leaderships]
    return Background(run.now_ms, tuple(series.faults.bands), _in_lanes(leaderships), run.trace)


def _in_lanes(leaderships: list[Leadership]) -> tuple[tuple[Leadership, ...], ...]:
    """Put each leadership in the first lane that has room for it."""
    lanes: list[list[Leadership]] = []
    for leadership in sorted(leaderships, key=lambda period: period.from_ms):
        free_lane = next((lane for lane in lanes if lane[-1].to_ms <= leadership.from_ms), None)
        if free_lane is None:
            lanes.append([leadership])
        else:
            free_lane.append(leadership)
    return tuple(map(tuple, lanes))


def fault_bars(
    faults: tuple[FaultBand, ...], window: Span, label_span: Span, bottom_y: float
) -> list[go.Bar]:
    """A pale band for each fault, and its name.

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

    def bars(name: str, top: float, bottom: float) -> go.Bar:
        y = [(top + bottom) / 2] * len(faults)
        width = abs(top - bottom)
        return go.Bar(
            name=name, orientation="h", base=begins, x=lengths, y=y, width=width, showlegend=False
        )

    # Each label is the text of a transparent bar.
    return [
        bars("faults", label_span[0], bottom_y).update(
            marker={"color": RED, "opacity": 0.1, "line_width": 0}, hoverinfo="skip"
        ),
        bars("fault labels", *label_span).update(
            BAR_LABEL,
            marker={"color": CLEAR, "line_width": 0},
            text=[plain(fault.label) for fault in faults],
            textfont={"color": RED},
            hovertext=[
                f"{plain(fault.label)}<br>{span_text(fault.begin_ms, fault.end_ms)}"
                for fault in faults
            ],
        ),
    ]

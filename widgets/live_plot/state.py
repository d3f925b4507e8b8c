"""What the browser gets to draw a live plot."""

from typing import TypedDict


class LivePlotState(TypedDict):
    """The state of a live plot.

    Attributes:
        figure: Plotly's JSON, or an SVG where there is no plotly.
        moment: The time shown, in words.
        problem: What went wrong in the user's function, or "".
    """

    figure: str
    moment: str
    problem: str

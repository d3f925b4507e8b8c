"""What the browser gets to draw a live plot."""

from typing import TypedDict


class LivePlotState(TypedDict):
    """figure: plotly's JSON, or an SVG where there is no plotly.

    moment: the time shown, in words. problem: what went wrong in the user's function, or "".
    """

    figure: str
    moment: str
    problem: str

"""The state from which the browser draws a live plot."""

from typing import TypedDict


class LivePlotState(TypedDict):
    """The state of a live plot.

    Attributes:
        figure: Plotly's JSON, or an SVG where there is no plotly.
        moment: The time shown, in words.
        playing: Whether the lab is playing.
        problem: What went wrong in the user's function, or "".
        width_px: The width that the figure is laid out for; None until a browser reports one.
        whole_run: Whether the button "Whole run" is pressed; None if the plot needs no such button.
    """

    figure: str
    moment: str
    playing: bool
    problem: str
    width_px: int | None
    whole_run: bool | None

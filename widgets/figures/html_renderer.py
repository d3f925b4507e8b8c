"""A plotly renderer for exported notebooks: beside its data, each figure has HTML that draws it on
any page.

JupyterLab draws a figure from its data (application/vnd.plotly.v1+json) and ignores the HTML. An
exported page has no plotly and fetches nothing, so the first figure of a kernel contains plotly,
compressed.
"""

import gzip
from base64 import b64encode
from functools import cache
from pathlib import Path
from typing import Any
from uuid import uuid4

import plotly.io as pio
from plotly.io.base_renderers import MimetypeRenderer
from plotly.offline import get_plotlyjs

from widgets.jupyter.cell_outputs import current_execution

NAME = "raft_lab"
IN_JUPYTER = "plotly_mimetype"
"""Plotly's default renderer in JupyterLab. Any other choice is left as it is."""

SCRIPT = Path(__file__).with_name("html_renderer.js").read_text(encoding="utf-8")
HTML = """<div id="{id}" style="min-height: {height}px">This figure is drawn by a script.</div>
<script type="application/json" id="{id}-data">{figure}</script>
{packed}<script>{script}</script>
"""


_carrier: list[tuple[str | None, str | None]] = []
"""The cell whose output contains plotly, and its execution; empty until a figure is shown."""


class HtmlRenderer(MimetypeRenderer):  # type: ignore[misc]  # plotly has no types
    """Returns the HTML of a figure. It has no state, since plotly copies it for each figure."""

    def to_mimebundle(self, fig_dict: dict[str, Any]) -> dict[str, str]:
        """The HTML under its MIME type."""
        return {"text/html": html_of(fig_dict, with_plotly=_must_carry())}


def _must_carry() -> bool:
    """Whether this output must contain plotly: the first one, and again if its cell runs again,
    since that removes the output.
    """
    cell, execution = current_execution()
    again = (
        bool(_carrier)
        and cell is not None
        and _carrier[0][0] == cell
        and _carrier[0][1] != execution
    )
    if _carrier and not again:
        return False
    _carrier[:] = [(cell, execution)]
    return True


def install() -> None:
    """Use this renderer, unless another one was chosen."""
    if pio.renderers.default == IN_JUPYTER:
        pio.renderers[NAME] = HtmlRenderer()
        pio.renderers.default = f"{IN_JUPYTER}+{NAME}"


def html_of(figure: dict[str, Any], with_plotly: bool) -> str:
    """A piece of HTML that draws this figure."""
    number = f"rl-figure-{uuid4().hex}"
    return HTML.format(
        id=number,
        height=figure.get("layout", {}).get("height") or 450,
        figure=in_script(pio.to_json(figure, validate=False)),
        packed=f'<script class="rl-plotly" type="application/gzip">{packed_plotly()}</script>\n'
        if with_plotly
        else "",
        script=SCRIPT.replace("FIGURE_ID", number),
    )


def in_script(json: str) -> str:
    """JSON that can't end the script tag around it."""
    return json.replace("<", "\\u003c")


@cache
def packed_plotly() -> str:
    """plotly.js, compressed, in base64: 2 MB."""
    return b64encode(gzip.compress(get_plotlyjs().encode(), mtime=0)).decode()

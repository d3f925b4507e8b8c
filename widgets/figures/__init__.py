"""Plotly figures of whole runs. They need no kernel, so a saved notebook shows them.

`sweep` and `distributions` plot the table of a campaign (`raftcore.study`). The other functions
take a cluster or a recording. A figure has a bounded size, however long the run is. To give your
own figures the same style, pass `template=TEMPLATE`.

The lab changes none of plotly's settings. So before you export a notebook as HTML, run it with
`plotly.io.renderers.default = "plotly_mimetype+notebook"`.
"""

from typing import TYPE_CHECKING

from raftcore.arguments.public import public_module
from widgets.figures.canvas import TEMPLATE
from widgets.figures.commit_index import commit_index
from widgets.figures.history import history_figure
from widgets.figures.kv_store import kv_store
from widgets.figures.log_grid import log_grid
from widgets.figures.timeline import timeline

if TYPE_CHECKING:
    from widgets.figures.campaigns import distributions, sweep

__all__ = [
    "TEMPLATE",
    "commit_index",
    "distributions",
    "history_figure",
    "kv_store",
    "log_grid",
    "sweep",
    "timeline",
]

# these need raftcore.study, which is optional
public_module(
    __name__,
    lazy={"distributions": "widgets.figures.campaigns", "sweep": "widgets.figures.campaigns"},
)

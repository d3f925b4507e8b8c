"""Messages by source and target."""

import numpy as np
import pandas as pd
import plotly.graph_objects as go

from raftcore.trace.run import Run
from widgets.figures.canvas import BLUE, Figure, Numbers, canvas, empty, plain, recorded

CLIENTS = "clients"
PALE = "#eef1f4"
INK = "#1f2a33"


def message_matrix(run: Run) -> Figure:
    """Plot how many messages each server sent to each other one, and the share that was dropped.

    All clients share one row and one column. Messages that are still in flight count as sent, but
    are left out of the share.

    Args:
        run: A cluster or a recording.

    Raises:
        ConfigError: The run is not a cluster or a recording.
    """
    messages = recorded(run).messages
    if not len(messages):
        return empty("No message was sent in this run.")
    names = [*run.server_ids, CLIENTS]
    sent = count_by_link(messages, names)
    ended = count_by_link(messages[messages["outcome"] != "in flight"], names)
    lost = count_by_link(messages[messages["outcome"] == "dropped"], names)
    share = 100 * np.nan_to_num(lost) / ended
    labels = list(map(plain, names))
    columns = {"showgrid": False, "ticks": "", "side": "top"}
    rows = {"showgrid": False, "ticks": "", "autorange": "reversed"}
    return canvas(
        [
            heat("sent", sent, labels, "{:,.0f}", BLUE),
            heat("% dropped", share, labels, "{:.3g}", "#ee8077").update(xaxis="x2"),
        ],
        f"Messages: {len(messages):,} sent, {np.nansum(lost):,.0f} dropped",
        height=100 + 34 * len(names),
        margin={"t": 84, "b": 10},
        xaxis={**columns, "domain": [0, 0.48], "title": "number sent to"},
        xaxis2={**columns, "domain": [0.52, 1], "title": "% dropped on the way to"},
        yaxis={**rows, "title": "from"},
    )


def count_by_link(messages: pd.DataFrame, names: list[str]) -> Numbers:
    """How many of these messages went from each name to each other one; NaN for none."""
    source, target = (
        messages[end].astype("object").where(messages[end].isin(names), CLIENTS)
        for end in ("source", "target")
    )
    counts = pd.crosstab(source, target).reindex(index=names, columns=names).to_numpy(dtype=float)
    return np.where(counts > 0, counts, np.nan)


def heat(name: str, values: Numbers, labels: list[str], form: str, colour: str) -> go.Heatmap:
    """One of the two matrices; a pair without messages stays empty."""
    return go.Heatmap(
        name=name,
        x=labels,
        y=labels,
        z=values,
        zmin=0,
        zmax=max(np.nanmax(values, initial=0), 1),
        colorscale=[PALE, colour],
        showscale=False,
        xgap=2,
        ygap=2,
        text=[["" if np.isnan(value) else form.format(value) for value in line] for line in values],
        textfont={"color": INK, "size": 11},
        texttemplate="%{text}",
        hovertemplate=f"%{{y}} → %{{x}}: %{{text}} {name}<extra></extra>",
        hoverongaps=False,
    )

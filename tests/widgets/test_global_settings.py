"""The lab leaves the settings of plotly, pandas and IPython as the user has them."""

from nbclient import NotebookClient
from nbformat.v4 import new_code_cell, new_notebook

BEFORE = """
import pandas as pd, plotly.express as px, plotly.io as pio

def settings():
    shell = get_ipython()
    shows = shell.display_formatter
    printers = [
        (formatter.format_type, kind.__module__) if isinstance(kind, type) else ("by name", kind[0])
        for formatter in (*shows.formatters.values(), shows.ipython_display_formatter)
        for kind in (*formatter.type_printers, *formatter.deferred_printers)
    ]
    return {
        "renderers": (pio.renderers.default, list(pio.renderers)),
        "templates": (pio.templates.default, list(pio.templates)),
        "the user's figure": px.line(y=[1, 2, 3])._repr_mimebundle_(),
        "pandas": pd.describe_option("", _print_desc=False),
        "shell": (shell.ast_node_interactivity, list(shows.active_types)),
        "printers": [it for it in printers if not it[1].startswith("raftcore.")],
    }

before = settings()
"""
USE = """
from raftcore import Cluster
from widgets import Lab, LivePlot, figures

cluster = Cluster(size=3, seed=7)
cluster.client("C1").set("x", 1)
display(cluster, Lab(cluster, playing=False), LivePlot(cluster), figures.timeline(cluster))
"""
AFTER = "print([name for name, value in settings().items() if value != before[name]])"


def test_widgets_and_figures_change_no_global_setting():
    book = new_notebook(cells=[new_code_cell(cell) for cell in (BEFORE, USE, AFTER)])
    NotebookClient(book, timeout=120).execute()
    assert book.cells[-1].outputs[0]["text"].strip() == "[]"

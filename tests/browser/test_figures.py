"""Figures in a real JupyterLab."""

from playwright.sync_api import Page, expect

from browser.notebook_page import put

LIMIT_MS = 60_000
RUN = """from raftcore import Cluster
from widgets import figures
cluster = Cluster(size=3, seed=7)
cluster.run_for(2_000)
run = cluster.recording"""


def test_a_figure_is_shown_without_a_widget(notebook: Page):
    put(notebook, RUN, "figures.timeline(run)")
    expect(notebook.locator(".js-plotly-plot .bartext", has_text="leader · term 1")).to_be_visible(
        timeout=LIMIT_MS
    )
    assert notebook.locator(".jupyter-widgets").count() == 0

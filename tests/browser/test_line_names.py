"""A plot of the user's function fits its values, and names each line whatever its axes are."""

from itertools import combinations

import pytest
from helpers.samples import sample
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS
from browser.notebook_page import put

NAMES = ["alice", "bob", "carol", "dave", "erin", "frank", "grace"]
PLOT = f"""from random import Random
from raftcore import Cluster
from widgets import LivePlot

def balances(moment):
    random = Random(moment.now_ms // 300)
    names = {NAMES}[: 5 if moment.now_ms > 980 else None]
    return {{name: random.choice([960, 961, 975, 1_000]) for name in names}}

cluster = Cluster(size=3)
cluster.run_for(1_000)
plot = LivePlot(cluster, balances)"""
STYLES = [
    "update_yaxes()",
    "update_yaxes(range=[950, 1_010])",
    "update_yaxes(range=[1_010, 950])",
    "update_yaxes(range=[970, 990])",
    "update_yaxes(range=[0, 5_000])",
    "update_yaxes(range=[0, None])",
    "update_yaxes(rangemode='tozero')",
    "update_yaxes(type='log', range=[0, 4])",
    "update_yaxes(autorangeoptions_include=0)",
    "update_yaxes(range=[0, 5], autorange=True)",
    "update_xaxes(range=[100, 500])",
    "add_hline(y=500)",
    "add_scatter(x=[0, 900], y=[2_000, 3_000])",
]
BOXES = "(nodes) => nodes.map((node) => node.getBoundingClientRect().toJSON())"


def overlap(first: dict[str, float], second: dict[str, float]) -> bool:
    width = min(first["right"], second["right"]) - max(first["left"], second["left"])
    height = min(first["bottom"], second["bottom"]) - max(first["top"], second["top"])
    return width > 0 and height > 2  # A text's box is a little higher than its letters.


@pytest.mark.parametrize("style", sample(STYLES, every=3))
def test_each_name_is_drawn_and_covers_no_other(notebook: Page, style: str):
    put(notebook, f"{PLOT}\nplot.figure.{style}.update_layout(title='Styled')\nplot")
    plot = notebook.locator(".rl-live-plot")
    expect(plot).to_contain_text("Styled", timeout=3 * LIMIT_MS)
    labels = plot.locator(".textpoint text:visible")
    expect(labels).to_have_count(len(NAMES))
    assert not any(overlap(*pair) for pair in combinations(labels.evaluate_all(BOXES), 2))


def test_the_values_fill_most_of_the_axis(notebook: Page):
    put(notebook, f"{PLOT}\nplot")
    plot = notebook.locator(".rl-live-plot")
    expect(plot).to_contain_text("alice", timeout=3 * LIMIT_MS)
    low, high = plot.get_by_role("figure").evaluate("(figure) => figure.layout.yaxis.range")
    assert 950 < low <= 960
    assert 1_000 <= high < 1_010

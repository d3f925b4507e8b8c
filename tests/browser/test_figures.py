"""Figures in a real JupyterLab."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect
from plotly.offline import get_plotlyjs

from browser.notebook_page import DARK, put, use_theme
from raftcore import Cluster
from widgets import figures

LIMIT_MS = 60_000
RUN = """from raftcore import Cluster
from widgets import figures
cluster = Cluster(size=3, seed=7)
cluster.run_for(2_000)
run = cluster.recording"""
SHOW = """async ([json, width, range]) => {
    const { data, layout } = JSON.parse(json);
    layout.xaxis.range = range;
    await Plotly.newPlot("figure", data, { ...layout, width });
}"""
PIXEL_OF = """(ms) => {
    const figure = document.querySelector("#figure");
    const axis = figure._fullLayout.xaxis;
    return figure.getBoundingClientRect().left + axis._offset + axis.l2p(ms);
}"""


@pytest.fixture(scope="module")
def plain_page(browser: Browser) -> Iterator[Page]:
    with browser.new_page() as page:
        page.set_content('<div id="figure"></div>')
        page.add_script_tag(content=get_plotlyjs())
        yield page


def test_a_figure_is_shown_without_a_widget(notebook: Page):
    put(notebook, RUN, "figures.timeline(run)")
    expect(notebook.locator(".js-plotly-plot .bartext", has_text="leader · term 1")).to_be_visible(
        timeout=LIMIT_MS
    )
    assert notebook.locator(".jupyter-widgets").count() == 0


def test_a_figure_has_the_themes_colours_once_a_view_is_on_the_page(notebook: Page):
    put(notebook, RUN, "from widgets import StatusLine; StatusLine(run)", "figures.timeline(run)")
    title = notebook.locator(".js-plotly-plot .gtitle")
    expect(title).to_have_css("fill", re.compile(r"srgb 0\.[01]"), timeout=LIMIT_MS)
    use_theme(notebook, DARK)
    expect(title).to_have_css("fill", re.compile(r"srgb 0\.9"))


@pytest.mark.parametrize(
    "draw, label, at_ms",
    [
        (figures.commit_index, "goes down ▸", 14_250),
        (figures.commit_index, "paused for 5.0 s", 8_000),
        (figures.commit_index, "lossy link", 5_000),
        (figures.timeline, "paused", 8_000),
        (figures.timeline, "30 % lost", 5_000),
        (figures.history_figure, "lossy link", 5_000),
    ],
)
def test_a_label_is_beside_its_event_at_any_width_and_zoom(plain_page: Page, draw, label, at_ms):
    cluster = Cluster(size=5, seed=4)
    cluster.client().set("x", 1)
    first, second, third, _ = cluster.followers
    cluster.run_to(5_000)
    cluster.set_link(first, second, loss=0.3)
    cluster.run_to(8_000)
    cluster.heal()
    cluster.pause(first)
    cluster.run_to(13_000)
    cluster.resume(first)
    cluster.run_to(14_250)
    cluster.crash(third)
    cluster.run_to(15_000)
    for width_px in (620, 1_200):
        for span in ([0, 15_000], [at_ms - 500, at_ms + 500]):
            plain_page.evaluate(SHOW, [draw(cluster).to_json(), width_px, span])
            box = plain_page.locator("text", has_text=label).first.bounding_box()
            edge = box["x"] + box["width"] if label.endswith("▸") else box["x"]
            assert box["width"] > 0
            assert edge == pytest.approx(plain_page.evaluate(PIXEL_OF, at_ms), abs=8)

"""Notebooks that nbconvert executed and exported: figures need no network, and labs show their last
moment.
"""

import re
from base64 import b64encode
from pathlib import Path

import pytest
from nbconvert import HTMLExporter
from nbconvert.preprocessors import ExecutePreprocessor
from nbformat import NotebookNode
from nbformat.v4 import new_code_cell, new_notebook
from playwright.sync_api import Browser, Page, expect

from widgets.palette import DARK, LIGHT
from widgets.views.static_output import NO_KERNEL_TEXT

LIMIT_MS = 60_000
CELLS = (
    (
        "from raftcore import Cluster\nfrom widgets import Lab, figures\n"
        "c = Cluster(size=3, seed=7)\nlab = Lab(c, playing=False); lab"
    ),
    (
        "c.run_for(2_000); c.client('C1').set('x', '</script><b>'); lab.close(); "
        "print(round(c.now_ms))"
    ),
    "import plotly.io as pio\npio.renderers.default = 'plotly_mimetype+notebook'",
    "figures.timeline(c)",
    "import plotly.express as px\npx.bar(c.recording.leaderships, x='leader', y='term')",
    "figures.log_grid(c)",
)
STATE, VIEW = (
    "application/vnd.jupyter.widget-state+json",
    "application/vnd.jupyter.widget-view+json",
)

CORNER = """async (png) => {
    const image = new Image();
    image.src = `data:image/png;base64,${png}`;
    await image.decode();
    const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
    canvas.drawImage(image, 0, 0);
    return [...canvas.getImageData(3, 3, 1, 1).data].slice(0, 3);
}"""
"""The colour near the corner of a picture."""


def corner_of_picture(page: Page) -> list[int]:
    """The red, green and blue of the background of the first static picture."""
    picture = page.locator(".rl-static").first.screenshot()
    return list(page.evaluate(CORNER, b64encode(picture).decode()))


@pytest.fixture(scope="module")
def executed() -> NotebookNode:
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python 3"}}
    book = new_notebook(cells=[new_code_cell(cell) for cell in CELLS], metadata=kernel)
    ExecutePreprocessor(timeout=120).preprocess(book)
    return book


def exported(book: NotebookNode, path: Path, theme: str = "light") -> str:
    html, _ = HTMLExporter(theme=theme).from_notebook_node(book)
    path.write_text(html, encoding="utf-8")
    return html


def test_each_figure_is_drawn_without_a_network_by_the_renderer_that_the_documents_name(
    executed: NotebookNode, browser: Browser, tmp_path: Path
) -> None:
    exported(executed, tmp_path / "book.html")
    with browser.new_context(offline=True) as context:
        page = context.new_page()
        page.goto((tmp_path / "book.html").as_uri(), wait_until="commit")
        figures = page.locator(".js-plotly-plot")
        expect(figures).to_have_count(3, timeout=LIMIT_MS)
        for number, words in enumerate(("leader · term 1", "term", "no-op")):
            expect(figures.nth(number)).to_contain_text(words, timeout=LIMIT_MS)
        assert corner_of_picture(page) == list(bytes.fromhex(LIGHT.desk[1:]))


def test_a_static_picture_has_the_background_of_the_dark_theme(
    executed: NotebookNode, browser: Browser, tmp_path: Path
) -> None:
    only_the_lab = new_notebook(cells=executed.cells[:1], metadata=executed.metadata)
    exported(only_the_lab, tmp_path / "book.html", "dark")
    with browser.new_context(offline=True) as context:
        page = context.new_page()
        page.goto((tmp_path / "book.html").as_uri(), wait_until="commit")
        assert corner_of_picture(page) == list(bytes.fromhex(DARK.desk[1:]))


def test_the_static_picture_of_a_closed_lab_shows_its_last_moment(executed: NotebookNode) -> None:
    said = next(
        out["data"]["text/plain"]
        for out in executed.cells[0].outputs
        if "image/svg+xml" in out.get("data", {})
    )
    assert re.sub(r"\D", "", said) == executed.cells[1].outputs[0]["text"].strip()


def test_the_saved_state_has_the_model_of_each_displayed_widget(executed: NotebookNode) -> None:
    state = executed.metadata["widgets"][STATE]["state"]
    shown = [
        out["data"][VIEW]["model_id"]
        for cell in executed.cells
        for out in cell.outputs
        if VIEW in out.get("data", {})
    ]
    assert shown
    assert set(shown) <= set(state)
    assert set(re.findall(r"IPY_MODEL_([0-9a-f]+)", str(state))) <= set(state)


def test_a_notebook_without_widget_state_shows_the_static_picture_and_an_explanation(
    executed: NotebookNode, tmp_path: Path
) -> None:
    html = exported(new_notebook(cells=executed.cells[:1]), tmp_path / "book.html")
    assert NO_KERNEL_TEXT in html
    assert "Lab(children=" not in html

"""The lab's colours in JupyterLab's themes, and where the system forces the opposite ones."""

from collections.abc import Iterator
from itertools import product

import pytest
from playwright.sync_api import Page

from browser.lab_page import LIMIT_MS, opened
from browser.notebook_page import DARK, LIGHT, use_theme
from widgets import palette

STALE_STORE = """from raftcore import Cluster
from widgets import Lab, LivePlot
cluster = Cluster(size=5, seed=7)
cluster.client().set("city", "Oslo")
cluster.isolate(cluster.followers[0])
cluster.client().set("city", "Rome")
cluster.run_for(500)
lab = Lab(cluster, playing=False).dock()
LivePlot(cluster, "kv_store")"""
MARKS = (
    ".rl-kv [data-shaded] [data-value]",
    ".js-plotly-plot text:has-text('Rome')",
    ".rl-ring .name",
)
CONTRAST = """async (bytes) => {
    const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
    const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
    canvas.drawImage(image, 0, 0);
    const { data } = canvas.getImageData(0, 0, image.width, image.height);
    const greens = data.filter((_, place) => place % 4 === 1);
    return (Math.max(...greens) - Math.min(...greens)) / 255;
}"""
FILLED_NODES = """(nodes) => nodes.filter((node) => {
    const { backgroundColor, backgroundImage } = getComputedStyle(node);
    const panel = getComputedStyle(node.closest(".rl-view")).backgroundColor;
    const isPlain = backgroundColor === panel || /^rgba.* 0[)]/.test(backgroundColor);
    return backgroundImage !== "none" || !isPlain;
}).length"""
PAINTED = """(view, [name, term]) => {
    const probe = view.appendChild(document.createElement("i"));
    probe.className = `rl-t${term}`;
    const canvas = new OffscreenCanvas(1, 1).getContext("2d");
    for (const variable of ["--rl-panel", name]) {
        probe.style.color = `var(${variable})`;
        canvas.fillStyle = getComputedStyle(probe).color;
        canvas.fillRect(0, 0, 1, 1);
    }
    probe.remove();
    return [...canvas.getImageData(0, 0, 1, 1).data.slice(0, 3)];
}"""


@pytest.fixture
def page(notebook: Page) -> Iterator[Page]:
    yield opened(notebook, STALE_STORE)
    notebook.emulate_media(forced_colors="none", color_scheme="light")


def test_marks_can_be_seen_and_no_view_loses_its_fills(page: Page):
    for mark in MARKS:
        page.locator(mark).first.wait_for(timeout=LIMIT_MS)
    nodes = page.locator(".rl-lab .rl-view :not([type=range])")  # The browser paints sliders.
    usual_count = nodes.evaluate_all(FILLED_NODES)
    for theme, scheme in ((LIGHT, "dark"), (DARK, "light")):
        use_theme(page, theme)
        page.emulate_media(forced_colors="active", color_scheme=scheme)
        for mark in MARKS:
            picture = page.locator(mark).first.screenshot()
            assert page.evaluate(CONTRAST, list(picture)) > 0.3, (scheme, mark)
        assert nodes.evaluate_all(FILLED_NODES) >= usual_count, scheme


def test_pictures_have_the_colours_of_the_lab_in_both_themes(page: Page):
    names = "ink soft quiet line shade panel desk accent bad alarm good"
    variables = [(f"--rl-{name}", 0) for name in names.split()]
    variables += product(["--term-tint", "--term-ink", "--term-mark"], [1, 2, 12])
    view = page.locator(".rl-lab .rl-ring")
    for name, theme in ((DARK, palette.DARK), (LIGHT, palette.LIGHT)):
        use_theme(page, name)
        for variable in variables:
            channels = list(bytes.fromhex(theme.colour(*variable).removeprefix("#")))
            assert view.evaluate(PAINTED, variable) == pytest.approx(channels, abs=2), variable

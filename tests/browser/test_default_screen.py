"""What a new user sees on a laptop: `make lab`, the tour's first cell, and no scrolling."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from browser.jupyter_server import Jupyter
from browser.lab_page import LIMIT_MS, button, open_tab, opened, server, wait_until
from browser.notebook_page import OPEN_SIDE_BAR, SHARED, open_as_make_lab, run_cell

LAPTOP = {"width": 1366, "height": 768}
IMPORTS = "from raftcore import Cluster\nfrom widgets import Lab\n"
RUN = [
    f".rl-lab [aria-label='{name}']" for name in ("the cluster", "commit index", "logs", "kvStore")
]
RING, PLOT, LOGS, _ = RUN
CONTROLS = [
    ".rl-transport",
    ".rl-narration",
    ".rl-status",
    ".rl-command [data-do=submit]",
    ".rl-drawer [role=tab]",
]
FONT_PX = "(node) => parseFloat(getComputedStyle(node).fontSize)"


@pytest.fixture
def laptop(browser: Browser, jupyter: Jupyter) -> Iterator[Page]:
    context = browser.new_context(base_url=jupyter.url, viewport=LAPTOP)
    page = context.new_page()
    open_as_make_lab(page, jupyter)
    yield page
    context.close()
    jupyter.end_kernels(but=SHARED)


def expect_in_sight(page: Page, parts: list[str]) -> None:
    """Each of these parts is wholly visible."""
    for part in parts:
        expect(page.locator(part).first, part).to_be_visible()
        for one in page.locator(part).all():
            expect(one, part).to_be_in_viewport(ratio=0.99)
    assert all(plot.bounding_box()["height"] >= 150 for plot in page.locator(".rl-commit").all())


def test_the_first_cell_of_the_tour_shows_everything_and_plays_the_introduction(laptop: Page):
    expect(laptop.locator("#filebrowser")).to_be_hidden()
    run_cell(laptop, "introduction=True")
    caption = laptop.locator(".rl-caption p[data-current]")
    expect(caption).to_contain_text("Your turn", timeout=4 * LIMIT_MS)
    expect_in_sight(laptop, [*RUN, ".rl-caption"])
    expect(laptop.locator(".rl-kv [data-key=mykey]")).to_have_text(["myvalue"] * 5)
    expect(laptop.get_by_role("img", name="commit index")).to_contain_text("at 3")

    server(laptop, "S2").click()
    expect(caption).to_be_hidden(timeout=LIMIT_MS)
    expect_in_sight(laptop, [*RUN, *CONTROLS])
    button(laptop, "crash").click()
    expect(laptop.get_by_role("img", name="commit index")).to_contain_text(
        "S2 crashed", timeout=LIMIT_MS
    )

    expect(laptop.locator(".rl-panel:visible")).to_have_count(0)
    expect(laptop.locator(":is(.rl-sentence, .rl-state):visible")).to_have_count(1)

    button(laptop, "undo").click()
    expect(laptop.locator(".rl-forks [data-run]")).to_have_count(2, timeout=LIMIT_MS)
    assert laptop.locator(".rl-lab").evaluate("(lab) => lab.scrollHeight <= lab.clientHeight")

    laptop.set_viewport_size({"width": 1280, "height": 720})
    laptop.evaluate(OPEN_SIDE_BAR)
    expect_in_sight(laptop, [RING, LOGS, ".rl-transport"])


@pytest.mark.parametrize(
    "lab, parts",
    [
        ("Lab(Cluster(size=9))", RUN),
        ("Lab(cluster := Cluster(), playing=False); lab.compare(cluster.fork(0))", [RING, LOGS]),
        ("Challenge('Two leaders')", [RING, PLOT, LOGS]),
    ],
    ids=["nine servers", "forks side by side", "a challenge"],
)
def test_the_ring_the_logs_and_the_actions_stay_in_sight(
    notebook: Page, lab: str, parts: list[str]
):
    notebook.set_viewport_size(LAPTOP)
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(
        notebook,
        (
            "from raftcore import Cluster\nfrom widgets import Lab\n"
            f"from widgets.course import Challenge\nlab = {lab}\n"
            "lab.dock()"
        ),
    )
    expect_in_sight(notebook, [*parts, *CONTROLS])


def test_tall_panels_show_every_server_and_leave_play_and_the_ring_in_sight(notebook: Page):
    notebook.set_viewport_size(LAPTOP)
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, f"{IMPORTS}Lab(Cluster(), playing=False).dock()")
    for title, part in (("Links", "[data-matrix]"), ("Space-time", ".rl-space-time .lanes text")):
        open_tab(notebook, title)
        expect_in_sight(notebook, [RING, ".rl-transport", part])
        button(notebook, "submit").click(trial=True)  # the panel does not cover it


def test_below_a_cell_the_lab_grows_for_a_tall_panel_and_with_the_window(notebook: Page):
    opened(notebook, f"{IMPORTS}Lab(Cluster(size=9), playing=False)")
    open_tab(notebook, "Space-time")
    lab, panel = (notebook.locator(part).bounding_box() for part in (".rl-lab", ".rl-space-time"))
    assert panel["y"] + panel["height"] <= lab["y"] + lab["height"]

    notebook.set_viewport_size({"width": 1920, "height": 1080})
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    wait_until(notebook, lambda: notebook.locator(".rl-state").evaluate(FONT_PX) >= 18)


def test_a_toast_covers_neither_a_sentence_nor_a_button(notebook: Page):
    notebook.set_viewport_size(LAPTOP)
    opened(notebook, f"{IMPORTS}Lab(Cluster(), playing=False).dock()")
    button(notebook, "undo").click()
    expect(notebook.locator(".rl-notice")).to_be_visible(timeout=LIMIT_MS)
    toast, plot = (notebook.locator(part).bounding_box() for part in (".rl-notice", ".rl-commit"))
    assert plot["x"] <= toast["x"] <= toast["x"] + toast["width"] <= plot["x"] + plot["width"]
    assert plot["y"] <= toast["y"] <= toast["y"] + toast["height"] <= plot["y"] + plot["height"]

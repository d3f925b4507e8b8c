"""Every public widget works in the containers of ipywidgets, and honours its layout."""

from contextlib import suppress
from itertools import pairwise

import nbformat
from playwright.sync_api import Page, expect

import widgets.course
from browser.lab_page import LIMIT_MS, leader, wait_until
from browser.notebook_page import EXECUTE, put
from raftcore._support.lab_files import LABS

SPECIAL = {
    "Challenge": 'Challenge("Three split votes")',
    "Lab": "Lab(led(), playing=False)",
    "ModelExplorer": "ModelExplorer(ModelPath(Bounds(terms=1)))",
    "Story": 'Story("A leader", led(), [Step(500, "One server leads.")]).lab()',
    "predict": 'predict("Who can win the election?", seed=3)',
}
PUBLIC = sorted({*widgets.__all__, *widgets.course.__all__} - {"Step"})  # a step is not a widget
NAMES = [name for name in PUBLIC if name[0].isupper() or name in SPECIAL]
ONE_OF_EACH_KIND = ["Lab", "LivePlot", "LogGrid", "Ring"]
SETUP = f"""from ipywidgets import *
from raftcore import Cluster
from raftcore.modelcheck import Bounds, ModelPath
from widgets import *
from widgets.course import *

def led():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(500)
    return cluster

parts = [{", ".join(SPECIAL.get(name, f"{name}(led())") for name in NAMES)}]
for part in parts:
    part.add_class("part")
    if isinstance(part, Lab):
        part.pause()

def arrange(place):
    stage.children = [place(parts[{NAMES}.index(name)]) for name in names]

stage = VBox(layout=dict(width="760px"))
stage"""
MEASURE = """(parts) => parts.map((part) => {
    const box = part.getBoundingClientRect();
    const views = [...part.querySelectorAll(".rl-view")].map((it) => it.getBoundingClientRect());
    const drawn = Math.max(0, ...views.map(({ right }) => right - box.left));
    return { width: box.width, height: box.height, top: box.top, bottom: box.bottom, drawn };
})"""
GRID = """def in_grid(part):
    grid = GridspecLayout(1, 3)
    grid[0, 0], grid[0, 1:] = Button(), part
    return grid
arrange(in_grid)"""
SIZED = """for part in parts:
    part.layout.width, part.layout.height = "520px", "400px"
arrange(lambda part: HBox([part, Ring(led())]))"""
# Each has the width in pixels that it leaves, and the widgets to try. To draw all of them is slow.
ARRANGEMENTS = {
    "arrange(lambda part: part)": (760, ONE_OF_EACH_KIND),
    "arrange(lambda part: HBox([Button(), part]))": (608, ONE_OF_EACH_KIND),
    "arrange(lambda part: Tab([Button(), part]))\n"
    "for tab in stage.children:\n    tab.selected_index = 1": (728, ONE_OF_EACH_KIND),
    GRID: (506, ONE_OF_EACH_KIND),
    "arrange(lambda part: HBox([VBox([Button()]), VBox([part])]))": (608, NAMES),
    SIZED: (520, NAMES),
}


def test_all_public_widgets_take_the_room_that_a_container_or_their_layout_gives(notebook: Page):
    put(notebook, SETUP)
    parts = notebook.locator(".part")
    for code, (width, names) in ARRANGEMENTS.items():
        assert notebook.evaluate(EXECUTE, [f"names = {names}\n{code}", LIMIT_MS]) == "ok"

        def misfits(width: int = width, names: list[str] = names) -> dict[str, object]:
            found = dict(zip(names, parts.evaluate_all(MEASURE), strict=False))
            return {
                name: box
                for name in names
                if not (box := found.get(name))
                or abs(box["width"] - width) > 8
                or not width - 30 < box["drawn"] < width + 8
                or box["height"] < 20
            }

        with suppress(AssertionError):  # the next line says more
            wait_until(notebook, lambda: not misfits())
        assert misfits() == {}, code
        boxes = parts.evaluate_all(MEASURE)
        assert all(one["bottom"] <= other["top"] + 1 for one, other in pairwise(boxes)), code
    assert {box["height"] for box in boxes} == {400}


def test_interact_shows_the_lab_of_its_latest_call(notebook: Page):
    put(
        notebook,
        "from ipywidgets import interact\nfrom raftcore import Cluster\nfrom widgets import Lab\n"
        "@interact(size=[3, 5])\ndef show(size):\n    return Lab(Cluster(size=size))",
    )
    servers = notebook.locator(".rl-ring [data-server]")
    expect(servers).to_have_count(3, timeout=LIMIT_MS)
    notebook.locator(".widget-dropdown select").select_option("5")
    expect(servers).to_have_count(5, timeout=LIMIT_MS)
    assert notebook.locator(".rl-lab").bounding_box()["width"] > 600


def test_the_dashboard_of_lab_15_controls_its_cluster(notebook: Page):
    cells = nbformat.read(LABS / "15_your_own_dashboard.ipynb", 4).cells
    dashboard = next(cell.source for cell in cells if cell.cell_type == "code")
    put(notebook, dashboard)
    first = leader(notebook)
    notebook.locator(".widget-dropdown").evaluate("(top) => top.scrollIntoView()")
    notebook.locator(".widget-button", has_text="Crash").click()
    leader(notebook, other_than=first)
    notebook.locator(".widget-button", has_text="Submit").click()
    logs = notebook.locator(".rl-live-plot").nth(1)
    expect(logs).to_contain_text("visits=1", timeout=3 * LIMIT_MS)
    hidden_px = notebook.locator(".widget-vbox").last.evaluate(
        "box => box.scrollHeight - box.clientHeight"
    )
    assert hidden_px == 0, "logs and kvStore are shown whole"
    dashboard_px = notebook.locator(".widget-vbox").first.bounding_box()["height"]
    assert dashboard_px <= notebook.locator(".jp-Notebook").bounding_box()["height"]

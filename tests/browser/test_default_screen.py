"""What a new user sees on a laptop: the tour's first cell, and no scrolling."""

import pytest
from helpers.notebooks import code_cells
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, opened, server, wait_until
from browser.notebook_page import OPEN_SIDE_BAR, READ_FAST

RUN = [
    f".rl-lab [aria-label='{name}']" for name in ("the cluster", "commit index", "logs", "kvStore")
]
CONTROLS = [
    ".rl-playback",
    ".rl-narration",
    ".rl-row-text:visible",
    ".rl-command [data-do=submit]",
    ".rl-drawer .rl-tab:visible",
]
TOGGLE_PRESENTATION_MODE = "jupyterapp.commands.execute('application:toggle-presentation-mode')"


def expect_in_sight(page: Page, parts: list[str]) -> None:
    """Each of these parts is wholly visible."""
    for part in parts:
        expect(page.locator(part).first, part).to_be_visible(timeout=LIMIT_MS)
        for one in page.locator(part).all():
            expect(one, part).to_be_in_viewport(ratio=0.99, timeout=LIMIT_MS)


def expect_no_scrolling(page: Page) -> None:
    """Nothing lies behind the toolbar or the actions, which stay in place while a lab scrolls."""
    lab = page.locator(".rl-lab")
    wait_until(page, lambda: lab.evaluate("(lab) => lab.scrollHeight <= lab.clientHeight"))


def test_the_first_cell_of_the_tour_shows_everything_and_plays_the_introduction(notebook: Page):
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, READ_FAST, code_cells("00_tour.ipynb")[0])
    caption = notebook.locator(".rl-caption p[data-current]")
    button(notebook, "maximise").click()  # does not end the introduction
    notebook.keyboard.press("Escape")
    expect(caption).to_contain_text("Your turn", timeout=4 * LIMIT_MS)
    expect_in_sight(notebook, [*RUN, ".rl-caption"])
    expect_no_scrolling(notebook)
    expect(notebook.locator(".rl-kv [data-key=mykey] [data-value]")).to_have_text(["myvalue"])
    expect(notebook.locator(".rl-kv [data-store]")).to_have_count(5, timeout=LIMIT_MS)
    expect(notebook.get_by_role("img", name="commit index")).to_have_accessible_description(
        "S1: 3, S2: 3, S3: 3, S4: 3, S5: 3"
    )

    server(notebook, "S2").click()
    expect(caption).to_be_hidden(timeout=LIMIT_MS)
    expect_in_sight(notebook, [*RUN, *CONTROLS])
    button(notebook, "crash").click()
    expect(notebook.locator(".rl-lane:has([data-period=down])")).to_contain_text(
        "S2", timeout=LIMIT_MS
    )

    expect(notebook.locator(".rl-panel:visible")).to_have_count(0)
    expect(notebook.locator(":is(.rl-sentence, .rl-state):visible")).to_have_count(1)

    button(notebook, "undo").click()
    expect(notebook.locator(".rl-forks [data-run]")).to_have_count(2, timeout=LIMIT_MS)
    expect_no_scrolling(notebook)

    notebook.evaluate(OPEN_SIDE_BAR)
    expect_in_sight(notebook, [".rl-ring", ".rl-playback"])


def test_a_toast_covers_neither_a_sentence_nor_a_button(notebook: Page):
    opened(
        notebook,
        "from raftcore import Cluster\nfrom widgets import Lab",
        "Lab(Cluster(), playing=False).dock()",
    )
    button(notebook, "undo").click()
    expect(notebook.locator(".rl-notice")).to_be_visible(timeout=LIMIT_MS)
    toast, keys = (notebook.locator(part).bounding_box() for part in (".rl-notice", ".rl-kv"))
    assert keys["x"] <= toast["x"] <= toast["x"] + toast["width"] <= keys["x"] + keys["width"]
    assert (
        keys["y"] + 24 <= toast["y"] <= toast["y"] + toast["height"] <= keys["y"] + keys["height"]
    )


@pytest.mark.parametrize("cell", ["lab.dock()", "lab.layout.width = '600px'; lab"])
def test_maximise_fills_the_window_until_escape(notebook: Page, cell: str):
    imports = "from raftcore import Cluster\nfrom widgets import Lab"
    opened(notebook, f"{imports}\nlab = Lab(Cluster(), playing=False)\n{cell}")
    lab = notebook.locator(".rl-lab")
    window = {"x": 0, "y": 0, **notebook.viewport_size}
    heading = notebook.locator(".rl-log thead .rl-name")
    type_size = "node => parseFloat(getComputedStyle(node).fontSize)"
    small = heading.evaluate(type_size)
    button(notebook, "maximise").click()
    assert small <= heading.evaluate(type_size) < 1.1 * small  # This window is hardly higher.
    notebook.evaluate(TOGGLE_PRESENTATION_MODE)
    large = heading.evaluate(type_size)
    notebook.evaluate(TOGGLE_PRESENTATION_MODE)
    assert large >= 1.35 * small
    expect_in_sight(notebook, [*RUN, *CONTROLS])

    button(notebook, "more-controls").click()
    notebook.keyboard.press("Escape")  # closes only the menu
    assert lab.bounding_box() == window
    notebook.keyboard.press("Escape")
    assert lab.bounding_box()["width"] < window["width"]


def test_the_explanation_of_a_mistake_does_not_cover_the_command(notebook: Page):
    notebook.set_viewport_size({"width": 1100, "height": 657})  # too narrow for it in two lines
    imports = "from raftcore import Cluster\nfrom widgets import Lab"
    opened(notebook, imports, "Lab(Cluster(), playing=False).dock()")
    field = notebook.locator(".rl-command").get_by_label("command", exact=True)
    notebook.set_viewport_size({"width": 1100, "height": 657})  # too narrow for the whole text
    field.fill("SET greeting hello world")
    field.press("Enter")
    explanation = notebook.locator(".rl-command .rl-detail")
    expect(explanation).to_be_in_viewport(ratio=0.99, timeout=LIMIT_MS)
    box = explanation.bounding_box()
    assert box["y"] + box["height"] <= field.bounding_box()["y"]

"""What a new user sees on a laptop: the tour's first cell, and no scrolling."""

from functools import partial

import pytest
from helpers.notebooks import code_cells
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, server, wait_until
from browser.notebook_page import OPEN_SIDE_BAR, READ_FAST

SMALLEST = {"width": 1280, "height": 585}
"""The page on a screen of 1920 x 1080 that is scaled to 150 %."""
IMPORTS = (
    "from raftcore import RECIPES, Cluster, by_hand\nfrom widgets import Lab\n"
    "from widgets.course import Challenge\n"
)
WRITTEN = "cluster = Cluster(size={})\ncluster.client().set('city', 'Paris')\ncluster.run_for(99)\n"
RUN = [
    f".rl-lab [aria-label='{name}']" for name in ("the cluster", "commit index", "logs", "kvStore")
]
RING, PLOT, LOGS, STORES = RUN
CONTROLS = [
    ".rl-playback",
    ".rl-narration",
    ".rl-status",
    ".rl-command [data-do=submit]",
    ".rl-drawer [role=tab]",
]
IS_WHOLE = """(node) =>
    node.scrollWidth <= node.clientWidth && node.scrollHeight <= node.clientHeight + 2"""
FONT_PX = "(node) => parseFloat(getComputedStyle(node).fontSize)"


def expect_in_sight(page: Page, parts: list[str]) -> None:
    """Each of these parts is wholly visible."""
    for part in parts:
        expect(page.locator(part).first, part).to_be_visible(timeout=LIMIT_MS)
        for one in page.locator(part).all():
            expect(one, part).to_be_in_viewport(ratio=0.99, timeout=LIMIT_MS)


def expect_no_scrolling(page: Page) -> None:
    """Nothing lies behind the toolbar or the drawer, which stay in place while a lab scrolls."""
    lab = page.locator(".rl-lab")
    wait_until(page, lambda: lab.evaluate("(lab) => lab.scrollHeight <= lab.clientHeight"))


def expect_whole(page: Page, part: str) -> None:
    """This text is in sight, and its own box cuts off nothing."""
    expect_in_sight(page, [part])
    for one in page.locator(part).all():
        wait_until(page, partial(one.evaluate, IS_WHOLE))


def dock(notebook: Page, code: str) -> None:
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, f"{IMPORTS}{code}\nlab.dock()")


def test_the_first_cell_of_the_tour_shows_everything_and_plays_the_introduction(notebook: Page):
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, READ_FAST, code_cells("00_tour.ipynb")[0])
    caption = notebook.locator(".rl-caption p[data-current]")
    expect(caption).to_contain_text("Your turn", timeout=4 * LIMIT_MS)
    expect_in_sight(notebook, [*RUN, ".rl-caption"])
    expect_no_scrolling(notebook)
    expect(notebook.locator(".rl-kv [data-key=mykey]")).to_have_text(["myvalue"] * 5)
    expect(notebook.get_by_role("img", name="commit index")).to_contain_text("at 3")

    server(notebook, "S2").click()
    expect(caption).to_be_hidden(timeout=LIMIT_MS)
    expect_in_sight(notebook, [*RUN, *CONTROLS])
    button(notebook, "crash").click()
    expect(notebook.get_by_role("img", name="commit index")).to_contain_text(
        "S2 crashed", timeout=LIMIT_MS
    )

    expect(notebook.locator(".rl-panel:visible")).to_have_count(0)
    expect(notebook.locator(":is(.rl-sentence, .rl-state):visible")).to_have_count(1)

    button(notebook, "undo").click()
    expect(notebook.locator(".rl-forks [data-run]")).to_have_count(2, timeout=LIMIT_MS)
    expect_no_scrolling(notebook)

    notebook.set_viewport_size(SMALLEST)
    expect_in_sight(notebook, [*RUN, *CONTROLS])
    expect_no_scrolling(notebook)

    notebook.evaluate(OPEN_SIDE_BAR)
    expect_in_sight(notebook, [RING, ".rl-playback"])


@pytest.mark.parametrize(
    "code",
    [WRITTEN.format(9) + "lab = Lab(cluster)", "lab = Challenge('All servers replaced')"],
    ids=["nine servers", "a challenge with six"],
)
def test_everything_stays_in_sight(notebook: Page, code: str):
    dock(notebook, code)
    expect_in_sight(notebook, [*RUN, *CONTROLS])
    expect_no_scrolling(notebook)


def test_two_runs_side_by_side_show_their_rings_and_logs(notebook: Page):
    dock(notebook, WRITTEN.format(5) + "lab = Lab(cluster)\nlab.compare(cluster.fork())")
    expect(notebook.locator(RING)).to_have_count(2, timeout=LIMIT_MS)
    expect_in_sight(notebook, [RING, ".rl-log [data-log]", *CONTROLS])


def test_the_ring_has_the_room_of_the_tables_until_the_first_entry(notebook: Page):
    dock(notebook, "lab = Lab(Cluster(), playing=False)")
    notebook.locator(STORES).wait_for(state="attached", timeout=LIMIT_MS)
    expect(notebook.locator(STORES)).to_be_hidden(timeout=LIMIT_MS)
    pane = notebook.locator(".rl-lab")
    ring = notebook.locator(RING)
    wait_until(notebook, lambda: ring.bounding_box()["height"] > pane.bounding_box()["height"] / 2)

    button(notebook, "play").click()
    expect(notebook.locator(STORES)).to_be_visible(timeout=LIMIT_MS)
    expect_no_scrolling(notebook)

    notebook.locator(".rl-playback [aria-label=moment]").press("Home")
    expect(notebook.locator(".rl-log .rl-foot")).to_contain_text("empty", timeout=LIMIT_MS)
    expect_in_sight(notebook, RUN)


def test_a_docked_story_fits_its_pane(notebook: Page):
    dock(notebook, "from widgets.example_stories import figure_8\nlab = figure_8().lab(4)")
    expect_in_sight(notebook, [".rl-caption", RING, LOGS])
    expect_no_scrolling(notebook)


def test_a_tall_window_gives_logs_and_stores_the_whole_width(notebook: Page):
    dock(notebook, WRITTEN.format(5) + "lab = Lab(cluster, playing=False)")
    logs = notebook.locator(LOGS)
    stores = notebook.locator(STORES)
    wait_until(notebook, lambda: stores.bounding_box()["y"] == logs.bounding_box()["y"])

    notebook.set_viewport_size({"width": 1366, "height": 900})
    wait_until(notebook, lambda: stores.bounding_box()["x"] == logs.bounding_box()["x"])
    expect_no_scrolling(notebook)


def test_an_open_panel_hides_no_part_of_a_row_and_leaves_the_ring_in_sight(notebook: Page):
    dock(notebook, WRITTEN.format(5) + "lab = Lab(cluster, playing=False)")
    for title in ("Events", "Checks", "Links", "Messages", "Timeline", "Sessions", "Space-time"):
        open_tab(notebook, title)
        expect_no_scrolling(notebook)
        expect_in_sight(notebook, [RING, ".rl-playback", ".rl-panel:visible"])
        expect_in_sight(notebook, [LOGS if title == "Messages" else ".rl-command"])
    expect_in_sight(notebook, [".rl-space-time .lanes text"])


def test_the_messages_and_logs_of_figure_7_can_be_read_together(notebook: Page):
    logs = {f"S{number}": "1 1 1 4 4 5 5 6 6 6" for number in range(1, 8)}
    logs["S5"] += " 7 7"
    dock(
        notebook,
        f"cluster = by_hand({logs}, senders=['S1'])\n"
        "cluster.time_out('S1')\ncluster.run_for(1)\n"
        "for message in sorted(cluster.view.messages):\n    cluster.release_message(message)\n"
        "cluster.run_for(50)\nlab = Lab(cluster, playing=False, show_match_index=True)",
    )
    open_tab(notebook, "Messages")
    first = ".rl-messages li:first-child .rl-message > span"
    expect(notebook.locator(first)).to_contain_text("after entry 10 of term 6", timeout=LIMIT_MS)
    expect_whole(notebook, first)
    expect_in_sight(notebook, [RING, LOGS])
    expect(notebook.locator(".rl-log [data-log=S5] [data-index]")).to_have_count(12)


def test_the_warning_below_the_logs_is_whole(notebook: Page):
    dock(
        notebook,
        WRITTEN.format(5) + "old = cluster.leader\n"
        "cluster.partition({old, 'C1'}, {*cluster.server_ids, 'C2'} - {old})\n"
        "cluster.submit('SET city Berlin', client='C1', through=old)\n"
        "cluster.client('C2').set('color', 'green')\nlab = Lab(cluster, playing=False)",
    )
    expect_whole(notebook, ".rl-log .rl-fate")


def test_the_reads_that_a_lab_names_are_in_sight(notebook: Page):
    dock(
        notebook,
        "cluster = RECIPES['Stale lease read'].cluster()\ncluster.run_for(60)\n"
        "lab = Lab(cluster, playing=False)",
    )
    open_tab(notebook, "Sessions")
    expect(notebook.locator(".rl-sessions li")).to_contain_text("C1", timeout=LIMIT_MS)
    expect_whole(notebook, ".rl-sessions li")


def test_all_dials_are_in_sight_below_a_challenge(notebook: Page):
    dock(notebook, "lab = Challenge('Fast failover')")
    open_tab(notebook, "Links")
    expect_in_sight(notebook, [RING, "[data-matrix]", "[data-dial]", ".rl-dials p"])
    expect_no_scrolling(notebook)


def test_below_a_cell_the_lab_grows_for_a_tall_panel_and_with_the_window(notebook: Page):
    opened(notebook, f"{IMPORTS}Lab(Cluster(size=9), playing=False)")
    open_tab(notebook, "Space-time")
    lab, panel = (notebook.locator(part).bounding_box() for part in (".rl-lab", ".rl-space-time"))
    assert panel["y"] + panel["height"] <= lab["y"] + lab["height"]

    notebook.set_viewport_size({"width": 1920, "height": 1080})
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    wait_until(notebook, lambda: notebook.locator(".rl-state").evaluate(FONT_PX) >= 18)


def test_a_toast_covers_neither_a_sentence_nor_a_button(notebook: Page):
    opened(notebook, f"{IMPORTS}Lab(Cluster(), playing=False).dock()")
    button(notebook, "undo").click()
    expect(notebook.locator(".rl-notice")).to_be_visible(timeout=LIMIT_MS)
    toast, plot = (notebook.locator(part).bounding_box() for part in (".rl-notice", ".rl-commit"))
    assert plot["x"] <= toast["x"] <= toast["x"] + toast["width"] <= plot["x"] + plot["width"]
    assert plot["y"] <= toast["y"] <= toast["y"] + toast["height"] <= plot["y"] + plot["height"]


def test_the_ring_shows_who_can_win_and_the_logs_why(notebook: Page):
    dock(notebook, "lab = Lab(by_hand({'S1': '1 2', 'S2': '1', 'S3': '1 3'}), playing=False)")
    marks = notebook.locator(".rl-ring .chance")
    expect(marks).to_have_text(["can win", "can't win", "can win"], timeout=LIMIT_MS)
    expect_whole(notebook, ".rl-log .rl-fate-open:not([role])")

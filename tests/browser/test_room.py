"""How a lab uses its room: in a large pane, in a small one, and after its lines were dragged."""

from itertools import product

import pytest
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, wait_until
from browser.notebook_page import put

LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size={size}, seed=2)
for number in range(30):
    cluster.client().set(f"user:{{number}}:plan", "free")
cluster.run_for(200)
lab = Lab(cluster, playing=False).dock()"""
COUNT_IN_SIGHT = """(nodes) => nodes.filter((node) => {
    const { x, width, top, bottom } = node.getBoundingClientRect();
    return [top + 4, bottom - 4].every(
        (y) => node.contains(document.elementFromPoint(x + width / 2, y)));
}).length"""
CUT_OFF_WIDTHS = """(field) => {
    const lab = field.closest(".rl-lab");
    const widths = Array.from({ length: 60 }, (_, step) => 300 + 10 * step);
    return widths.filter((width) => {
        lab.style.width = `${width}px`;
        return field.scrollWidth > field.clientWidth;
    });
}"""
COMMANDS = "[data-line]:not([data-partial])"
KEYS = ".rl-kv [role=listitem]"
PLACES = ("ring", "plot", "logs", "stores")


def dock(page: Page, size: int = 5) -> None:
    page.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(page, LAB.format(size=size))


def expect_at_least(page: Page, count: int, selector: str) -> None:
    nodes = page.locator(f".rl-lab {selector}")
    wait_until(page, lambda: nodes.evaluate_all(COUNT_IN_SIGHT) >= count)


def splitter(page: Page, orientation: str) -> Locator:
    return page.locator(f".rl-lab [role=separator][aria-orientation={orientation}]")


def drag(line: Locator, right: int = 0, down: int = 0) -> None:
    line.hover(position={"x": 3, "y": 3})
    box = line.bounding_box()
    line.page.mouse.down()
    line.page.mouse.move(box["x"] + 3 + right, box["y"] + 3 + down, steps=2)
    line.page.mouse.up()


def visible_places(page: Page) -> list[str]:
    return [name for name in PLACES if page.locator(f".rl-lab-{name}").first.is_visible()]


@pytest.mark.parametrize("size, commands", [(5, 7), (9, 9)])
def test_a_large_pane_shows_many_commands_and_10_keys(notebook: Page, size: int, commands: int):
    notebook.set_viewport_size({"width": 1920, "height": 950})
    dock(notebook, size)
    expect_at_least(notebook, commands, COMMANDS)
    expect_at_least(notebook, 10, KEYS)


def test_the_ring_of_five_servers_gets_most_of_a_large_pane(notebook: Page):
    notebook.set_viewport_size({"width": 1920, "height": 950})
    dock(notebook)
    ring = notebook.locator(".rl-lab-ring")
    logs = notebook.locator(".rl-lab-logs")
    wait_until(notebook, lambda: ring.bounding_box()["height"] > logs.bounding_box()["height"])


def test_the_actions_can_be_used_in_a_low_or_narrow_lab(notebook: Page):
    dock(notebook)
    for zoom in (1.5, 1.25, 1.1):
        notebook.set_viewport_size({"width": int(1366 / zoom), "height": int(657 / zoom)})
        for label in ("Crash", "Partition", "Submit"):
            expect_at_least(notebook, 1, f".rl-command button:has-text('{label}')")
    field = notebook.locator("[data-field=text]")
    field.fill("SET color green")
    assert field.evaluate(CUT_OFF_WIDTHS) == []


def test_the_lines_of_the_grid_can_be_moved(notebook: Page):
    dock(notebook)
    horizontal = splitter(notebook, "horizontal")
    vertical = splitter(notebook, "vertical")
    ring = notebook.locator(".rl-lab-ring")
    horizontal.hover()
    default = ring.bounding_box()
    drag(horizontal, down=-40)
    drag(vertical, right=-90)
    assert ring.bounding_box()["height"] == pytest.approx(default["height"] - 40, abs=2)
    assert ring.bounding_box()["width"] == pytest.approx(default["width"] - 90, abs=2)

    for line, key in product((horizontal, vertical), ("Home", "End")):
        line.press(key)
        assert visible_places(notebook) == list(PLACES)
        for place in notebook.locator(".rl-place:visible").all():
            assert min(place.bounding_box()["width"], place.bounding_box()["height"]) >= 133
        for title in ("Links", "Timeline"):
            open_tab(notebook, title)
            panel = notebook.locator(".rl-panel[data-open]").bounding_box()
            assert min(panel["width"], panel["height"]) >= 133
        notebook.locator("[data-tab=Timeline]").click()
    horizontal.dblclick()
    vertical.press("Enter")
    assert ring.bounding_box() == default

    drag(horizontal, down=-150)
    put(notebook, LAB.format(size=3))
    expect(notebook.locator(".rl-lab [data-log]")).to_have_count(3, timeout=LIMIT_MS)
    wait_until(notebook, lambda: ring.bounding_box()["height"] < 140)  # The pane keeps the share.
    notebook.locator("[data-do=enlarge-log]").click()
    expect_at_least(notebook, 10, COMMANDS)
    button(notebook, "more-controls").press("1")  # The hidden ring must not fail on its keys.
    notebook.locator("[data-do=enlarge-log]").click()

    vertical.press("End")
    button(notebook, "more-controls").click()
    button(notebook, "fork").click()
    logs = notebook.locator(".rl-lab-logs:visible")
    expect(logs).to_have_count(2, timeout=LIMIT_MS)
    left, right = (place.bounding_box()["width"] for place in logs.all())
    assert left == pytest.approx(right, abs=1)


def test_one_click_enlarges_each_view_and_one_restores_the_dragged_sizes(notebook: Page):
    dock(notebook)
    drag(splitter(notebook, "vertical"), right=-60)
    grid = notebook.locator(".rl-lab-runs").bounding_box()
    for name in PLACES:
        place = notebook.locator(f".rl-lab-{name}")
        dragged = place.bounding_box()
        enlarge = place.get_by_role("button", name="Enlarge")
        corner = enlarge.bounding_box()
        assert corner["y"] == pytest.approx(dragged["y"], abs=2)
        assert corner["x"] + corner["width"] == pytest.approx(
            dragged["x"] + dragged["width"], abs=2
        )
        enlarge.click()
        assert visible_places(notebook) == [name]
        assert place.bounding_box() == pytest.approx(grid, abs=7)  # but for its margin
        place.get_by_role("button", name="Show the other views").press("Enter")
        assert visible_places(notebook) == list(PLACES)
        assert place.bounding_box() == dragged

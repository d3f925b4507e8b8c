"""The views that a user chooses share the grid: by `views=`, the menu Views, or enlarging one."""

from itertools import combinations

from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, clock_ms, open_tab, wait_until
from browser.notebook_page import put

NAMES = ("ring", "plot", "logs", "stores")
CHOICES = [choice for count in (4, 3, 2, 1) for choice in combinations(NAMES, count)]
LAB = """import time
from raftcore import Cluster
from widgets import Lab
def stamp(store):
    store["at"] = time.perf_counter()
cluster = Cluster(seed=2, commands=[stamp])
cluster.client().set("x", "1")
cluster.submit({command!r})
cluster.run_for({run_ms})
lab = Lab(cluster, playing=False, views={views!r}).dock()"""
CHOOSE = """(lab, names) => {
    const boxes = [...lab.querySelectorAll("input[data-view]")];
    for (const isWanted of [true, false])
        for (const box of boxes)
            if (names.includes(box.dataset.view) === isWanted && box.checked !== isWanted)
                box.click();
}"""
DEFECTS = """(grid) => {
    const parts = [...grid.querySelectorAll(".rl-place, .rl-panel, .rl-view.rl-why")];
    const boxes = parts.filter((it) => it.checkVisibility()).map((part) => {
        const { left, top, right, bottom, width, height } = part.getBoundingClientRect();
        const gap = parseFloat(getComputedStyle(part).marginLeft);
        const isSmall = !part.matches(".rl-lab-title") && Math.min(width, height) < 140;
        return { isSmall, holds: (x, y) =>
            left - gap <= x && x < right + gap && top - gap <= y && y < bottom + gap };
    });
    const defects = new Set(boxes.some((box) => box.isSmall) ? ["small"] : []);
    const { left, top, right, bottom } = grid.getBoundingClientRect();
    for (let x = left + 5.3; x < right; x += 17)
        for (let y = top + 5.3; y < bottom; y += 17) {
            const count = boxes.filter((box) => box.holds(x, y)).length;
            if (count !== 1) defects.add(count ? "overlap" : "hole");
        }
    return [...defects];
}"""
SHOWN = """(grid, names) => names.filter(
    (name) => grid.querySelector(`.rl-lab-${name}`).checkVisibility())"""
UNIT = "(node) => parseFloat(getComputedStyle(node).getPropertyValue('--rl-px'))"


def dock(page: Page, views: object = None, command: str = "SET y 7", run_ms: int = 1) -> Locator:
    """Dock a lab in which a client waits, unless it has run for long enough."""
    page.evaluate("window.jupyterapp.shell.collapseLeft()")
    put(page, LAB.format(views=views, command=command, run_ms=run_ms))
    page.locator(".rl-lab-runs[data-lines]").wait_for(timeout=LIMIT_MS)
    page.locator("input[data-view]:checked").first.wait_for(state="attached", timeout=LIMIT_MS)
    return page.locator(".rl-lab")


def shown(page: Page) -> tuple[str, ...]:
    return tuple(page.locator(".rl-lab-runs").evaluate(SHOWN, NAMES))


def check_all_choices(lab: Locator, situation: str) -> None:
    for choice in CHOICES:
        lab.evaluate(CHOOSE, choice)
        assert lab.locator(".rl-lab-runs").evaluate(DEFECTS) == [], (choice, situation)
        views = shown(lab.page)
        assert views, (choice, situation)
        assert set(views) <= set(choice), (choice, situation)
        if situation == "alone":
            assert views == choice


def test_no_choice_of_views_leaves_a_hole_or_an_overlap(notebook: Page):
    lab = dock(notebook)
    for runs in ("alone", "compared"):
        if runs == "compared":
            button(notebook, "more-controls").click()
            button(notebook, "fork").click()
            expect(lab.locator(".rl-run-title:visible")).to_have_count(2, timeout=LIMIT_MS)
        check_all_choices(lab, runs)
        for title in ("Links", "Timeline"):
            open_tab(notebook, title)
            check_all_choices(lab, f"{runs}, {title}")
            button(notebook, "why-operation").click()
            check_all_choices(lab, f"{runs}, {title} and Why?")
            notebook.keyboard.press("Escape")
        lab.locator("[data-tab=Timeline]").dispatch_event("click")
        button(notebook, "why-operation").click()
        check_all_choices(lab, f"{runs}, Why?")
        notebook.keyboard.press("Escape")


def test_a_lab_without_the_ring_plays_and_its_menu_works_by_keyboard(notebook: Page):
    lab = dock(notebook, ["logs"])
    assert shown(notebook) == ("logs",)
    start_ms = clock_ms(notebook)
    button(notebook, "play").click()
    wait_until(notebook, lambda: clock_ms(notebook) > start_ms + 20)
    button(notebook, "pause").click()

    button(notebook, "views").press("Enter")
    expect(lab.get_by_role("checkbox", name="Cluster")).to_be_focused()
    for key in ("ArrowDown", "ArrowDown", "Space"):
        notebook.keyboard.press(key)
    assert shown(notebook) == ("logs",), "the last view stays"
    expect(lab.get_by_role("checkbox", name="Logs")).to_be_checked()
    for key in ("ArrowDown", "Space", "Escape"):
        notebook.keyboard.press(key)
    assert shown(notebook) == ("logs", "stores")
    expect(button(notebook, "views")).to_be_focused()


def test_the_ring_alone_keeps_the_actions_and_the_menu_names_the_cards(notebook: Page):
    lab = dock(notebook, {"ring"})
    for name in ("Crash", "Partition", "Submit"):
        expect(lab.get_by_role("button", name=name, exact=True)).to_be_in_viewport()
    expect(button(notebook, "why-operation")).to_be_in_viewport()
    lab.get_by_role("button", name="Show the other views").click()
    for name in NAMES:
        title = lab.locator(f"label:has([data-view={name}])").text_content()
        expect(lab.locator(f".rl-lab-{name}").get_by_text(title, exact=True).first).to_be_visible()


def test_an_enlarged_view_stays_beside_an_answer(notebook: Page):
    lab = dock(notebook, ["ring", "logs", "stores"])
    lab.get_by_role("button", name="Enlarge kvStore").click()
    button(notebook, "why-operation").click()
    expect(lab.locator(".rl-view.rl-why")).to_be_visible()
    assert shown(notebook) == ("stores",)
    notebook.keyboard.press("Escape")
    lab.get_by_role("button", name="Show the other views").click()
    assert shown(notebook) == ("ring", "logs", "stores")
    expect(lab.get_by_role("button", name="Enlarge")).to_have_count(3)


def test_checks_leaves_the_stores_in_sight_if_they_have_diverged(notebook: Page):
    dock(notebook, command="STAMP", run_ms=500)
    open_tab(notebook, "Checks")
    wait_until(notebook, lambda: shown(notebook) == ("logs", "stores"))
    open_tab(notebook, "Links")
    assert shown(notebook) == ("ring", "logs")


def test_the_type_grows_with_the_room_of_a_projector(notebook: Page):
    lab = dock(notebook)
    logs = lab.locator(".rl-log")
    assert logs.evaluate(UNIT) == 1
    notebook.set_viewport_size({"width": 1920, "height": 1080})
    wait_until(notebook, lambda: logs.evaluate(UNIT) >= 1.2)
    button(notebook, "maximise").click()
    assert logs.evaluate(UNIT) >= 1.6
    assert button(notebook, "submit").evaluate(UNIT) >= 1.6
    lab.get_by_role("button", name="Enlarge the logs").click()
    assert logs.evaluate(UNIT) >= 2
    notebook.keyboard.press("Escape")

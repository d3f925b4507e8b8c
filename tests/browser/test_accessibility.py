"""Accessibility: axe-core finds no serious fault in any panel, controls are large enough and named,
and Tab needs few steps.
"""

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page

from browser.lab_page import LAB, button, leader, open_tab, opened, server
from browser.notebook_page import DARK, LIGHT, use_theme

SERIOUS = {"moderate", "serious", "critical"}
RULES = {
    LIGHT: {"resultTypes": ["violations"]},
    DARK: {"resultTypes": ["violations"], "runOnly": ["cat.color"]},
}
"""What axe-core checks in each theme: in the second, only the rules that depend on it."""

FAULTS = "async ([part, rules]) => (await axe.run(part, rules)).violations"

SMALL = """(part) => [
    ...document.querySelectorAll(`${part} :is(button, input, select, summary)`),
].filter((node) => {
    const { width, height } = node.getBoundingClientRect();
    return node.checkVisibility() && Math.min(width, height) < 23.5;
}).map((node) => node.outerHTML.slice(0, 120))"""
"""The controls of less than 24 px."""

UNCLEAR = """(part) => [...document.querySelectorAll(`${part} .rl-view`)].flatMap((view) => {
    const controls = [...view.querySelectorAll(
        "button, select, input, [role=button], [role=tab], [role=slider]")];
    const names = controls.filter((control) => control.checkVisibility()).map((control) =>
        control.getAttribute("aria-label") || control.labels?.[0]?.textContent ||
        control.textContent || control.title);
    return names.filter((name, place) => !name || names.indexOf(name) !== place)
        .map((name) => `${view.className}: ${name}`);
})"""
"""The controls of one view that share a name, or have none."""

STOPS = """(part) => [...document.querySelectorAll(`${part} .rl-view`)].map((view) => {
    const buttons = [...view.querySelectorAll("button, [role=button]")];
    const stops = buttons.filter(
        (node) => node.tabIndex >= 0 && !node.disabled && node.checkVisibility());
    const names = stops.map((node) => node.getAttribute("aria-label") || node.textContent);
    return [view.className, names];
}).filter(([, stops]) => stops.length > 2)"""
"""The views in which Tab needs many steps.

Buttons that belong together are one stop, within which the arrow keys go on.
"""


def serious_faults(page: Page, part: str, theme: str) -> list[str]:
    """What axe-core reports of this part of the page, with the first element of each."""
    found = page.evaluate(FAULTS, [part, RULES[theme]])
    return [
        f"{one['id']}: {one['help']}: {one['nodes'][0]['html'][:200]}"
        for one in found
        if one["impact"] in SERIOUS
    ]


def test_no_panel_of_the_lab_has_a_serious_fault_in_either_theme(notebook: Page) -> None:
    opened(notebook, LAB)
    leader(notebook)
    button(notebook, "pause").click()
    assert notebook.evaluate(STOPS, ".rl-lab") == []
    server(notebook, "S1").click()
    notebook.evaluate(Axe().axe_script)
    titles = notebook.locator(".rl-lab [data-tab]").evaluate_all(
        "(tabs) => tabs.map((tab) => tab.dataset.tab)"
    )
    for theme in RULES:
        use_theme(notebook, theme)
        assert serious_faults(notebook, ".rl-lab", theme) == [], theme
        assert [notebook.evaluate(flaws, ".rl-lab") for flaws in (SMALL, UNCLEAR)] == [[], []], (
            theme
        )
        button(notebook, "legend").press("Enter")
        assert serious_faults(notebook, ".rl-ring", theme) == [], theme
        button(notebook, "legend").press("Enter")
        for title in titles:
            open_tab(notebook, title)
            # the rest of the lab stays the same
            panel = ".rl-panel[data-open]"
            assert serious_faults(notebook, panel, theme) == [], (theme, title)
            found = [notebook.evaluate(flaws, panel) for flaws in (SMALL, UNCLEAR, STOPS)]
            assert found == [[], [], []], (theme, title)


PLACES = """() => {
    window.places = {};
    window.notePlaces = setInterval(() => {
        for (const node of document.querySelectorAll(".rl-ring [data-flight]")) {
            (window.places[node.dataset.flight] ??= new Set()).add(node.getAttribute("transform"));
        }
    }, 30);
}"""
PLACES_OF_EACH = """() => {
    const counts = Object.values(window.places).map((places) => places.size);
    return counts.length > 20 ? counts : null;
}"""


def test_with_reduced_motion_messages_do_not_move(notebook: Page) -> None:
    notebook.emulate_media(reduced_motion="reduce")
    opened(notebook, LAB)
    leader(notebook)
    notebook.evaluate(PLACES)
    counts = notebook.wait_for_function(PLACES_OF_EACH).json_value()
    notebook.evaluate("() => clearInterval(window.notePlaces)")
    notebook.emulate_media(reduced_motion="no-preference")
    assert set(counts) == {1}

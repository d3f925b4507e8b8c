"""The lab in a notebook, as functions of Playwright's page, or of a part of it: its servers,
buttons and clock.

They avoid what takes Playwright long in a page as large as JupyterLab's: to look for a role in all
of it, and to `expect` what is not there yet. Each time that this fails, Playwright describes the
whole page.
"""

import re
from collections.abc import Callable

from playwright.sync_api import Locator, Page, expect

from browser.notebook_page import put

LAB = (
    "from raftcore import Cluster\nfrom widgets import Lab\n"
    "cluster = Cluster(size=5, seed=7)\n"
    "lab = Lab(cluster)\nlab.speed = 1 / 3\nlab"
)
LIMIT_MS = 30_000


def opened(notebook: Page, *cells: str) -> Page:
    put(notebook, *cells)
    server(notebook, "S1").first.wait_for(timeout=LIMIT_MS)
    return notebook


def server(page: Page | Locator, name: str) -> Locator:
    return page.locator(f".rl-ring [data-server={name}]")


def button(page: Page | Locator, name: str) -> Locator:
    return page.locator(f".rl-view [data-do={name}]").first


def open_tab(page: Page, title: str) -> None:
    """Opens this panel unless it is open: by its tab if that is in sight, or else by the menu."""
    tab = page.locator(f".rl-lab [data-tab='{title}']")
    if tab.get_attribute("aria-selected") == "true":
        return
    if tab.is_visible():
        tab.click()
    else:
        button(page, "panels").click()
        page.locator(".rl-drawer .rl-dropdown button", has_text=title).click()


def leader(page: Page | Locator, other_than: str = "") -> str:
    """Waits for a leader, and says who it is."""
    seen = page.locator(
        f".rl-ring [data-server]:not([data-server='{other_than}'])[aria-label*=', leader, term ']"
    ).first
    seen.wait_for(timeout=LIMIT_MS)
    return str(seen.get_attribute("data-server"))


def clock_ms(page: Page | Locator) -> int:
    return int(re.sub(r"\D", "", page.locator("[data-clock]").first.inner_text()))


def wait_until(page: Page, holds: Callable[[], bool]) -> None:
    for _ in range(LIMIT_MS // 100):
        if holds():
            return
        page.wait_for_timeout(100)
    raise AssertionError("it did not come true in time")


def scroll_to_plot(page: Page) -> Locator:
    """Scrolls to the live plot, which is drawn only in sight, and waits until it is drawn.

    An update of its output can replace the plot's node meanwhile. Playwright's
    `scroll_into_view_if_needed` would fail then.
    """
    plot = page.locator(".rl-live-plot")
    plot.wait_for(timeout=3 * LIMIT_MS)

    def is_drawn() -> bool:
        plot.evaluate("(plot) => plot.scrollIntoView({ block: 'nearest' })")
        return plot.locator(".main-svg, .rl-live-plot-picture").count() > 0

    wait_until(page, is_drawn)
    return plot


def step_until(page: Page, node: Locator) -> None:
    """Goes on by one event at a time until there is such a node: a message, say, since at some
    moments none is on its way.
    """
    while not node.count():
        page.keyboard.press("ArrowRight")
        page.wait_for_timeout(50)


def submit(page: Page, key: str, value: str) -> None:
    page.locator("[data-field=text]").fill(f'SET "{key}" "{value}"')
    button(page, "submit").click()


def printed(page: Page, expression: str) -> str:
    """What the kernel prints of an expression, in a new cell at the end."""
    page.locator(".jp-CodeCell .cm-content").last.click()
    page.keyboard.press("Escape")
    page.keyboard.press("b")
    page.keyboard.press("Enter")
    page.keyboard.insert_text(f"print({expression})")
    page.keyboard.press("Control+Enter")
    said = page.locator(".jp-CodeCell").last.locator(".jp-OutputArea-output")
    expect(said).to_be_visible(timeout=LIMIT_MS)
    return said.inner_text().strip()


def touch_and_hold(node: Locator, until: Locator) -> None:
    """Keeps a finger on a node until something else is visible."""
    place = node.bounding_box()
    assert place
    finger = {"x": place["x"] + place["width"] / 2, "y": place["y"] + place["height"] / 2}
    devtools = node.page.context.new_cdp_session(node.page)
    devtools.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [finger]})
    try:
        expect(until).to_be_visible()
    finally:
        devtools.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        devtools.detach()

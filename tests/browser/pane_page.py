"""The pane beside the notebook, and the other notebooks that take turns in it."""

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, wait_until

TAB = ".lm-TabBar-tab:has-text('Raft lab')"
OPEN = "async (path) => void (await jupyterapp.commands.execute('docmanager:open', { path }))"
CURRENT_IS_CONNECTED = """(path) => {
    if (jupyterapp.shell.currentWidget?.context?.path !== path) return false;
    const kernel = jupyterapp.shell.currentWidget.sessionContext?.session?.kernel;
    return kernel?.connectionStatus === "connected" && kernel.status === "idle";
}"""


def assert_halves(page: Page, title: str, notebook: str) -> None:
    """The only lab has the right half of the main area, and this notebook the left half."""
    lab = page.get_by_role("tabpanel", name=title, exact=True)
    lab.locator(".rl-ring").wait_for(timeout=LIMIT_MS)
    expect(page.locator(TAB)).to_have_count(1, timeout=LIMIT_MS)
    document = page.get_by_role("tabpanel", name=notebook, exact=True)

    def are_halves() -> bool:
        area = page.locator("#jp-main-dock-panel").bounding_box()
        left = document.bounding_box()
        right = lab.bounding_box()
        assert area and left and right  # noqa: PT018
        half = pytest.approx(area["width"] / 2, abs=15)
        return left["width"] == half and right["width"] == half and left["x"] < right["x"]

    wait_until(page, are_halves)

"""The lab on a phone: narrow, dark, and by finger."""

import re

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, leader, open_tab, opened, server
from browser.notebook_page import DARK, use_theme

LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.run_until(lambda cluster: cluster.leader is not None)
Lab(cluster, playing=False)"""
TOO_WIDE = (
    "(views) => views.filter((view) => view.scrollWidth > view.clientWidth + 1).map((view) => "
    "view.className)"
)


@pytest.fixture
def phone(notebook: Page) -> Page:
    notebook.set_viewport_size({"width": 420, "height": 900})
    notebook.evaluate("() => window.jupyterapp.shell.collapseLeft()")
    return opened(notebook, LAB)


def test_the_lab_works_on_a_phone(phone: Page) -> None:
    use_theme(phone, DARK)
    first = leader(phone)
    server(phone, first).tap()
    button(phone, "crash").tap()
    expect(server(phone, first)).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )
    button(phone, "undo").tap()
    expect(server(phone, first)).not_to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )
    expect(phone.locator(".rl-status .rl-line .rl-note")).to_be_visible(timeout=LIMIT_MS)

    for title in phone.locator(".rl-lab [data-tab]").evaluate_all(
        "(tabs) => tabs.map((tab) => tab.dataset.tab)"
    ):
        open_tab(phone, title)
        assert phone.locator(".rl-lab, .rl-lab .rl-view:visible").evaluate_all(TOO_WIDE) == [], (
            title
        )

    phone.get_by_role("slider", name="moment").tap()
    button(phone, "now").tap()
    expect(button(phone, "now")).to_be_hidden(timeout=LIMIT_MS)

    button(phone, "more-controls").tap()
    button(phone, "fork").tap()  # in a narrow lab, the run that you control is above the other
    titles = phone.locator(".rl-run-title:visible")
    expect(titles).to_have_count(2, timeout=LIMIT_MS)
    upper = min(titles.all(), key=lambda title: title.bounding_box()["y"])  # type: ignore[index]
    expect(upper).to_contain_text("fork at")


@pytest.mark.parametrize("gesture", ["click", "tap"])
def test_two_presses_split_five_servers_or_crash_one(phone: Page, gesture: str) -> None:
    def press(*names: str) -> None:
        for name in names:
            getattr(phone.locator(".rl-command").get_by_role("button", name=name), gesture)()

    across, first = phone.locator(".rl-ring .link.across"), leader(phone)
    press("Partition", "Leader in the minority")
    expect(across).to_have_count(2 * 3, timeout=LIMIT_MS)
    press("Heal")
    expect(across).to_have_count(0, timeout=LIMIT_MS)
    expect(button(phone, "heal-all")).to_be_disabled()
    press("Partition", "Choose the sides", "S1", "S2", "S1", "Split")
    expect(across).to_have_count(1 * 4, timeout=LIMIT_MS)

    # Two taps on Submit in a row would be a double tap, which acts once.
    press("Crash", "Crash the leader", "Submit", "Crash", f"Restart {first}", "Submit")
    expect(phone.locator(".rl-ring .clients .waiting")).to_have_count(2, timeout=LIMIT_MS)
    expect(server(phone, first)).to_have_accessible_name(re.compile("follower"))

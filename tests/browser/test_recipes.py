"""One click to a situation, and back."""

import re

from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, leader, opened, printed, server, wait_until

SLOW = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.run_until_elected()
lab = Lab(cluster)
lab.speed = 1 / 20  # the split vote must last to be seen
lab"""


def choice(page: Page, name: str) -> Locator:
    return page.get_by_role("group", name="Elections").get_by_role("button", name=name)


def test_a_recipe_is_opened_by_mouse_and_by_keys_and_the_run_before_stays(notebook: Page):
    lab = opened(notebook, SLOW)
    first = leader(lab)
    top = lab.locator(".rl-lab-runs").evaluate("(grid) => grid.offsetTop")
    button(lab, "more-controls").click()
    button(lab, "recipes").click()
    choice(lab, "Split vote").click()
    note = lab.get_by_role("note", name="what to watch")
    expect(note).to_contain_text("nobody wins term 2", timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab-runs")).to_have_js_property("offsetTop", top)
    expect(server(lab, "S1")).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )
    expect(button(lab, "play")).to_have_attribute("aria-label", "Play", timeout=LIMIT_MS)
    button(lab, "play").click()
    for candidate in ("S2", "S3"):
        expect(server(lab, candidate)).to_have_attribute(
            "aria-label", re.compile("candidate, term 2"), timeout=LIMIT_MS
        )

    button(lab, "more-controls").press("Enter")
    expect(button(lab, "recipes")).to_be_visible(timeout=LIMIT_MS)
    button(lab, "recipes").press("Enter")
    expect(choice(lab, "Leader crash")).to_be_focused(timeout=LIMIT_MS)
    lab.keyboard.press("ArrowDown")
    expect(choice(lab, "Split vote")).to_be_focused(timeout=LIMIT_MS)
    lab.keyboard.press("ArrowUp")
    lab.keyboard.press("Enter")
    expect(note).to_contain_text("Leader crash", timeout=LIMIT_MS)
    expect(lab.locator("[data-run]")).to_have_text(
        ["run 1", "Split vote", "Leader crash"], timeout=LIMIT_MS
    )
    assert printed(lab, "lab.cluster is cluster, cluster.scenario.actions[-1]").startswith(
        "True Crash("
    )

    button(lab, "runs").click()
    lab.locator("[data-run='1']").click()
    expect(note).to_be_hidden(timeout=LIMIT_MS)
    expect(server(lab, first)).to_have_attribute(
        "aria-label", re.compile("leader"), timeout=LIMIT_MS
    )
    wait_until(lab, lambda: lab.locator(".rl-ring").count() == 1)

"""Changes of membership and leadership by clicks."""

import re

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, leader, opened, server

# Leases need leader stickiness, which also keeps a removed server from disturbing the others.
LAB = """from raftcore import PRODUCTION, Cluster
from widgets import Lab
lab = Lab(Cluster(size=5, seed=7, config=PRODUCTION))
lab.speed = 1 / 3
lab"""


@pytest.fixture
def lab(notebook: Page) -> Page:
    return opened(notebook, LAB)


def test_a_server_is_added_made_leader_and_removed(lab: Page):
    server(lab, leader(lab)).click()
    lab.keyboard.press("a")
    status = lab.locator(".rl-status")
    expect(status).to_contain_text("all 5 other servers follow", timeout=LIMIT_MS)

    lab.keyboard.press("6")
    button(lab, "transfer").click()
    expect(server(lab, "S6")).to_have_attribute(
        "aria-label", re.compile("^S6, leader"), timeout=LIMIT_MS
    )
    expect(status).to_contain_text("all 5 other servers follow", timeout=LIMIT_MS)

    lab.keyboard.press("1")
    button(lab, "transfer").click()
    expect(server(lab, "S1")).to_have_attribute(
        "aria-label", re.compile("^S1, leader"), timeout=LIMIT_MS
    )
    lab.keyboard.press("6")
    button(lab, "more").click()
    button(lab, "more-members").click()
    expect(button(lab, "remove")).to_be_visible(timeout=LIMIT_MS)
    button(lab, "remove").click()
    expect(status).to_contain_text("all 4 other servers follow", timeout=LIMIT_MS)
    expect(server(lab, "S6")).to_have_attribute("aria-label", re.compile("not a member"))
    expect(lab.locator("[data-log=S6]")).to_contain_text("not a member")


def test_controls_and_read_modes_are_explained(lab: Page):
    first = leader(lab)
    server(lab, first).click()
    expect(button(lab, "transfer")).to_be_hidden()
    button(lab, "more").click()
    button(lab, "more-disk").click()
    button(lab, "disk-slow").hover()
    expect(lab.locator(".rl-tip")).to_contain_text("Each sync takes 80 ms")
    button(lab, "disk-slow").click()
    expect(server(lab, first)).to_have_attribute(
        "aria-label", re.compile("disk 80 ms per sync"), timeout=LIMIT_MS
    )
    expect(lab.locator(f".rl-ring [data-notes={first}]")).to_contain_text("disk")
    lab.keyboard.press("m")
    button(lab, "more-disk").click()
    expect(button(lab, "disk-slow")).to_have_attribute("aria-pressed", "true")
    button(lab, "disk-slow").click()
    expect(lab.locator(f".rl-ring [data-notes={first}]")).to_have_text("", timeout=LIMIT_MS)

    lab.locator("[data-field=text]").press("ArrowDown")
    lab.locator(".rl-dropdown button", has_text="(thesis 6.4.1)").click()
    button(lab, "submit").click()
    expect(lab.locator(".rl-requests")).to_contain_text("C1 GET mykey LEASE →", timeout=LIMIT_MS)

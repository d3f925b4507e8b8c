"""Undo takes back one action after the other, by mouse and by key, and says what it took back."""

import re

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, leader, opened, server

PAUSED = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.run_for(600)
lab = Lab(cluster, playing=False)
lab.speed = 1 / 3
lab"""


def crash(lab: Page, name: str) -> None:
    server(lab, name).click()
    lab.keyboard.press("c")
    expect(server(lab, name)).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )


def expect_running(lab: Page, name: str) -> None:
    expect(server(lab, name)).not_to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )


def test_undo_takes_back_the_latest_action_also_while_time_passes(notebook: Page):
    lab = opened(notebook, PAUSED)
    crash(lab, "S1")
    server(lab, "S2").click()
    server(lab, "S5").click(modifiers=["Shift"])
    lab.keyboard.press("c")
    expect(server(lab, "S5")).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )
    button(lab, "undo").click()
    toast = lab.locator(".rl-note")
    expect(toast).to_contain_text(re.compile("Taken back: crash S2.*S5"), timeout=LIMIT_MS)
    expect_running(lab, "S2")
    expect(server(lab, "S1")).to_have_attribute("aria-label", re.compile("crashed"))

    lab.keyboard.press("z")
    expect(toast).to_contain_text("Taken back: crash S1.", timeout=LIMIT_MS)
    expect_running(lab, "S1")
    lab.keyboard.press("z")
    expect(lab.locator(".rl-notice")).to_contain_text(
        "nothing has been done in this run yet", timeout=LIMIT_MS
    )

    button(lab, "play").click()
    first = leader(lab)
    crash(lab, first)
    leader(lab, other_than=first)
    lab.keyboard.press("z")
    expect(lab.locator(".rl-note")).to_contain_text(f"Taken back: crash {first}.", timeout=LIMIT_MS)
    expect_running(lab, first)
    expect(button(lab, "pause")).to_be_visible()

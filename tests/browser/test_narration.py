"""The narration: what has just happened, and the steps through what is notable."""

import re

from playwright.sync_api import Page, expect

from browser.lab_page import LAB, LIMIT_MS, button, clock_ms, leader, opened, wait_until


def test_a_step_is_told_and_its_subjects_are_marked_and_notable_events_can_be_visited(
    notebook: Page,
):
    lab = opened(notebook, LAB)
    first = leader(lab)
    told = lab.locator(".rl-narration .rl-sentence")
    expect(lab.locator(".rl-state", has_text=f"{first} leads")).to_be_visible(timeout=LIMIT_MS)
    led_ms = clock_ms(lab)
    wait_until(lab, lambda: clock_ms(lab) > led_ms + 100)
    button(lab, "pause").click()
    button(lab, "step").click()
    expect(told).to_have_text(re.compile(r"S\d"), timeout=LIMIT_MS)

    end_ms = clock_ms(lab)
    button(lab, "narration-back").click()
    expect(told).to_contain_text(f"{first} leads term", timeout=LIMIT_MS)
    viewing = button(lab, "now")
    expect(viewing).to_be_visible(timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab")).to_have_class(re.compile("rl-past"))
    viewing.click()
    expect(viewing).to_be_hidden(timeout=LIMIT_MS)
    assert clock_ms(lab) >= end_ms

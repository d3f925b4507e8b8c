"""The narration: what has just happened, and the steps through what is notable."""

import random
import re

from playwright.sync_api import Page, expect

from browser.lab_page import LAB, LIMIT_MS, button, clock_ms, leader, opened, wait_until
from browser.notebook_page import NOTEBOOK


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


EXECUTE = f"(code) => {NOTEBOOK}.sessionContext.session.kernel.requestExecute({{ code }}).done"
MEASURE = """async (text) => {
    for (const _ of [1, 2]) await new Promise(requestAnimationFrame);
    const cards = text.closest(".rl-lab").querySelector(".rl-lab-runs").getBoundingClientRect();
    const isCut = text.scrollHeight > 1.2 * text.clientHeight;
    return [getComputedStyle(text).fontSize, cards.top, isCut];
}"""


def test_the_headline_keeps_its_size_and_offers_what_it_cuts(notebook: Page):
    lab = opened(
        notebook,
        "from raftcore import Cluster\nfrom widgets import Lab\n"
        "from widgets.views.narration.narration import NarrationLine\n"
        "lab = Lab(Cluster(), playing=False).dock()\n"
        "views = lab._player.playhead.observers\n"
        "(line,) = (view for view in views if isinstance(view, NarrationLine))",
    )
    rng = random.Random(1)
    headline = lab.locator(".rl-narration .rl-sentence")
    read_all = lab.locator(".rl-narration").get_by_role("button", name="Read all")
    layouts, cuts = set(), set()
    for word_count in (3, 10, 16, 24, 60, 5):
        text = " ".join(rng.choices(["S1", "votes", "in", "AppendEntries", "term 2"], k=word_count))
        lab.evaluate(EXECUTE, f"line.state = line.state | {{'text': {text!r}}}")
        expect(headline).to_have_text(text, timeout=LIMIT_MS)
        size, cards_top, is_cut = headline.evaluate(MEASURE)
        layouts.add((size, cards_top))
        cuts.add(is_cut)
        expect(read_all).to_be_visible(visible=is_cut)
        if is_cut:
            read_all.press("Enter")
            expect(lab.locator(".rl-narration .rl-detail:visible")).to_have_text(text)
            lab.keyboard.press("Escape")
    assert len(layouts) == 1
    assert cuts == {False, True}

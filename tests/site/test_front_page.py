"""The cover, the two stories, and the way from a step into the lab, with one start of Python."""

from collections.abc import Callable

import pytest
from browser.lab_page import button, clock_ms, leader, server, wait_until
from playwright.sync_api import Page, expect

from raftcore import Cluster
from widgets import Story
from widgets.example_stories import figure_8, raft_in_five_minutes

PATIENT = {"timeout": 120_000}
WINDOWS = [(1366, 657), (390, 750)]
FITS = """() => document.documentElement.scrollWidth <= innerWidth
    && document.querySelector(".front").offsetHeight <= innerHeight"""
PLAY_FROM = """(step) => {
    document.querySelector("[data-cover]").dataset.cover = step;
    dispatchEvent(new Event("hashchange"));
}"""


def arrives_at(page: Page, caption: str) -> None:
    shown = page.locator(".rl-caption[data-arrived] .rl-texts [data-current]")
    expect(shown).to_contain_text(caption, **PATIENT)


def test_the_cover_plays_the_run_in_a_loop_until_it_is_paused(visit: Callable[..., Page]):
    steps = raft_in_five_minutes().steps
    page = visit("")
    leader(page)
    start_ms = clock_ms(page)
    wait_until(page, lambda: clock_ms(page) > start_ms + 20)
    page.evaluate(PLAY_FROM, len(steps) - 2)  # shortly before the end
    wait_until(page, lambda: clock_ms(page) < start_ms)
    page.get_by_role("button", name="Pause").click()
    expect(page.get_by_role("button", name="Play")).to_be_visible()

    page.keyboard.press("ArrowRight")
    arrives_at(page, steps[0].caption)


def test_with_reduced_motion_the_cover_is_still_says_what_this_is_and_leads_to_the_story(
    visit: Callable[..., Page],
):
    page = visit("", reduced_motion="reduce")
    cover = page.locator("[data-cover]")
    leader(page)
    start_ms = clock_ms(page)
    for width, height in WINDOWS:
        page.set_viewport_size({"width": width, "height": height})
        assert page.evaluate(FITS), width
        for word in ("Jupyter", "pandas", "exercises"):
            expect(cover.get_by_text(word)).to_be_in_viewport()
        for view in (".rl-ring", ".rl-log", ".rl-kv"):
            expect(page.locator(view)).to_be_in_viewport()
    assert clock_ms(page) == start_ms

    cover.get_by_role("link", name="Raft in five minutes").click()
    arrives_at(page, raft_in_five_minutes().steps[0].caption)
    expect(cover).to_be_hidden()
    page.go_back()
    expect(cover).to_be_visible(**PATIENT)


@pytest.mark.parametrize("address, make", [("", raft_in_five_minutes), ("figure-8.html", figure_8)])
def test_each_step_fits_the_window_and_links_to_its_moment_without_loading_python(
    visit: Callable[..., Page], address: str, make: Callable[[], Story]
):
    story = make()
    page = visit(f"{address}#1", reduced_motion="reduce")
    onward = page.get_by_role("navigation", name="Where to go next")
    for number, step in enumerate(story.steps, 1):
        if number > 1:
            expect(onward).to_be_hidden()
            if story.steps[number - 2].hide_fates:
                page.keyboard.press("ArrowRight")  # This one reveals the answer.
            page.keyboard.press("ArrowRight")  # with no click before it
            page.wait_for_url(f"**/{address}#{number}")
        arrives_at(page, step.caption)
        for width, height in WINDOWS:
            page.set_viewport_size({"width": width, "height": height})
            assert page.evaluate(FITS), (number, width)
        linked = Cluster.from_url(page.locator("[data-do=story-link]").evaluate("a => a.href"))
        assert linked.view == story.run.fork(step.at_ms).view
    expect(onward).to_be_in_viewport()
    loaded = page.evaluate("performance.getEntriesByType('resource').map(file => file.name)")
    assert [name for name in loaded if not name.endswith("icon.svg")] == []


@pytest.mark.slow
def test_a_reader_does_a_task_in_the_lab_and_comes_back_to_the_step(visit: Callable[..., Page]):
    steps = raft_in_five_minutes().steps
    page = visit("#4")
    arrives_at(page, steps[3].caption)
    page.get_by_role("button", name="Next").click()
    arrives_at(page, steps[4].task)

    page.locator("[data-do=story-link]").click()
    page.wait_for_selector("body[data-phase=live]")
    expect(page.get_by_text(steps[4].task)).to_be_visible(**PATIENT)
    assert (leader(page), clock_ms(page)) == ("S1", steps[4].at_ms)
    server(page, "S1").click()
    button(page, "crash").click()
    button(page, "play").click()
    leader(page, other_than="S1")

    page.go_back()
    arrives_at(page, steps[4].caption)

"""The lab as a page. Only the first two tests start Python."""

import re
from collections.abc import Callable

import pytest
from browser.lab_page import button, clock_ms, leader, open_tab, server
from helpers.importing_link import importing_link
from playwright.sync_api import Page, Route, expect

START_MS, LIMIT_MS = 240_000, 60_000
RUN = ("the cluster", "commit index", "logs", "kvStore")


def open_without_python(visit: Callable[..., Page]) -> tuple[Page, Route]:
    """The page, and the request for which its Python waits."""
    page, held = visit("about:blank"), []
    page.context.route("**/library-*.bin", lambda route: held.append(route))  # noqa: PLW0108
    page.goto("lab/")
    server(page, "S1").wait_for()
    for _ in range(LIMIT_MS // 100):
        if held:
            break
        page.wait_for_timeout(100)
    return page, held[0]


def shows(page: Page, selector: str, text: str) -> None:
    expect(page.locator(selector).first).to_contain_text(text, timeout=LIMIT_MS)


def test_a_click_on_the_recording_crashes_the_leader_and_the_lab_goes_on(visit):
    page, python = open_without_python(visit)
    errors, fetched = [], []
    page.context.on("request", lambda request: fetched.append(request.url))
    page.on("pageerror", lambda error: errors.append(error.message))
    shows(page, "#status", "This is a recording")
    first = leader(page)
    server(page, first).click()
    button(page, "crash").click()
    shows(page, "#status", "Your click is kept")
    clicked_ms = clock_ms(page)

    python.continue_()
    page.locator("body[data-phase=live]").wait_for(timeout=START_MS)
    shows(page, ".rl-lane:has([data-period=down])", first)
    leader(page, other_than=first)
    button(page, "pause").click()
    button(page, "play").wait_for()

    button(page, "undo").click()
    shows(page, ".rl-lab", "Taken back")
    assert abs(clock_ms(page) - clicked_ms) <= 1
    button(page, "more-controls").click()
    button(page, "recipes").click()
    page.get_by_role("button", name="Split vote").first.click()
    button(page, "why-leader").click()
    shows(page, ".rl-why:visible", "§")
    page.keyboard.press("Escape")
    open_tab(page, "Checks")
    shows(page, ".rl-checks", "Election Safety")

    page.get_by_label("challenge", exact=True).select_option("Chosen leader")
    shows(page, ".rl-challenge", "Actions used: 0")
    expect(page.locator("#problem")).to_be_hidden()
    assert errors == []

    page.locator("#challenge").evaluate("(choice) => choice.add(new Option('Unknown'))")
    page.get_by_label("challenge", exact=True).select_option("Unknown")
    shows(page, "#problem", "ConfigError: there is no challenge 'Unknown'")
    assert not any("python_stdlib" in url for url in fetched)

    page.evaluate("(fragment) => { location.hash = fragment; }", importing_link())
    shows(page, "#problem", "no attribute 'missing'")
    assert any("python_stdlib" in url for url in fetched)


@pytest.mark.slow
def test_on_a_phone_a_question_keeps_its_answer_and_the_sentence_can_be_read(visit):
    page = visit("figure-8.html#4", viewport={"width": 390, "height": 800}, has_touch=True)
    page.get_by_text("Open the whole lab").tap()
    shows(page, "#caption-text", "May S1 commit it?")
    page.locator("body[data-phase=live]:not(.opening)").wait_for(timeout=START_MS)
    expect(page.locator(".rl-log")).to_contain_text("Paris")
    expect(page.locator(".rl-log")).not_to_contain_text(re.compile("old term|overwrite"))
    button(page, "reveal").tap()
    expect(page.locator(".rl-log")).to_contain_text("overwrite", timeout=LIMIT_MS)

    page.get_by_label("challenge", exact=True).select_option("Chosen leader")
    page.get_by_label("challenge", exact=True).select_option("")
    shows(page, ".rl-caption", "Raft keeps")
    for name in ("pause", "step", "narration-on"):
        button(page, name).tap()
    row = page.locator(".rl-lab-narration")
    sentence = row.locator(".rl-row-text:visible")
    expect(sentence).to_be_visible(timeout=LIMIT_MS)
    assert sentence.bounding_box()["width"] > 150
    for control in row.locator("button:visible:enabled").all():
        control.tap(trial=True, timeout=LIMIT_MS)


def test_the_run_is_in_sight_in_each_size_and_a_failed_download_gets_a_sentence(visit):
    page, python = open_without_python(visit)
    for width, height in ((1366, 657), (740, 640), (390, 800)):
        page.set_viewport_size({"width": width, "height": height})
        for name in RUN if width == 1366 else RUN[:-1]:  # a small lab scrolls to kvStore
            expect(page.locator(f".rl-lab [aria-label='{name}']")).to_be_in_viewport(ratio=0.99)
        assert page.evaluate("document.documentElement.scrollWidth") == width

    page.emulate_media(color_scheme="dark")
    dark_desk = "color(srgb 0.0666667 0.0745098 0.0862745)"
    expect(page.locator(".rl-lab")).to_have_css("background-color", dark_desk)
    page.get_by_role("button", name="Light or dark").click()
    expect(page.locator(".rl-lab")).not_to_have_css("background-color", dark_desk)

    python.fulfill(status=404)
    shows(page, "#problem", "status 404")

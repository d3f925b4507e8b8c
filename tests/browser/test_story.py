"""A story as a reader follows it: in its exported page, and in a notebook."""

import re
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from browser.lab_page import LIMIT_MS, button, clock_ms, opened, server

STORY = """
from raftcore import Cluster
from widgets import Step, Story
cluster = Cluster(seed=2)
cluster.run_for(300)
story = Story("An election", cluster, [
    Step(10, "No <b>leader</b> yet. " * 8),
    Step(290, "S2 leads.", show=["ring", "logs"], servers=["S2"], entry=1, task="Crash it."),
    Step(300, "Nothing is stored.", show=["stores"]),
])
"""

TOLD_RUN = """
from raftcore import Cluster
from widgets import Story
cluster = Cluster(size={size}, seed=2)
cluster.crash(cluster.run_until_elected())
client = cluster.client()
for value in range(11):
    client.set("x", value)
Story("A crash", cluster)
"""

LONG_CAPTION = """
from raftcore import Cluster
from widgets import Step, Story
cluster = Cluster(seed=2)
cluster.run_for(300)
Story("An election", cluster, [
    Step(10, "There is no leader yet. " * 16, show=["ring", "logs"]),
    Step(290, "S2 leads."),
    Step(300, "Nothing is stored.", show=["ring", "logs", "stores"]),
])
"""

LAPTOP = {"width": 1366, "height": 657}


def expect_step(page: Page, caption: str, *views: str) -> None:
    """The step has reached its moment, and shows only these views and the story's controls."""
    current = page.locator(".rl-mode-story[data-arrived] p[data-current]")
    expect(current).to_contain_text(caption, timeout=LIMIT_MS)
    shown = page.locator(".rl-lab .rl-view:visible")
    expect(shown).to_have_class(
        [re.compile(f"^rl-view rl-{name}( |$)") for name in ("caption", *views)]
    )
    controls = page.locator(".rl-lab :is(button, a, input, select):visible")
    expect(controls).to_have_count(4 if "log" in views else 3)  # the logs have their legend


def test_an_exported_story(browser: Browser, tmp_path: Path):
    names = {}
    exec(STORY, names)
    path = tmp_path / "story.html"
    names["story"].to_html(path)
    assert path.stat().st_size < 400_000
    with browser.new_context(viewport=LAPTOP, offline=True, has_touch=True) as context:
        page, errors = context.new_page(), []
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.goto(path.as_uri())
        expect_step(page, "No <b>leader</b> yet.", "ring")
        assert page.locator(".rl-ring").bounding_box()["height"] >= 400
        next_box = button(page, "story-next").bounding_box()

        page.keyboard.press("ArrowRight")
        expect_step(page, "S2 leads.", "ring", "log")
        assert page.url.endswith("#2")
        assert button(page, "story-next").bounding_box() == next_box
        expect(page.locator(".server.highlighted.leader")).to_have_attribute("data-server", "S2")
        expect(page.locator("[data-log]:has(.rl-highlighted)")).to_have_attribute("data-log", "S2")
        expect(page.get_by_role("status")).to_contain_text("Step 2 of 3. S2 leads.")

        button(page, "story-leave").click()
        expect(page.locator(".rl-commit")).to_be_visible()
        assert clock_ms(page) == 290
        button(page, "story-resume").click()

        page.set_viewport_size({"width": 390, "height": 760})
        session = context.new_cdp_session(page)
        for kind, xs in (("Start", [300]), ("Move", [200]), ("Move", [100]), ("End", [])):
            points = [{"x": x, "y": 500} for x in xs]
            session.send(
                "Input.dispatchTouchEvent", {"type": f"touch{kind}", "touchPoints": points}
            )
        expect_step(page, "Nothing is stored.", "kv")
        assert page.evaluate("document.documentElement.scrollWidth") == 390

        names["story"].to_html(path, links=["lab/#a", "lab/#b", "lab/#c"])
        page.goto("about:blank")
        page.goto(f"{path.as_uri()}#2")
        expect_step(page, "S2 leads.", "ring", "log")
        expect(page.get_by_role("link")).to_have_attribute("href", "lab/#b")
        expect(page.locator("p[data-current]")).to_contain_text("Crash it.")
        assert errors == []


def test_a_story_in_a_notebook_leads_into_the_live_lab(notebook: Page):
    page = opened(notebook, f"{STORY}story")
    expect_step(page, "No <b>leader</b> yet.", "ring")
    page.locator(".rl-lab-runs").click()
    page.keyboard.press("ArrowRight")
    expect_step(page, "S2 leads.", "ring", "log")
    expect(page.locator("p[data-current]")).to_contain_text("Crash it.")
    expect(page.locator(".server.highlighted")).to_have_attribute("data-server", "S2")
    button(page, "story-leave").click()
    server(page, "S2").click()
    button(page, "crash").click()
    expect(server(page, "S2")).to_contain_text("down", timeout=LIMIT_MS)
    button(page, "story-resume").click()
    expect_step(page, "S2 leads.", "ring", "log")
    expect(server(page, "S2")).to_contain_text("term 1")


@pytest.mark.sample(every=5)
@pytest.mark.parametrize(
    "code",
    [TOLD_RUN.format(size=3), TOLD_RUN.format(size=5), LONG_CAPTION],
    ids=["3 servers", "5 servers", "a long caption"],
)
@pytest.mark.parametrize("width", ["100%", "539px"], ids=["alone", "beside a docked lab"])
def test_a_story_fits_into_a_laptops_notebook_at_every_step(notebook: Page, code: str, width: str):
    notebook.set_viewport_size(LAPTOP)
    page = opened(notebook, code)
    count = page.locator(".rl-caption .rl-count")
    expect(count).to_contain_text("1 of", timeout=LIMIT_MS)
    page.locator(".rl-lab").evaluate("(lab, width) => { lab.style.width = width }", width)
    step_count = page.locator(".rl-progress i").count()
    heights = set()
    for number in range(step_count, 0, -1):  # Only a step forward takes time to play.
        page.locator(".rl-caption").press("End" if number == step_count else "ArrowLeft")
        expect(count).to_have_text(f"{number} of {step_count}", timeout=LIMIT_MS)
        lab = page.locator(".rl-lab").bounding_box()
        ring = page.locator(".rl-ring").bounding_box()
        assert ring["height"] >= 230
        assert ring["y"] + ring["height"] <= lab["y"] + lab["height"]
        heights.add(round(lab["height"]))
    (height,) = heights
    assert height <= page.locator(".jp-WindowedPanel-outer:visible").bounding_box()["height"]


QUESTION = """
from widgets import Step, Story, raft_in_five_minutes
both = ["ring", "logs"]
story = Story("A partition", raft_in_five_minutes().run, [
    Step(1400, "Who can win?", show=both, hide_fates=True),
    Step(1740, "Say what must change. Figure 2", show=both, hide_fates=True),
    Step(1880, "The logs agree.", show=both),
])
"""


def ask_and_reveal(page: Page) -> None:
    """A lecturer's way through QUESTION. The markup has all tooltips and accessible names."""
    lab = page.locator(".rl-lab")
    reveal = page.locator("[data-do=reveal]:visible")

    def expect_answer(caption: str, answer: str, *, is_shown: bool) -> None:
        expect(lab.locator(":is([data-arrived], .rl-mode-lab) p[data-current]")).to_contain_text(
            caption, timeout=LIMIT_MS
        )
        expect(reveal).to_have_text("Hide" if is_shown else "Reveal")
        page.wait_for_function(
            """([answer, isShown]) => isShown === [
                ...document.querySelectorAll(".rl-ring svg, .rl-log"),
            ].some((node) => node.outerHTML.includes(answer))""",
            arg=[answer, is_shown],
        )

    def boxes() -> list[object]:
        nodes = lab.locator(".rl-texts, .rl-turn button:not([data-do=reveal]), .rl-ring, .rl-log")
        return [node.bounding_box() for node in nodes.all()]

    expect_answer("Who can win?", "can't win", is_shown=False)
    first_boxes = boxes()
    reveal.click()
    expect_answer("Who can win?", "can't win", is_shown=True)
    assert boxes() == first_boxes
    page.keyboard.press("PageDown")
    expect_answer("must change", "and will be overwritten", is_shown=False)
    expect(lab.locator("p[data-current] .rl-section")).to_have_text("Figure 2")
    page.keyboard.press("PageDown")
    expect_answer("must change", "and will be overwritten", is_shown=True)
    page.keyboard.press("PageDown")
    expect(reveal).to_have_count(0)
    assert boxes() == first_boxes
    page.keyboard.press("PageUp")
    expect_answer("must change", "and will be overwritten", is_shown=False)

    button(page, "story-leave").click()
    expect(lab.locator(".rl-status [data-do=reveal]")).to_be_visible()
    expect_answer("must change", "and will be overwritten", is_shown=False)
    reveal.press("Enter")
    expect_answer("must change", "and will be overwritten", is_shown=True)
    expect(lab.locator(".rl-track > svg > g")).to_be_visible()


def test_an_exported_step_hides_what_will_happen_until_the_click(browser: Browser, tmp_path: Path):
    names = {}
    exec(QUESTION, names)
    path = tmp_path / "story.html"
    names["story"].to_html(path)
    with browser.new_context(viewport=LAPTOP, offline=True) as context:
        page = context.new_page()
        page.goto(f"{path.as_uri()}#1")
        ask_and_reveal(page)
        page.locator(".rl-status [data-do=reveal]").click()
        expect(page.locator(".rl-track > svg > g")).to_be_hidden()
        expect(page.locator(".rl-timeline-track")).to_be_hidden()


def test_a_step_in_a_notebook_hides_what_will_happen_until_the_click(notebook: Page):
    ask_and_reveal(opened(notebook, f"{QUESTION}story"))

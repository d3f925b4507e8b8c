"""An exported page can't change its run, so nothing on it may ask the reader to."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from helpers.node_mistakes import KeepsVote
from playwright.sync_api import Browser, Page, expect

from browser.lab_page import LIMIT_MS, button
from raftcore import Cluster
from raftcore.conformance import check_node
from widgets import Step, Story, to_html
from widgets.example_stories import figure_8, raft_in_five_minutes

REQUEST = re.compile(
    r"\b(crash|restart|pause|resume|isolate|cut|heal|submit|add|fork|undo)"
    r"(:| (it|them|a|an|the|this|all|two|S\d)\b)"
    r"|whole lab|command field|click: why|more controls",
    re.IGNORECASE,
)
"""An action in the imperative, or a part of the lab that needs Python."""

TEXTS = """() => {
  const shown = [...document.querySelectorAll("main *")].filter((node) => node.checkVisibility());
  const names = ["title", "aria-label", "aria-description", "placeholder"];
  const tips = shown.flatMap((node) => names.map((name) => node.getAttribute(name) ?? ""));
  return [...document.body.innerText.split("\\n"), ...tips];
}"""
CLICK_EVERYTHING = """() => {
  for (const node of document.querySelectorAll(".rl-lab-run :is(button, [role=button])"))
    if (node.checkVisibility()) node.dispatchEvent(new MouseEvent("click", { bubbles: true }));
}"""
REFUSAL = "This is a recorded run"


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    with browser.new_context(viewport={"width": 1366, "height": 657}, offline=True) as context:
        yield context.new_page()


def requests(page: Page) -> set[str]:
    """The visible texts and the tooltips that ask for something that needs Python."""
    # The event feed reports past actions, as in "action: crash S4".
    texts = [text for text in page.evaluate(TEXTS) if "action: " not in text]
    return set(filter(REQUEST.search, texts))


def own_story() -> Story:
    cluster = Cluster(seed=2)
    cluster.run_for(300)
    return Story("Mine", cluster, [Step(300, "S2 leads.", task="Pull the leader's plug.")])


@pytest.mark.parametrize("make_story", [raft_in_five_minutes, figure_8, own_story])
def test_a_story_sets_no_task(page: Page, tmp_path: Path, make_story: Callable[[], Story]):
    story = make_story()
    path = tmp_path / "story.html"
    story.to_html(path)
    page.goto(path.as_uri())
    captions = [step.caption for step in story.steps]
    expect(page.locator(".rl-texts p")).to_have_text(captions, timeout=LIMIT_MS)
    assert list(filter(REQUEST.search, captions)) == []
    assert requests(page) == set()
    button(page, "story-leave").click()
    expect(button(page, "story-resume")).to_be_visible()
    assert requests(page) == set()


def empty_run() -> Cluster:
    return Cluster(size=3)


def run_with_faults() -> Cluster:
    """It ends with a crashed server, cut links, an uncommitted entry and a waiting client."""
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    cluster.crash("S4")
    cluster.partition({"S1", "S2"})
    cluster.submit("SET x 2", through="S2")
    cluster.run_for(100)
    return cluster


def failed_test() -> Cluster:
    """What a student's feedback page links to."""
    [result] = check_node(KeepsVote, "lost-leader", shrink=False, cores=1, on_progress=bool)
    return result.cluster()


@pytest.mark.parametrize("make_run", [empty_run, run_with_faults, failed_test])
def test_hints_tooltips_and_keys_offer_only_what_works(
    page: Page, tmp_path: Path, make_run: Callable[[], Cluster]
):
    path = tmp_path / "run.html"
    to_html(make_run(), path)
    page.goto(path.as_uri())
    expect(page.locator("[data-server=S1]").first).to_be_visible(timeout=LIMIT_MS)
    page.keyboard.press("End")
    found = requests(page)
    for opener in ("[data-do=legend]", ".rl-ring [data-server=S1]", "[data-do=help]"):
        page.locator(opener).click()
        expect(page.locator(":popover-open:not(.rl-tip)").first).to_be_visible()
        found |= requests(page)
        page.keyboard.press("Escape")
    assert found == set()

    labels = page.locator(".rl-help dt").all_text_contents()
    assert "Space" in labels
    for letter in filter(re.compile("[a-z]").fullmatch, labels):
        page.keyboard.press(letter)
    page.evaluate(CLICK_EVERYTHING)
    assert REFUSAL not in page.inner_text("body")
    page.keyboard.press("c")
    expect(page.locator(".rl-status")).to_contain_text(REFUSAL)

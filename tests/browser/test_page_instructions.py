"""An exported page can't change its run, so nothing on it may ask the reader to."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from helpers.node_mistakes import KeepsVote
from playwright.sync_api import Browser, Page, expect

import widgets
from browser.lab_page import LIMIT_MS, button
from raftcore import Cluster
from raftcore.conformance import check_node
from widgets import Step, Story, to_html
from widgets.example_stories import figure_8, raft_in_five_minutes

TEXT_FILES = (
    "text/controls.js",
    "text/keys.js",
    "page/texts.js",
    "views/caption/texts.js",
    "views/commands/texts.js",
    "views/playback/texts.js",
)
EXPORTS = """async (source) => {
  const module = await import(`data:text/javascript,${encodeURIComponent(source)}`);
  return JSON.parse(JSON.stringify({ ...module }));
}"""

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


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    with browser.new_context(viewport={"width": 1366, "height": 657}, offline=True) as context:
        yield context.new_page()


@pytest.fixture
def tables(page: Page) -> dict[str, Any]:
    """The lab's tables of texts, by name, so that the tests hold for any wording."""
    tables: dict[str, Any] = {}
    for name in TEXT_FILES:
        source = (Path(widgets.__file__).parent / name).read_text(encoding="utf-8")
        tables |= page.evaluate(EXPORTS, source)
    return tables


@pytest.fixture
def offers(tables: dict[str, Any]) -> set[str]:
    """The texts with which the lab offers something that needs Python."""
    keys = [*tables["SHORTCUTS"], *tables["CONTROL_KEYS"]]
    return {
        *(key["about"] for key in keys if key.get("acts")),
        *(control["about"] for control in tables["CONTROL_TEXTS"].values()),
        *(tables["PLAYBACK"][name] for name in ("nothingToUndo", "fork", "save", "load", "faults")),
        tables["FAULTS"]["crash"],
        tables["FAULTS"]["partition"],
        tables["COMMANDS"]["submit"],
        tables["STORY"]["leave"],
    }


def visible_among(page: Page, texts: set[str]) -> set[str]:
    """The texts that the page shows, itself or in a tooltip."""
    page_text = "\n".join(page.evaluate(TEXTS))
    return {text for text in texts if text in page_text}


def own_story() -> Story:
    cluster = Cluster(seed=2)
    cluster.run_for(300)
    return Story("Mine", cluster, [Step(300, "S2 leads.", task="Pull the leader's plug.")])


@pytest.mark.parametrize("make_story", [raft_in_five_minutes, figure_8, own_story])
def test_a_story_sets_no_task(
    page: Page, offers: set[str], tmp_path: Path, make_story: Callable[[], Story]
):
    story = make_story()
    tasks = {step.task for step in story.steps if step.task}
    assert tasks
    path = tmp_path / "story.html"
    story.to_html(path)
    page.goto(path.as_uri())
    captions = [step.caption for step in story.steps]
    expect(page.locator(".rl-texts p")).to_have_text(captions, timeout=LIMIT_MS)
    assert visible_among(page, tasks | offers) == set()
    button(page, "story-leave").click()
    expect(button(page, "story-resume")).to_be_visible()
    assert visible_among(page, tasks | offers) == set()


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
    page: Page,
    tables: dict[str, Any],
    offers: set[str],
    tmp_path: Path,
    make_run: Callable[[], Cluster],
):
    path = tmp_path / "run.html"
    to_html(make_run(), path)
    page.goto(path.as_uri())
    expect(page.locator("[data-server=S1]").first).to_be_visible(timeout=LIMIT_MS)
    page.keyboard.press("End")
    assert visible_among(page, offers) == set()
    for opener in ("[data-do=legend]", ".rl-ring [data-server=S1]", "[data-do=help]"):
        page.locator(opener).click()
        expect(page.locator(":popover-open:not(.rl-tip)").first).to_be_visible()
        assert visible_among(page, offers) == set()
        page.keyboard.press("Escape")

    labels = page.locator(".rl-help dt").all_text_contents()
    assert "Space" in labels
    for label in labels:
        if len(label) == 1 and label.islower():
            page.keyboard.press(label)
    refusal = tables["PAGE"]["readOnly"]
    page.evaluate(CLICK_EVERYTHING)
    assert refusal not in page.inner_text("body")
    page.keyboard.press("c")
    expect(page.locator(".rl-status")).to_contain_text(refusal)


def test_on_a_phone_the_sentence_can_be_read_and_its_buttons_tapped(page: Page, tmp_path: Path):
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    to_html(cluster, tmp_path / "run.html")
    page.set_viewport_size({"width": 390, "height": 760})
    page.goto((tmp_path / "run.html").as_uri())
    row = page.locator(".rl-lab-narration")
    sentence = row.locator(".rl-row-text:visible")
    expect(sentence).to_be_visible(timeout=LIMIT_MS)
    assert sentence.bounding_box()["width"] > 200
    for control in row.locator("button:visible:enabled").all():
        control.click(trial=True, timeout=LIMIT_MS)

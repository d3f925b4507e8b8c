"""The ModelExplorer in a browser, with a path to the violation of a wrong rule."""

import re
from random import Random

import pytest
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, opened
from browser.notebook_page import put

EXPLORER = """
from raftcore.modelcheck import Bounds, explore
from raftcore.bugs import PLANTED_BUGS
from widgets import ModelExplorer

rules = PLANTED_BUGS["10"].rules
model_path = explore(Bounds(rules=rules, commands=0, crashes=1)).model_path()
ModelExplorer(model_path)
"""

SLOW_DISKS = """
from raftcore.modelcheck import Bounds, ModelPath
from widgets import ModelExplorer

ModelExplorer(ModelPath(Bounds(size=1, terms=1, commands=0, slow_disks=True)))
"""

ANY_PATH = """
from raftcore.modelcheck import Bounds, ModelPath
from widgets import ModelExplorer

bounds = Bounds(size={size}, terms=3, commands=2, crashes=2)
ModelExplorer(ModelPath(bounds), layout={{"width": "{width}px"}})
"""

FORGETFUL = """
from raftcore import Cluster, Rules
from widgets import Lab

def grant(me, ask):
    me.voted_for = ask.candidate_id

lab = Lab(Cluster(size=3, seed=1, rules=Rules(answer_request_vote=grant)))
lab.speed = 1
lab
"""


def choices(page: Page) -> Locator:
    return page.get_by_role("list", name="what can happen next").get_by_role("button")


def test_a_person_goes_back_from_a_violation_and_goes_another_way(notebook: Page):
    put(notebook, EXPLORER)
    broken = notebook.locator(".rl-choices .rl-violation")
    expect(broken).to_contain_text("Election Safety is violated", timeout=LIMIT_MS)
    said = notebook.get_by_role("list", name="what was chosen").get_by_role("listitem")
    expect(said).to_have_count(7)

    notebook.get_by_role("button", name="Take back").click()
    expect(broken).to_be_hidden(timeout=LIMIT_MS)
    expect(said).to_have_count(6)
    choices(notebook).get_by_text("S3 crashes").click()
    expect(said.last).to_have_text("S3 crashes", timeout=LIMIT_MS)
    expect(notebook.locator(".rl-ring [data-server=S3]")).to_have_attribute(
        "aria-label", re.compile("crashed")
    )
    offered = notebook.locator(".rl-ring .rl-buttons button:visible")
    expect(notebook.locator(".rl-ring .link-target")).to_have_count(0)
    notebook.locator(".rl-ring [data-server=S2]").click()
    expect(offered).to_have_text(["Crash", "Time out"])
    notebook.keyboard.press("3")
    expect(offered).to_have_text(["Restart"])
    notebook.keyboard.press("h")  # heals a cluster; here nothing is to be healed
    notebook.keyboard.press("m")
    expect(notebook.locator(".rl-ring .rl-sections")).to_be_hidden()
    notebook.keyboard.press("r")
    expect(said.last).to_have_text("S3 restarts", timeout=LIMIT_MS)


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("width", [540, 1200], ids=["beside a docked lab", "alone"])
@pytest.mark.parametrize("size", [3, 5])
def test_the_explorer_fits_into_a_laptops_notebook_on_any_path(
    notebook: Page, width: int, size: int
):
    notebook.set_viewport_size({"width": 1366, "height": 657})
    put(notebook, ANY_PATH.format(size=size, width=width))
    history = notebook.get_by_role("list", name="what was chosen").get_by_role("listitem")
    room = notebook.locator(".jp-WindowedPanel-outer:visible").bounding_box()
    random = Random(size)
    for step in range(1, 13):
        choices(notebook).first.wait_for(timeout=LIMIT_MS)
        random.choice(choices(notebook).all()).click()
        expect(history).to_have_count(step, timeout=LIMIT_MS)
        explorer = notebook.locator(".rl-lab").bounding_box()
        latest = history.last.bounding_box()
        assert explorer["height"] <= room["height"]
        assert latest["y"] + latest["height"] <= explorer["y"] + explorer["height"]


def test_what_a_disk_has_not_synced_is_said_where_it_is(notebook: Page):
    put(notebook, SLOW_DISKS)
    choices(notebook).get_by_text("S1 times out").click(timeout=LIMIT_MS)
    note = notebook.locator(".rl-ring [data-notes=S1]")
    expect(note).to_contain_text("disk", timeout=LIMIT_MS)
    entry = notebook.locator(".rl-log [data-log=S1] [data-index='1'] .rl-entry")
    expect(entry).to_have_attribute(
        "title", re.compile(r"\(not known to be committed, not synced\)")
    )
    choices(notebook).get_by_text("S1's disk syncs").click()
    expect(note).to_have_text("", timeout=LIMIT_MS)
    expect(entry).to_have_attribute("title", re.compile(r"\(committed\)"))


def test_a_rule_that_forgets_its_answer_is_named_and_time_stands_still(notebook: Page):
    opened(notebook, FORGETFUL)
    sentence = (
        "the rule answer_request_vote (grant) returned None; it must return a RequestVoteReply"
    )
    expect(notebook.locator(".rl-status")).to_contain_text(sentence, timeout=LIMIT_MS)
    expect(button(notebook, "play")).to_be_visible()
    stopped = notebook.locator("[data-clock]").first.inner_text()
    button(notebook, "play").click()
    expect(notebook.locator(".rl-status")).to_contain_text("fork(at_ms=", timeout=LIMIT_MS)
    expect(notebook.locator("[data-clock]").first).to_have_text(stopped)

"""A prediction in a browser: answered by keyboard, played below the question, and found again when
the cell runs once more.
"""

import re

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button
from browser.notebook_page import PUT_CELLS, put, run_cell

DOCKED = """
from pathlib import Path

from raftcore import FIGURE_2, Cluster
from widgets import Lab
from widgets.course import predict

cluster = Cluster(size=3, config=FIGURE_2, logs={"S1": "1 1 1 1", "S2": "1 2", "S3": "1 2"})
lab = Lab(cluster, playing=False).dock()
predict("Who can win the election?", cluster)
"""

TWO_LEADERS = (
    "from widgets.course import predict\n"
    'predict("Two servers lead. Does this violate Raft\'s rules?", '
    "seed=1)"
)

ANOTHER_CLUSTER = """
from raftcore import Cluster
from widgets import Lab

lab = Lab(Cluster(), playing=False).dock()
"""

FORGET_ANSWERS = 'from pathlib import Path\nPath("predictions.json").unlink(missing_ok=True)'


def test_the_feedback_comes_into_view_and_each_question_names_its_options(notebook: Page):
    texts = ["Who can win the election?", "Who knows at once when the next command is committed?"]
    cells = [f"from widgets.course import predict\npredict({text!r}, seed=1)" for text in texts]
    put(notebook, FORGET_ANSWERS, *cells)
    for text in texts:
        expect(notebook.get_by_role("group", name=text)).to_have_count(1, timeout=LIMIT_MS)
    question = notebook.locator(".rl-prediction").last
    answer = question.get_by_role("button", name="Answer")
    answer.evaluate("button => button.scrollIntoView({ block: 'end' })")
    answer.click()
    expect(question.get_by_role("status")).to_be_in_viewport(ratio=0.98, timeout=LIMIT_MS)


def test_a_student_predicts_learns_why_and_watches(notebook: Page):
    put(notebook, FORGET_ANSWERS, DOCKED)
    question = notebook.locator(".rl-prediction")
    expect(question).to_contain_text("Who can win the election?", timeout=LIMIT_MS)
    question.get_by_role("button", name="S1").focus()
    notebook.keyboard.press("Space")
    expect(question.get_by_role("button", name="S1")).to_have_attribute("aria-pressed", "true")
    question.get_by_role("button", name="Answer").press("Enter")
    expect(question.get_by_role("status")).to_contain_text(
        "Correct answer: S2 and S3.", timeout=LIMIT_MS
    )
    expect(question.get_by_role("status")).to_contain_text("S1 can't win")

    question.get_by_role("button", name="Show it").click()
    story = notebook.locator(".rl-predict > [data-story=story]")
    caption = story.locator(".rl-caption .rl-texts")
    expect(caption).to_contain_text("becomes a candidate", timeout=LIMIT_MS)
    expect(caption).to_have_css("opacity", "1")
    expect(story.get_by_role("button", name="Next")).to_have_attribute("aria-disabled", "false")
    expect(story.locator(".rl-caption[data-arrived]")).to_contain_text("wins", timeout=LIMIT_MS)
    expect(story.locator(".rl-log [data-log=S2]")).to_be_visible()
    expect(story).to_be_in_viewport(ratio=0.98, timeout=LIMIT_MS)
    expect(notebook.locator("[data-do=play]:visible")).to_have_count(1)  # the docked lab waits

    put(notebook, DOCKED)
    expect(notebook.locator(".rl-prediction").get_by_role("status")).to_contain_text(
        re.compile("Not quite"), timeout=LIMIT_MS
    )

    put(notebook, TWO_LEADERS)
    expect(notebook.locator(".rl-situation [data-server=S1]")).to_be_visible(timeout=LIMIT_MS)
    ring = notebook.locator(".rl-situation .rl-ring").bounding_box()
    assert ring is not None
    assert ring["width"] >= 260, "the servers have no room"


@pytest.mark.parametrize(
    "text", ["At what time does the next election start?", "Which value will x have?"]
)
def test_shift_enter_leaves_a_question_in_view_with_its_picture(notebook: Page, text: str):
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    asking = f"from widgets.course import predict\npredict({text!r}, seed=1)"
    notebook.evaluate(PUT_CELLS, [ANOTHER_CLUSTER, asking, "# a long cell\n" * 40])
    run_cell(notebook, "dock()")
    expect(button(notebook, "play")).to_be_visible(timeout=LIMIT_MS)
    run_cell(notebook, text)
    expect(notebook.locator(".rl-situation [data-log=S1]")).to_be_visible(timeout=LIMIT_MS)
    question = notebook.locator(".rl-prediction")
    expect(question).to_contain_text("the cluster pictured above", timeout=LIMIT_MS)
    for part in (notebook.locator(".rl-situation"), question):
        expect(part).to_be_in_viewport(ratio=0.98, timeout=LIMIT_MS)

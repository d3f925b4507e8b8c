"""The rule editor runs the lab with a text, hunts with it, and names the line of each mistake."""

from collections.abc import Iterator

import pytest
from helpers.waiting import wait_until

from raftcore import FIGURE_2, PRODUCTION, Cluster
from widgets import Lab, RuleEditor, rule_editor
from widgets.rule_editor import RULES, source_of

VOTE = "answer_request_vote"


@pytest.fixture
def lab() -> Iterator[Lab]:
    with Lab(Cluster(size=3, config=PRODUCTION), playing=False) as lab:
        yield lab


@pytest.fixture
def editor(lab: Lab) -> RuleEditor:
    editor = RuleEditor(lab)
    wait_until(lambda: editor.state)
    return editor


def send(editor: RuleEditor, kind: str, source: str = "", rule: str = VOTE) -> None:
    editor._on_message(editor, {"type": kind, "rule": rule, "source": source}, [])


def hunt(editor: RuleEditor, source: str, rule: str = VOTE) -> None:
    send(editor, "StartHunt", source, rule)
    while editor.state["hunt_step"]:
        send(editor, "ContinueHunt")


@pytest.mark.parametrize("rule", RULES)
def test_an_unchanged_rule_has_no_counterexample(editor: RuleEditor, rule: str, monkeypatch):
    monkeypatch.setattr(rule_editor, "DEFAULT_RUNS", 3)
    hunt(editor, source_of(rule), rule)
    assert editor.state["status"].startswith("No violation in 3 runs")


@pytest.mark.slow
def test_the_suggested_change_has_a_counterexample_which_opens_in_the_lab(
    lab: Lab, editor: RuleEditor
):
    hunt(editor, editor.suggestion["text"])
    violation, scenario = lab.cluster.violations[0], lab.cluster.scenario
    assert violation.property == "Leader Completeness"
    assert (scenario.logs, scenario.term) == ({}, 0)
    narration = lab.children[1].children[0]
    wait_until(lambda: violation.sentence in str(narration.state))
    assert violation.property not in editor.state["status"] + lab.notice
    assert not lab.cluster.config.pre_vote
    assert not lab.playing
    assert Cluster.code_in_url(lab.cluster.to_url("site")) == editor.suggestion["text"]


def test_a_hunt_that_was_stopped_takes_no_further_step(lab: Lab, editor: RuleEditor):
    before = lab.cluster
    send(editor, "StartHunt", editor.suggestion["text"])
    for kind in ("StopHunt", "ContinueHunt", "ContinueHunt"):
        send(editor, kind)
    assert (editor.state["status"], editor.state["hunt_step"]) == ("The hunt was stopped.", 0)
    assert lab.cluster is before


@pytest.mark.parametrize(
    "source, error, line",
    [
        (f"def {VOTE}(me, request):\n    if me\n", "SyntaxError", 2),
        ("\n\nunknown", "NameError", 3),
        ("\nraise SystemExit", "SystemExit", 2),
        ("", "must define the function", 0),
        (f"def {VOTE}(me): ...", "does not accept", 0),
        (f"def {VOTE}(me, request):\n    1 / 0", "ZeroDivisionError", 2),
        (f"\ndef {VOTE}(me, request):\n    pass", "None", 2),
    ],
)
def test_a_mistake_is_reported_with_its_line_and_the_lab_goes_on(
    lab: Lab, editor: RuleEditor, source: str, error: str, line: int
):
    lab.speed = 10
    for act in (lambda: hunt(editor, source), lambda: send(editor, "RunRule", source)):
        act()
        wait_until(lambda: editor.state["error"])
        assert error in editor.state["error"]
        assert editor.state["line"] == line
    send(editor, "RunRule", source_of(VOTE))
    wait_until(lambda: lab.cluster.leader)
    assert (editor.state["error"], lab.notice, lab.cluster.config) == ("", "", FIGURE_2)

"""`try_it` puts a student's rule into the running lab, which pauses at the first difference from
Raft.
"""

import io
import pdb  # noqa: T100  a test answers its prompt
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import nbformat
import pytest
from helpers.notebooks import code_cells
from solutions.exercises import solutions

from raftcore import FIGURE_2, Cluster, Rules
from raftcore._support.lab_files import LABS
from raftcore.consensus.state import NodeState
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.handout import write_handout
from raftcore.course.grading import EXERCISES, Criterion, Exercise, Grade, Report
from raftcore.course.grading.cluster_runs import run_that_stops
from raftcore.course.grading.first_difference import run_before_difference
from raftcore.course.grading.solution import Solution
from raftcore.errors import ConfigError, ServerNotFound
from raftcore.narration import narrate
from raftcore.vocabulary.actions import Submit, SwapRules
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.events import AppendRefused
from raftcore.vocabulary.messages import AppendEntriesReply, RequestVote, RequestVoteReply
from widgets import Lab, Step, Story
from widgets.course import try_it
from widgets.jupyter import cell_outputs
from widgets.jupyter.dock_pane import dock_pane

RIGHT = next(function for _, function in solutions("01", "RIGHT"))


def refuse_all(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, vote_granted=False)


def broken(me: NodeState, request: RequestVote) -> RequestVoteReply:
    raise LookupError(request.candidate_id)


@pytest.fixture
def lab() -> Iterator[Lab]:
    with Lab(Cluster(3, seed=2, config=FIGURE_2), playing=False) as lab:
        yield lab


def play(lab: Lab, span_ms: float) -> None:
    """Click Play, and let time pass as the lab's own thread does."""
    assert not lab.playing, "a person could miss the first difference"
    lab.play()
    for _ in range(int(span_ms / 10)):
        lab._player.advance(10)


@pytest.mark.slow
@pytest.mark.parametrize(
    "wrong, said",
    [
        (refuse_all, "refused S2 a vote in term 1; Raft grants it"),
        (broken, "raised LookupError: S2"),
    ],
)
@pytest.mark.usefixtures("_fewer_runs")
def test_the_lab_pauses_at_the_first_difference_and_the_next_try_starts_before_it(
    lab: Lab, wrong: Callable[..., Any], said: str
) -> None:
    try_it(answer_request_vote=wrong)
    play(lab, 1_000)
    difference = lab.cluster.rule_difference
    assert difference is not None
    assert not lab.playing
    assert f"answer_request_vote ({wrong.__name__}) {said}" in difference.sentence
    assert "answer_request_vote" in lab.notice

    try_it(answer_request_vote=RIGHT)
    assert lab.cluster.rule_difference is None
    assert difference.at_ms - 1 < lab.cluster.scenario.actions[-1].at_ms < difference.at_ms
    play(lab, 1_000)
    assert lab.notice == ""
    assert lab.cluster.leader is not None


@pytest.mark.usefixtures("_fewer_runs")
def test_after_a_rule_that_is_not_deterministic_the_next_try_starts_where_the_first_did(
    lab: Lab,
) -> None:
    answered = set()

    def once_a_term(me: NodeState, request: RequestVote) -> RequestVoteReply:
        is_first = request.term not in answered
        answered.add(request.term)
        return RIGHT(me, request) if is_first else refuse_all(me, request)

    began_ms = lab.cluster.now_ms
    try_it(answer_request_vote=once_a_term)
    answered.clear()  # of the calls in which try_it has looked ahead
    play(lab, 1_000)
    assert lab.cluster.rule_difference is not None

    try_it(answer_request_vote=RIGHT)
    assert lab.cluster.now_ms == began_ms
    play(lab, 1_000)
    assert lab.notice == ""
    assert lab.cluster.leader is not None


@pytest.mark.slow
@pytest.mark.parametrize(
    "mistake", ["votes twice", "ignores the logs", "returns nothing when it refuses"]
)
def test_a_mistake_that_the_run_of_the_lab_never_reaches_is_shown_in_another_run(
    lab: Lab, mistake: str
) -> None:
    cluster, trace = lab.cluster, lab.cluster.trace
    try_it(answer_request_vote=dict(solutions("01", "WRONG"))[mistake])
    assert cluster.trace is trace
    assert lab.cluster.rule_difference is None
    play(lab, 50)
    assert lab.cluster.rule_difference is not None

    try_it(answer_request_vote=RIGHT)
    play(lab, 50)
    assert lab.notice == ""


@pytest.mark.slow
@pytest.mark.parametrize("number", EXERCISES)
@pytest.mark.usefixtures("_fewer_runs")
def test_a_right_function_is_shown_no_other_run(number: str) -> None:
    _, right = next(solutions(number, "RIGHT"))
    assert (
        run_before_difference(EXERCISES[number], Rules(**{EXERCISES[number].rule: right})) is None
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    "number, mistake",
    [
        ("01", "ignores the logs"),
        ("02", "tells its own term"),
        ("03", "does nothing"),
        ("04", "never commits"),
        ("05", "ignores refusals"),
        ("06", "waits for all"),
        ("07", "applies nothing"),
        ("08", "answers at once"),
        ("09", "never installs"),
    ],
)
def test_a_common_mistake_is_shown_in_a_small_run_with_plain_writes(
    number: str, mistake: str
) -> None:
    exercise = EXERCISES[number]
    wrong = dict(solutions(number, "WRONG"))[mistake]
    cluster = run_before_difference(exercise, Rules(**{exercise.rule: wrong}))
    assert cluster is not None
    cluster.run_for(50)
    assert cluster.rule_difference is not None
    assert len(cluster.server_ids) == 3
    commands = [it.command for it in cluster.scenario.actions if isinstance(it, Submit)]
    assert all(isinstance(command, Set | Get) for command in commands)


@pytest.mark.slow
@pytest.mark.parametrize(
    "rule, body, differs",
    [
        ("has_lost_majority", "return False", True),
        (
            "has_lost_majority",
            "return me.now_ms - me.leader_state.quorum_heard_ms > me.max_timeout_ms",
            False,
        ),
        ("start_leading", "me.become_leader()", True),
        ("is_removed", "return False", True),
    ],
)
def test_the_notebook_of_a_teachers_exercise_tries_the_function(
    rule: str, body: str, differs: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    criterion = Criterion("Do as Raft does", "the paper says so", "§5", 15, lambda _call: True)
    given = f"def {rule}(me):\n    pass"
    exercise = Exercise(
        number="10", rule=rule, title="Ours", section="§5", given=given, criteria=(criterion,)
    )
    monkeypatch.setitem(EXERCISES, "10", exercise)
    write_handout(Course(assignments=(Assignment("a", exercises=("10",)),)), tmp_path / "handout")
    starter, trial, _grade = code_cells(str(tmp_path / f"handout/a/10_{rule}.ipynb"))
    names: dict[str, Any] = {}
    exec(f"{starter.replace('pass', body)}\n{trial}", names)
    with names["lab"] as lab:
        play(lab, 1_000)
        assert (rule in lab.notice) == differs
    dock_pane.close()


def test_a_wrong_refusal_is_not_explained_by_a_conflict_that_does_not_exist() -> None:
    def refuse(me, request):
        return AppendEntriesReply(me.current_term, me.id, False)

    cluster = Cluster(3, config=FIGURE_2, rules=Rules(answer_append_entries=refuse))
    cluster.run_for(400)
    refusal = next(event for event in cluster.trace if isinstance(event, AppendRefused))
    assert "matches" in narrate(cluster.trace, cluster.trace.position_at(refusal.at_ms)).text


def test_a_report_shows_its_run_beside_the_notebook() -> None:
    found = run_that_stops(EXERCISES["01"], Solution(EXERCISES["01"], broken))
    with Report(Grade("answer_request_vote", ()), lambda: found).show() as shown:
        assert dock_pane.shown is shown
    dock_pane.close()


def test_a_rule_can_be_tried_on_one_server_alone(lab: Lab) -> None:
    try_it(answer_request_vote=refuse_all)
    try_it(answer_request_vote=RIGHT, server="S2")
    swaps = [
        (it.server, [rule.rule for rule in it.rules])
        for it in lab.cluster.scenario.actions[-2:]
        if isinstance(it, SwapRules)
    ]
    assert swaps == [(None, []), ("S2", ["answer_request_vote"])]


@pytest.mark.usefixtures("_fewer_runs")
def test_it_opens_a_lab_if_there_is_none() -> None:
    for output in cell_outputs.all_outputs():  # of other tests
        output.close()
    try_it(answer_request_vote=RIGHT)
    opened = dock_pane.shown
    assert isinstance(opened, Lab)
    opened.close()
    dock_pane.close()


def test_an_open_story_keeps_its_run(lab: Lab) -> None:
    cluster, before = lab.cluster, lab.cluster.trace
    story = Story("The start", Cluster(3), [Step(0, "There is no leader yet.")])
    with story.lab() as story_lab:
        try_it("S1", answer_request_vote=RIGHT)
        assert story_lab.cluster is story.run
    assert lab.cluster is cluster
    assert cluster.trace is not before


def test_bad_arguments_are_refused_and_change_nothing(lab: Lab) -> None:
    before = lab.cluster.trace
    with pytest.raises(ConfigError, match=r"write try_it\(answer_request_vote=mine\)"):
        try_it()
    with pytest.raises(ConfigError, match="did you mean 'answer_request_vote'"):
        try_it(answer_vote=RIGHT)
    with pytest.raises(ConfigError, match="answer_request_vote"):
        try_it(answer_request_vote=len)
    with pytest.raises(ServerNotFound):
        try_it(answer_request_vote=RIGHT, server="S9")
    assert lab.cluster.trace is before


@pytest.mark.slow
@pytest.mark.usefixtures("_fewer_runs")
def test_a_search_that_finds_no_difference_points_to_grade(lab: Lab, capsys):
    try_it(answer_request_vote=RIGHT)

    assert "`grade`" in capsys.readouterr().out


@pytest.mark.parametrize("wrong", [refuse_all, broken])
def test_the_debugging_steps_of_exercise_01_stop_only_in_the_wrong_call(
    lab: Lab,
    wrong: Callable[..., Any],
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    def with_pdb(me: NodeState, request: RequestVote) -> Any:
        pdb.Pdb(nosigint=True, readrc=False).set_trace()
        return refuse_all(me, request)

    notebook = nbformat.read(LABS / "exercises/01_answer_request_vote.ipynb", as_version=4)
    section = next(cell.source for cell in notebook.cells if "set_trace" in cell.source)
    steps = section.split("```")[1].removeprefix("python")
    try_it(answer_request_vote=wrong)
    play(lab, 1_000)
    difference = lab.cluster.rule_difference
    assert difference is not None

    monkeypatch.setattr(sys, "stdin", io.StringIO("p me.now_ms\ncontinue\n"))
    tracer = sys.gettrace()  # pdb removes the tracer of a coverage tool.
    exec(steps, {"try_it": try_it, "lab": lab, "answer_request_vote": with_pdb})
    sys.settrace(tracer)
    assert f"(Pdb) {difference.at_ms}" in capsys.readouterr().out

"""A teacher's exercise on any rule is graded fairly, or is refused at once with the reason."""

import inspect
import re
from collections.abc import Callable
from types import FunctionType
from typing import Any

import pytest
from helpers.paths import ROOT
from helpers.samples import sample
from msgspec.structs import replace
from solutions.exercises import answer_read, compiled

from raftcore import ConfigError, Rules
from raftcore.course import EXERCISES, Criterion, Exercise
from raftcore.course.grading.grade import find_exercise, grade_solution
from raftcore.course.grading.report import Report
from raftcore.course.grading.solution import Solution
from raftcore.course.grading.suitable_rules import SUITABLE, UNSUITABLE

EVERY_CALL = Criterion("Do as Raft does", "the paper says so", "§5", 15, lambda _call: True)

FROM_THE_PAPER = {
    "is_quorum": """
def is_quorum(configuration, servers):
    groups = configuration.voter_groups
    return all(2 * len(servers & set(group)) > len(group) for group in groups)
""",
    "start_leading": """
def start_leading(me):
    me.become_leader()
    me.log.append(Entry(me.current_term))
""",
    "answer_pre_vote": """
def answer_pre_vote(me, request):
    is_later = request.next_term > me.current_term
    theirs = (request.last_log_term, request.last_log_index)
    granted = is_later and theirs >= (me.log.last_term, me.log.last_index)
    return PreVoteReply(me.current_term, request.next_term, me.id, granted)
""",
    "answer_client_request": """
def answer_client_request(me, request):
    client, number = request.client_id, request.sequence_num
    if me.role != "leader":
        return ClientReply(client, number, me.id, ok=False, leader_id=me.leader_id)
    me.log.append(Entry(me.current_term, request.command, client, number, request.session_id))
""",
    "is_removed": """
def is_removed(me):
    is_committed = me.log.configuration_index <= me.commit_index
    return me.id not in me.configuration.all_voters and is_committed
""",
    "has_lost_majority": """
def has_lost_majority(me):
    return me.now_ms - me.leader_state.quorum_heard_ms > me.max_timeout_ms
""",
}
"""Answers that know nothing of our implementation, for the rules without a built-in exercise."""

MISTAKES = {
    "is_quorum": ("all(", "any("),
    "start_leading": ("me.log.append(Entry(me.current_term))", "pass"),
    "answer_pre_vote": ("theirs >=", "theirs >"),
    "answer_client_request": ("Entry(me.current_term,", "Entry(1,"),
    "is_removed": ("<= me.commit_index", "== me.commit_index"),
    "has_lost_majority": ("me.max_timeout_ms", "me.heartbeat_ms"),
}


def stub(rule: str) -> str:
    return f"def {rule}(*arguments):\n    pass"


def exercise_on(rule: str, **changes: Any) -> Exercise:
    """An exercise with only what the guide requires."""
    fields: dict[str, Any] = {"given": stub(rule), "criteria": (EVERY_CALL,)} | changes
    return Exercise(number="10", rule=rule, title="Ours", section="§5", **fields)


def graded(exercise: Exercise, function: Callable[..., Any]) -> Report:
    return grade_solution(exercise, Solution(exercise, function))


def test_each_rule_is_suitable_or_has_a_reason_why_not() -> None:
    assert sorted([*SUITABLE, *UNSUITABLE]) == sorted(Rules.__struct_fields__)
    built_in = [exercise.rule for exercise in EXERCISES.values()]
    assert sorted([*built_in, *FROM_THE_PAPER]) == sorted(SUITABLE)


@pytest.mark.parametrize("rule", UNSUITABLE)
def test_an_unsuitable_rule_is_refused_at_once_with_the_reason(rule: str) -> None:
    with pytest.raises(ConfigError, match=f"{rule}.*{re.escape(UNSUITABLE[rule])}.*is_quorum"):
        exercise_on(rule)


@pytest.mark.slow
@pytest.mark.parametrize("rule", sample(SUITABLE, every=4))
@pytest.mark.usefixtures("_fewer_runs")
def test_a_copy_of_the_built_in_rule_earns_all_points_and_a_stub_none(rule: str) -> None:
    built_in = getattr(Rules(), rule)
    copy = FunctionType(built_in.__code__.replace(), built_in.__globals__)
    exercise = exercise_on(rule)
    report = graded(exercise, copy)
    assert (report.points, report.grade.not_reached) == (20, ()), report
    assert graded(exercise, exercise.given_names()[rule]).points == 0


@pytest.mark.slow
@pytest.mark.parametrize("rule", FROM_THE_PAPER)
@pytest.mark.usefixtures("_fewer_runs")
def test_the_papers_rule_earns_all_points_and_a_mistake_does_not(rule: str) -> None:
    exercise = exercise_on(rule)
    source = FROM_THE_PAPER[rule]
    right = graded(exercise, compiled(f"right {rule}", source, rule))
    assert right.points == 20, right
    wrong = graded(exercise, compiled(f"wrong {rule}", source.replace(*MISTAKES[rule]), rule))
    assert wrong.points <= 5
    assert bool(wrong.grade.why_unsafe) == (rule in ("is_quorum", "answer_client_request"))
    assert EVERY_CALL.because in wrong.first_difference


@pytest.mark.slow
@pytest.mark.usefixtures("_fewer_runs")
def test_an_exercise_on_reads_asks_only_for_read_index() -> None:
    solution = compiled("right answer_read", answer_read.SOURCE, "answer_read")
    report = graded(exercise_on("answer_read"), solution)
    assert report.points == 20, report


@pytest.mark.parametrize(
    "rule, changes, facts",
    [
        ("is_quorom", {}, "is_quorom.*is_quorum"),
        ("is_quorum", {"given": "def mine(a, b): pass"}, "given.*def is_quorum"),
        ("is_quorum", {"criteria": EVERY_CALL}, "criteria.*Criterion"),
    ],
)
def test_a_malformed_exercise_is_refused_at_once(
    rule: str, changes: dict[str, Any], facts: str
) -> None:
    with pytest.raises(ConfigError, match=facts):
        exercise_on(rule, **changes)


@pytest.mark.parametrize(
    "criterion, facts",
    [
        (Criterion("Ours", "why", "§5", 5, lambda call: call.me.votez), "'Ours'.*votez"),
        (Criterion("Ours", "{me.votez} says so", "§5", 5, lambda _call: True), "'Ours'.*votez"),
        pytest.param(
            Criterion("Ours", "why", "§5", 5, lambda _call: False),
            "'Ours'.*none of",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_a_teachers_mistake_is_an_error_and_not_the_students_zero(
    criterion: Criterion, facts: str
) -> None:
    exercise = exercise_on("start_leading", criteria=[criterion, EVERY_CALL])
    right = compiled("right", FROM_THE_PAPER["start_leading"], "start_leading")
    with pytest.raises(ConfigError, match=facts):
        graded(exercise, right)


def test_two_added_exercises_on_one_rule_are_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    ours = exercise_on("start_election")
    monkeypatch.setitem(EXERCISES, "10", ours)
    assert find_exercise({"start_election": print}) is ours
    monkeypatch.setitem(EXERCISES, "11", replace(ours, number="11"))
    with pytest.raises(ConfigError, match=r"10 and 11.*start_election"):
        find_exercise({"start_election": print})


def test_the_guide_offers_the_suitable_rules_with_their_parameters() -> None:
    guide = (ROOT / "docs/teach/exercises.md").read_text("utf-8")
    offered = dict(re.findall(r"^\| `(\w+)\((.*?)\)`", guide, re.MULTILINE))
    assert offered.keys() == FROM_THE_PAPER.keys()
    for rule, parameters in offered.items():
        expected = inspect.signature(getattr(Rules(), rule)).parameters
        assert parameters.split(", ") == list(expected)

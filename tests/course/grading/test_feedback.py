"""A report, its run and "Try it" describe the same mistake, with names that a student can write."""

import re
from functools import cache
from itertools import product

import pytest
from helpers.samples import sample
from solutions.exercises import COMMON_MISTAKES, changed, compiled, solutions
from solutions.exercises import advance_commit_index as commit_texts
from solutions.exercises import answer_request_vote as vote_texts
from solutions.exercises import start_election as election_texts

from raftcore import Rules
from raftcore.checks.violation import RuleDifference
from raftcore.course.exams.harm_runs import HARMS
from raftcore.course.grading import EXERCISES, grade
from raftcore.course.grading.explaining_rules import rules_for_mistake
from raftcore.course.grading.first_difference import run_before_difference
from raftcore.course.grading.grade import Comparison
from raftcore.course.grading.recorded_calls import case_of, recorded_calls
from raftcore.course.grading.solution import Solution

pytestmark = pytest.mark.slow

WRONG = [
    (number, name)
    for number in ("01", "02", "04", "05", "06")
    for name, _ in solutions(number, "WRONG")
    if name not in COMMON_MISTAKES
]


def function_of(number: str, source: str):
    return compiled("feedback.py", source, EXERCISES[number].rule)


def wrong_function(number: str, name: str):
    return dict(solutions(number, "WRONG"))[name]


@cache
def compared(number: str, name: str) -> Comparison:
    return Comparison(EXERCISES[number], Solution(EXERCISES[number], wrong_function(number, name)))


def without_numbers(text: str) -> str:
    return re.sub(r"\d+", "N", text)


@pytest.mark.parametrize("number, name", sample(WRONG, every=7))
def test_a_report_names_only_fields_that_exist(number: str, name: str) -> None:
    me = recorded_calls(EXERCISES[number])[0].me
    for result in compared(number, name).results():
        fields = re.findall(r"(?:left|lowered) me\.(\w+)", result.text)
        assert all(hasattr(me, field) for field in fields), result.text


def test_the_limit_of_next_index_is_not_attributed_to_the_paper() -> None:
    def goes_back_too_far(me, reply):
        if not me.progress or reply.term != me.current_term:
            return
        follower = me.progress[reply.follower_id]
        if reply.success:
            follower.match_index = max(follower.match_index, reply.match_index)
            follower.next_index = follower.match_index + 1
        else:
            follower.next_index = max(1, follower.next_index - 1)

    exercise = EXERCISES["05"]
    sentence = Comparison(exercise, Solution(exercise, goes_back_too_far)).first_difference
    assert "this lab" in sentence
    assert "Figure 2" not in sentence


def test_a_line_that_leaves_a_field_as_it_was_shows_its_value() -> None:
    source = changed(election_texts.SOURCE, ("me.votes = {me.id}", "me.votes.add(me.id)"))
    path = Comparison(EXERCISES["02"], Solution(EXERCISES["02"], function_of("02", source))).path()
    assert re.search(r"me.votes.add\(me.id\)\s+# \w+ votes=\{'S\d', 'S", path)


def test_of_two_mistakes_the_report_and_its_run_show_the_costlier() -> None:
    also_refuses_shorter_logs = f"{vote_texts.BEHIND} or request.last_log_index < me.log.last_index"
    change = (vote_texts.TIMER, "", vote_texts.BEHIND, also_refuses_shorter_logs)
    report = grade(answer_request_vote=function_of("01", changed(vote_texts.SOURCE, change)))
    assert "the later term wins" in report.first_difference
    assert report.counterexample
    difference = report.counterexample.cluster().rule_difference
    assert isinstance(difference, RuleDifference)
    assert "the later term wins" in difference.reason


def test_the_run_passes_over_another_mistake_with_the_same_effect() -> None:
    exercise = EXERCISES["01"]
    change = (vote_texts.BEHIND, f"not ({vote_texts.BEHIND})")
    solution = Solution(exercise, function_of("01", changed(vote_texts.SOURCE, change)))
    mistakes = Comparison(exercise, solution).first_wrong_calls.values()
    assert len(mistakes) > 1
    for mistake, other in product(mistakes, repeat=2):
        reference = rules_for_mistake(exercise, *mistake)
        explain = reference.explainer(exercise.rule, other.call.arguments)
        is_same_case = case_of(exercise, other.call) == case_of(exercise, mistake.call)
        if mistake is other or not is_same_case:
            assert bool(explain(other.call.departure(other.actual))) == is_same_case


@pytest.mark.parametrize(
    "number, name",
    sample(
        [("04", "always truncates"), ("01", "votes twice"), ("06", "counts old terms")], every=3
    ),
)
def test_the_run_of_an_unsafe_function_shows_harm(number: str, name: str) -> None:
    report = grade(**{EXERCISES[number].rule: wrong_function(number, name)})
    assert report.grade.why_unsafe
    assert report.counterexample
    assert report.counterexample.violation.property in HARMS
    assert not re.search(r"at [\d,.]+ ms", str(report)), "that is a moment of another run"


def test_a_criterion_that_two_other_mistakes_break_together_says_so() -> None:
    change = (*commit_texts.WRONG["counts old terms"], "me.synced_index", "me.log.last_index")
    function = function_of("06", changed(commit_texts.SOURCE, change))
    results = Comparison(EXERCISES["06"], Solution(EXERCISES["06"], function)).results()
    excused = [result.name for result in results if "other mistakes" in result.text]
    assert excused == ["Wait for a majority"]


@pytest.mark.parametrize(
    "number, name, field",
    [
        ("01", "votes twice", "me.voted_for"),
        ("05", "believes a late reply", "match_index"),
        ("06", "waits for all", "match_index"),
    ],
)
def test_trying_gives_the_reason_and_the_values_of_the_grade(
    number: str, name: str, field: str
) -> None:
    exercise = EXERCISES[number]
    cluster = run_before_difference(
        exercise, Rules(**{exercise.rule: wrong_function(number, name)})
    )
    assert cluster
    cluster.run_for(50)
    difference = cluster.rule_difference
    assert isinstance(difference, RuleDifference)
    _, _, reason = difference.reason.partition("because ")
    assert reason
    assert without_numbers(reason) in without_numbers(compared(number, name).first_difference)
    assert any(field in given for given, _ in difference.given)


def also_commit_what_all_have(me):
    stored = sorted([peer.match_index for peer in me.progress.values()] + [me.synced_index])
    on_majority = stored[(len(stored) - 1) // 2]
    if on_majority > me.commit_index and me.log.term_at(on_majority) == me.current_term:
        me.commit_index = on_majority
    me.commit_index = max(me.commit_index, stored[0])


def test_a_safe_shortcut_is_called_safe() -> None:
    """An entry that every server has can't be replaced (§5.4.2)."""
    report = " ".join(str(grade(advance_commit_index=also_commit_what_all_have)).split())
    assert "every server has is safe, but Raft does without" in report, report

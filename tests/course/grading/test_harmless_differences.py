"""A harmless habit costs nothing, and a safe function is not called unsafe."""

from importlib import import_module
from textwrap import indent

import pytest
from solutions.exercises import Change, changed, compiled

from raftcore.course import EXERCISES
from raftcore.course.grading.cluster_runs import run_clusters
from raftcore.course.grading.grade import Comparison, grade_solution
from raftcore.course.grading.solution import Solution

pytestmark = pytest.mark.slow


def before(line: str, code: str) -> Change:
    """The change that inserts code before the line of the function that begins like this."""
    return f"\n    {line}", f"\n{indent(code, '    ')}\n    {line}"


REPEAT_VOTE = """
if me.voted_for == request.candidate_id:
    me.reset_election_timer()
    return RequestVoteReply(me.current_term, me.id, True)
"""

AS_NUMBERS = ("True", "1", "False", "0")

HABITS: dict[tuple[str, str], Change] = {
    ("01", "writes 1 and 0"): AS_NUMBERS,
    ("01", "refuses with None"): ("False", "None"),
    ("01", "repeats a vote whatever the logs"): before("if me.voted_for", REPEAT_VOTE),
    ("02", "returns the state"): ("last_term))", "last_term))\n    return me"),
    ("02", "writes the role as text"): ("CANDIDATE", "'candidate'"),
    ("02", "relies on being a voter, as the notebook says"): before(
        "for voter", "list(me.configuration.all_voters).remove(me.id)"
    ),
    ("03", "returns the votes"): ("voter_id)", "voter_id)\n    return me.votes"),
    ("04", "writes 1, 0 and the role as text"): (*AS_NUMBERS, "FOLLOWER", "'follower'"),
    ("05", "returns a text"): ("return", "return 'ignored'"),
    ("06", "returns the index"): ("= index", "= index\n    return me.commit_index"),
    ("07", "writes 1 and 0"): AS_NUMBERS,
    ("08", "writes 0"): ("False", "0"),
    ("09", "writes 1 and 0"): AS_NUMBERS,
}

ALSO_COMMIT = """
        stored = {name: progress.match_index for name, progress in me.progress.items()}
        index = me.quorum_index(stored | {me.id: me.synced_index})
        if index > me.commit_index and me.log.term_at(index) == me.current_term:
            me.commit_index = index
    else:"""

WHOLE_LOG = """
if me.log.last_term == request.term:
    last_new_index = me.log.last_index
"""

SKIP_SNAPSHOT = """
if index <= me.commit_index or me.log.has(index, request.last_included_term):
    me.commit_to(index)
    return InstallSnapshotReply(me.current_term, me.id, index, 0, True)
"""

SAFE: dict[tuple[str, str], Change] = {
    ("01", "repeats a vote whatever the term"): before("if request.term", REPEAT_VOTE),
    ("03", "leads with a majority"): (
        "voter_id)",
        "voter_id)\n        if me.is_quorum(me.votes): me.become_leader()",
    ),
    ("04", "confirms all entries of this leader"): before("if request.leader_commit", WHOLE_LOG),
    ("04", "refuses heartbeats"): ("if not me.log", "if not request.entries or not me.log"),
    ("05", "also commits"): ("\n    else:", ALSO_COMMIT),
    ("06", "commits what every server has"): before(
        "if index", "me.commit_to(min(reached.values()))"
    ),
    ("09", "needs no snapshot of its own entries"): before("if request.term", SKIP_SNAPSHOT),
}


def solution_with(number: str, change: Change) -> Solution:
    exercise = EXERCISES[number]
    source = changed(import_module(f"solutions.exercises.{exercise.rule}").SOURCE, change)
    return Solution(exercise, compiled("mine.py", source, exercise.rule))


@pytest.mark.parametrize("number, habit", HABITS)
def test_a_harmless_habit_meets_all_criteria(number: str, habit: str) -> None:
    comparison = Comparison(EXERCISES[number], solution_with(number, HABITS[number, habit]))
    assert not comparison.first_difference
    assert sum(result.points for result in comparison.results()) == 15


@pytest.mark.parametrize(
    "number, habit", [("01", "repeats a vote whatever the logs"), ("06", "returns the index")]
)
@pytest.mark.usefixtures("_fewer_runs")
def test_it_costs_nothing_in_clusters_either(number: str, habit: str) -> None:
    report = grade_solution(EXERCISES[number], solution_with(number, HABITS[number, habit]))
    assert (report.points, report.first_difference) == (20, "")


def test_a_role_as_text_costs_nothing_more_if_the_function_raises_later() -> None:
    typo = ("me.send", "me.sned")
    points = []
    for change in (typo, (*typo, *HABITS["02", "writes the role as text"])):
        comparison = Comparison(EXERCISES["02"], solution_with("02", change))
        points.append([result.points for result in comparison.results()])
    assert points[0] == points[1]


@pytest.mark.parametrize("statement", ["return index", "pass"])
def test_a_returned_value_is_mentioned_if_the_state_is_wrong(statement: str) -> None:
    solution = solution_with("06", ("me.commit_index = index", statement))
    sentence = Comparison(EXERCISES["06"], solution).first_difference
    assert "me.commit_index" in sentence
    assert ("return" in sentence) == ("return" in statement)


@pytest.mark.parametrize("number, name", SAFE)
@pytest.mark.usefixtures("_fewer_runs")
def test_a_safe_shortcut_is_not_called_unsafe(number: str, name: str) -> None:
    report = grade_solution(EXERCISES[number], solution_with(number, SAFE[number, name]))
    assert not report.grade.why_unsafe, report


def test_repeating_a_vote_that_was_recorded_but_refused_is_unsafe() -> None:
    early_vote = before("if (request.last_log_term", "me.voted_for = request.candidate_id")
    change = (*before("if me.voted_for", REPEAT_VOTE), *early_vote)
    assert Comparison(EXERCISES["01"], solution_with("01", change)).unsafe_call


def test_so_is_repeating_a_vote_that_was_recorded_for_an_earlier_term() -> None:
    stale = "request.term < me.current_term:"
    early_vote = (stale, f"{stale}\n        me.voted_for = me.voted_for or request.candidate_id")
    change = (*before("if me.voted_for", REPEAT_VOTE), *early_vote)
    assert Comparison(EXERCISES["01"], solution_with("01", change)).unsafe_call


@pytest.mark.parametrize("copies", [2, 3])
def test_committing_after_a_reply_is_unsafe_with_a_fixed_majority(copies: int) -> None:
    majority = "me.quorum_index(stored | {me.id: me.synced_index})"
    fixed_majority = f"sorted([*stored.values(), me.synced_index])[-{copies}:][0]"
    change = (*SAFE["05", "also commits"], majority, fixed_majority)
    assert Comparison(EXERCISES["05"], solution_with("05", change)).unsafe_call


def test_a_run_that_deletes_committed_entries_is_unsafe() -> None:
    change = before("me.follow", "if me.snapshot: install_snapshot(me, me.snapshot)")
    assert run_clusters(EXERCISES["09"], solution_with("09", change)).is_unsafe

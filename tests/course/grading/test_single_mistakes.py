"""In every exercise, a mistake costs the points that name it, and the paper earns nine tenths."""

from collections.abc import Callable
from functools import cache
from importlib import import_module
from itertools import combinations
from types import ModuleType

import pytest
from msgspec.structs import replace
from solutions.exercises import Change, changed, compiled

from raftcore.course import EXERCISES, Criterion
from raftcore.course.grading import Report, grade
from raftcore.course.grading.exercise import RecordedCall
from raftcore.course.grading.grade import Comparison, grade_solution
from raftcore.course.grading.solution import Solution

pytestmark = pytest.mark.slow

MISTAKES = {
    "01": {
        "votes in an earlier term": ["Refuse a candidate"],
        "votes twice": ["Vote for one"],
        "ignores the logs": ["Refuse a log", "Refuse a shorter"],
        "compares only the lengths": ["Refuse a log", "Vote for a shorter"],
        "compares only the last terms": ["Refuse a shorter"],
        "refuses if one is behind": ["Vote for a shorter"],
        "does not repeat its vote": ["Repeat"],
        "refuses an equal log": ["Vote for a log"],
        "answers in the candidate's name": ["Otherwise"],
        "forgets its vote": ["Remember"],
        "saves the vote before it checks the log": ["Remember"],
        "does not restart the timer": ["Restart"],
        "always restarts the timer": ["Restart"],
        "refuses a longer log": ["Otherwise"],
    },
    "02": {
        "stays in its term": ["Start"],
        "skips a term": ["Start"],
        "stays a follower": ["Become"],
        "does not vote for itself": ["Begin"],
        "does not count its own vote": ["Begin"],
        "does not restart the timer": ["Restart"],
        "tells its own term": ["Request"],
        "asks itself": ["Request"],
        "asks the learners, too": ["Do not ask"],
        "asks only the old voters": ["Ask both"],
        "commits its log": ["Change nothing"],
    },
    "03": {
        "stops at three votes": ["Count a vote"],
        "counts refusals": ["Ignore a refusal"],
        "counts votes of earlier terms": ["Ignore a vote"],
        "counts repeated votes": ["Count each"],
        "is elected again by a late vote": ["Ignore votes"],
    },
    "04": {
        "answers with the leader's term": ["Refuse a leader"],
        "accepts a gap": ["Refuse entries after a gap"],
        "does not look at the previous entry": ["Refuse entries after an entry"],
        "refuses heartbeats": ["Accept"],
        "keeps conflicting entries": ["Replace"],
        "stores nothing": ["Replace", "Append"],
        "always truncates": ["Accept", "Keep"],
        "commits all that it has": ["Commit"],
        "never commits": ["Commit"],
        "does not restart the timer": ["Follow"],
        "stays a candidate": ["Follow"],
        "forgets its vote": ["Follow"],
    },
    "05": {
        "fails where it does not lead": ["Ignore replies when"],
        "ignores the term": ["Ignore replies of"],
        "decrements nextIndex without a limit": ["After a late"],
        "forgets matchIndex after a refusal": ["After a late", "After a refusal", "Try"],
        "ignores refusals": ["Try"],
        "believes a late reply": ["Never"],
        "does not raise matchIndex": ["Raise"],
        "does not raise nextIndex": ["Raise"],
    },
    "06": {
        "counts old terms": ["Do not count"],
        "counts what is not on the disk": ["Count your own"],
        "ignores the configuration": ["Count the voters"],
        "counts only the old voters": ["Count the voters"],
        "waits for all": ["Commit"],
        "does not count itself": ["Commit"],
        "commits one entry": ["Commit"],
        "lowers the commit index": ["Wait"],
        "takes half for a majority": ["Count the voters", "Commit", "Wait"],
    },
    "07": {
        "applies commands of an expired session": ["Refuse a command whose"],
        "answers without the value": ["Repeat the value"],
        "applies the latest again": ["Repeat the value", "Repeat the result"],
        "applies earlier commands again": ["Refuse a command older"],
        "expects each number in turn": ["Let"],
    },
    "08": {
        "does not name the leader": ["Refuse"],
        "does not wait for a commit": ["First"],
        "answers at once": ["Wait"],
        "waits for a round that was sent before": ["Wait"],
    },
    "09": {
        "accepts an earlier term": ["Refuse"],
        "installs old snapshots": ["Answer at once"],
        "accepts a gap": ["Write only"],
        "accepts a chunk twice": ["Write only"],
        "keeps the chunks of another snapshot": ["Start over"],
        "installs the first chunk": ["Wait"],
        "installs only the last chunk": ["Install"],
        "does not follow the leader": ["Follow"],
    },
}
"""Wrong solutions of tests/solutions, with the first words of each criterion that they break."""

NO_PAIRS = {
    ("does not raise matchIndex", "does not raise nextIndex"),  # an empty branch is not Python
    ("does not count itself", "takes half for a majority"),  # one too few and one too many cancel
    ("stops at three votes", ("votes.add", "votes.append")),  # it rightly skips repeated votes
}

TYPING_ERRORS = {
    "01": ("reset_election_timer", "reset_timer"),
    "02": ("me.send", "me.sent"),
    "03": ("votes.add", "votes.append"),
    "04": ("log.merge", "log.merg"),
    "05": ("reply.match_index + 1", "reply.matchIndex + 1"),
    "06": ("me.commit_index = index", "me.commit(index)"),
    "07": ("return None", "return none"),
    "08": ("await_round", "wait_round"),
    "09": ("request.data", "request.bytes"),
}
"""Changes that make a function raise in the usual case."""

FROM_THE_PAPER: dict[str, list[str | tuple[str, ...]]] = {
    "01": [],
    "02": ["asks the learners, too"],
    "03": [],
    "04": ["copies step 5 word for word"],
    "05": ["believes a late reply", "decrements nextIndex without a limit"],
    "06": ["counts what is not on the disk", "ignores the configuration"],
    "07": ["fails without a session", "answers earlier commands with the latest result"],
    "08": [],
    "09": [
        "installs old snapshots",
        "writes every chunk",
        ("not me.incoming_snapshot.matches(request)", "request.offset == 0"),
        ("received += request.data", "received[request.offset :] = request.data"),
    ],
}
"""What a solution does differently if it follows the paper's steps word for word."""


def texts(number: str) -> ModuleType:
    return import_module(f"solutions.exercises.{EXERCISES[number].rule}")


def solution_with(number: str, *mistakes: Change) -> Solution:
    """The right solution with these changes, or with the wrong solutions of these names."""
    source = texts(number).SOURCE
    for mistake in mistakes:
        source = changed(source, texts(number).WRONG.get(mistake, mistake))
    exercise = EXERCISES[number]
    return Solution(exercise, compiled(f"{number} {mistakes}", source, exercise.rule))


def report_with(number: str, *mistakes: Change) -> Report:
    return grade(**{EXERCISES[number].rule: solution_with(number, *mistakes).function})


@cache
def compared(number: str, *mistakes: Change) -> tuple[dict[str, str], int, str]:
    """The feedback for each criterion that earns nothing, the criteria's points, the headline."""
    comparison = Comparison(EXERCISES[number], solution_with(number, *mistakes), 0)
    results = list(comparison.results())
    lost = {result.name: result.text for result in results if not result.points}
    return lost, sum(result.points for result in results), comparison.first_difference


def named(number: str, beginnings: list[str]) -> set[str]:
    names = [criterion.name for criterion in EXERCISES[number].criteria]
    return {name for name in names if name.startswith(tuple(beginnings))}


def can_combine(number: str, first: Change, second: Change) -> bool:
    """Whether each mistake leaves the text in place that the other one changes."""
    if (first, second) in NO_PAIRS:
        return False
    source, wrong = texts(number).SOURCE, texts(number).WRONG
    return all(
        old in changed(source, wrong.get(one, one))
        for one, other in ((first, second), (second, first))
        for old in wrong.get(other, other)[::2]
    )


@pytest.mark.parametrize("number", EXERCISES)
def test_each_criterion_has_a_mistake(number: str) -> None:
    broken = [words for beginnings in MISTAKES[number].values() for words in beginnings]
    assert len(named(number, broken)) == len(EXERCISES[number].criteria)


@pytest.mark.parametrize(
    "number, mistake", [(number, name) for number in MISTAKES for name in MISTAKES[number]]
)
def test_a_mistake_loses_only_what_it_breaks_and_the_headline_is_about_that(
    number: str, mistake: str
) -> None:
    lost, _, headline = compared(number, mistake)
    assert lost.keys() == named(number, MISTAKES[number][mistake])
    assert headline in lost.values()


@pytest.mark.parametrize("number", EXERCISES)
def test_two_mistakes_never_earn_more_than_one(number: str) -> None:
    mistakes: list[Change] = [*MISTAKES[number], TYPING_ERRORS[number]]
    pairs = [pair for pair in combinations(mistakes, 2) if can_combine(number, *pair)]
    better = [
        pair
        for pair in pairs
        if compared(number, *pair)[1] > min(compared(number, one)[1] for one in pair)
    ]
    assert pairs
    assert not better


@pytest.mark.parametrize("number", EXERCISES)
def test_raising_in_the_usual_case_earns_less_than_a_subtle_mistake(number: str) -> None:
    subtle = [name for name, broken in MISTAKES[number].items() if len(broken) == 1]
    least = min(compared(number, name)[1] for name in subtle)
    assert 0 < report_with(number, TYPING_ERRORS[number]).points < least


@pytest.mark.parametrize("number", EXERCISES)
def test_the_paper_is_enough_for_nine_tenths_of_the_points(number: str) -> None:
    report = report_with(number, *FROM_THE_PAPER[number])
    assert report.points >= 0.9 * report.max_points, report


def test_the_printed_report_says_when_clusters_did_not_run_the_function_in_every_case() -> None:
    report = report_with("07", "applies commands of an expired session")
    for stage in report.criteria[-2:]:
        assert stage.has_stand_ins
        assert stage.text in str(report)


def test_no_stand_in_hides_a_match_index_that_is_too_high() -> None:
    overstates = (
        "    if reply.success and reply.match_index <= follower.match_index:\n"
        "        follower.match_index = me.log.last_index\n"
        "    elif reply.success:"
    )
    clusters = report_with("05", ("    if reply.success:", overstates)).criteria[-1]
    assert clusters.points == 0


def test_the_commit_rule_of_figure_2_loses_only_the_point_for_the_leaders_disk() -> None:
    loop = texts("06").RIGHT["with a loop over the indexes"]
    report = report_with("06", loop, ("me.synced_index >= index", "True"))
    lost = {result.name for result in report.criteria if result.points < result.max_points}
    assert (report.points, lost) == (19, named("06", ["Count your own"]))


def test_a_teachers_criterion_is_not_judged_by_calls_that_another_one_decides() -> None:
    def criterion(name: str, applies: Callable[[RecordedCall], bool]) -> Criterion:
        return Criterion(name, "the paper says so", "§5.2", 5, applies)

    criteria = (
        criterion("Vote again", lambda call: call.me.voted_for == call.request.candidate_id),
        criterion(
            "Same length", lambda call: call.me.log.last_index == call.request.last_log_index
        ),
        criterion("Otherwise", lambda _call: True),
    )
    exercise = replace(EXERCISES["01"], criteria=criteria)
    report = grade_solution(exercise, solution_with("01", "refuses an equal log"), 0)
    assert [result.points for result in report.criteria[:3]] == [5, 0, 5]

"""If a function has two mistakes, its report and the run of `show()` are about the same one.

There are about 2,500 pairs, which would take hours, so not even ALL_CASES tries them all:

- One seeded pair of each exercise is graded and shown exactly as for a student.
- With ALL_CASES, every mistake that can be combined with others is in at least one seeded pair.
  Those are about 130. Their points and reports are the student's, but only 20 of the 400 runs look
  for harm, and shrinking stops early, since each of those can take 20 s for a single pair.
"""

import re
from collections import Counter
from collections.abc import Iterator
from importlib import import_module
from itertools import combinations
from pathlib import Path
from random import Random

import pytest
from helpers.samples import sample
from solutions.exercises import answer_install_snapshot as snapshot_texts
from solutions.exercises import changed, compiled

from raftcore import Rules
from raftcore.checks.violation import RuleDifference, RuleFailure
from raftcore.course.exams import rule_changes
from raftcore.course.grading import EXERCISES, Report, grade
from raftcore.course.grading.exercise import Criterion
from raftcore.course.grading.grade import OTHER_CALL, OTHER_HARM, Comparison, JudgedCall
from raftcore.course.grading.solution import Solution
from raftcore.fuzz import Counterexample
from raftcore.fuzz.runner import replay

QUICK_EXERCISES = ("01", "03", "07")
"""For the sample of the others, the search for a run takes up to 15 s."""

PAIRS_PER_MISTAKE = 1
"""With ALL_CASES, each further one adds about seven minutes."""


def source_of(number: str, *mistakes: str) -> str:
    texts = import_module(f"solutions.exercises.{EXERCISES[number].rule}")
    return changed(texts.SOURCE, tuple(text for name in mistakes for text in texts.WRONG[name]))


def function_of(number: str, *mistakes: str):
    return compiled("pair.py", source_of(number, *mistakes), EXERCISES[number].rule)


def pairs(number: str) -> Iterator[tuple[str, str]]:
    """The pairs of mistakes that change different parts of the right function."""
    texts = import_module(f"solutions.exercises.{EXERCISES[number].rule}")
    spans = {
        name: {
            position
            for old in change[::2]
            for match in re.finditer(re.escape(old), texts.SOURCE)
            for position in range(*match.span())
        }
        for name, change in texts.WRONG.items()
        if isinstance(change, tuple)
    }
    for first, second in combinations(spans, 2):
        if spans[first].isdisjoint(spans[second]):
            yield first, second


def one_pair_of_each_exercise() -> Iterator[object]:
    for number in EXERCISES:
        [pair] = Random(176).sample(list(pairs(number)), 1)
        yield pytest.param(
            number, *pair, marks=() if number in QUICK_EXERCISES else pytest.mark.slow
        )


def covering_pairs() -> Iterator[tuple[str, str, str]]:
    """Few pairs, among which each mistake occurs PAIRS_PER_MISTAKE times if it has that many."""
    for number in EXERCISES:
        unused_pairs = list(pairs(number))
        Random(176).shuffle(unused_pairs)
        counts = Counter[str]()
        for least_gain in (2, 1):  # First come the pairs that both of their mistakes still need.
            for pair in unused_pairs.copy():
                if sum(counts[mistake] < PAIRS_PER_MISTAKE for mistake in pair) >= least_gain:
                    unused_pairs.remove(pair)
                    counts.update(pair)
                    yield number, *pair


def gist(text: str) -> str:
    """What a sentence says that the function did, without the values of the call."""
    text = re.sub(r"^.*?(your function|the rule \w+) ", "", text, flags=re.IGNORECASE)
    text = re.split(r"; |\. This happened| \((?:defined in )?line ", text)[0]
    if text.startswith(("left me.", "wrote me.", "lowered me.")):
        return " ".join(re.findall(r"^\w+ me\.\w+", text))
    if text.startswith(("sent ", "answered ")):
        return text.split()[0]
    if text.startswith(("installed a snapshot", "left the server with")):  # incomplete, or wrong
        return "left me.snapshot"
    if struct := re.match(r"returned \w+\(", text):
        return struct[0]
    if "timer" in text:
        return "timer"
    return re.sub(r"\d+( \d+)*", "N", text)


def is_about_the_same(
    number: str, mistakes: tuple[str, ...], report: Report, run: Counterexample
) -> bool:
    violation = run.violation
    if isinstance(violation, RuleDifference | RuleFailure):
        return gist(violation.sentence) == gist(report.first_difference)
    # The run shows harm. It must not be the work of a mistake that the report does not name.
    exercise = EXERCISES[number]
    culprits = []
    for mistake in mistakes:
        function = function_of(number, mistake)
        rules = Rules(**{exercise.rule: function})
        if replay(run.scenario, rules, violation.property, violation.at_ms):
            culprits.append(Comparison(exercise, Solution(exercise, function)))
    gists = {
        gist(culprit.describe(judged_call, criterion))
        for culprit in culprits
        for criterion, judged_call in wrong_calls(culprit)
    }
    return not culprits or gist(report.first_difference) in gists


def wrong_calls(comparison: Comparison) -> Iterator[tuple[Criterion, JudgedCall]]:
    yield from comparison.first_wrong_calls.items()
    if comparison.unsafe_call:
        yield comparison.unsafe_call.criterion, comparison.unsafe_call.judged_call


def check_pair(
    number: str, first: str, second: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    report = grade(**{EXERCISES[number].rule: function_of(number, first, second)})
    run = report.counterexample
    if run is None:  # Some mistakes occur in no run, but one must not hide the run of the other.
        for mistake in (first, second):
            alone = grade(**{EXERCISES[number].rule: function_of(number, mistake)})
            assert alone.counterexample is None, mistake
        return
    assert run.scenario.size >= 3
    if not is_about_the_same(number, (first, second), report, run):
        # Some recorded calls occur in no run, and two mistakes of one call can't be run apart.
        report.to_html(tmp_path / "run.html")
        notice = capsys.readouterr().out
        assert OTHER_CALL in notice or OTHER_HARM in notice, f"{report}\n{run.violation}"


@pytest.mark.sample(every=5)
@pytest.mark.parametrize("number, first, second", list(one_pair_of_each_exercise()))
def test_the_run_shows_the_mistake_of_the_report_or_says_that_it_does_not(
    number: str, first: str, second: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    check_pair(number, first, second, tmp_path, capsys)


@pytest.fixture
def _shorter_search(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rule_changes, "RUNS", rule_changes.RUNS[::20])
    monkeypatch.setattr("raftcore.fuzz.shrinking.shrink.MAX_EVENTS", 10_000)


PAIRS_IN_ONE_CALL = [
    ("02", "votes for nobody", "counts all votes at once"),
    ("04", "looks only at the length", "stores nothing"),
    ("05", "confirms one entry too many", "enters the next term"),
]


@pytest.mark.sample(every=3)
@pytest.mark.slow
@pytest.mark.usefixtures("_shorter_search")
@pytest.mark.parametrize(
    "number, first, second",
    list(dict.fromkeys(PAIRS_IN_ONE_CALL + sample(covering_pairs(), every=60))),
)
def test_each_mistake_is_told_apart_from_its_partners(
    number: str, first: str, second: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    check_pair(number, first, second, tmp_path, capsys)


OLD_VOTES = ("me.votes = {me.id}", "me.votes.add(me.id)")
HIDDEN_MISTAKES = {
    "the timer ends every run": (
        "02",
        (*OLD_VOTES, "    me.reset_election_timer()\n", "", "if voter != me.id", "if True"),
    ),
    "nobody is asked, so no vote can be kept": ("02", (*OLD_VOTES, "voter != me.id", "False")),
    "a restart must lose chunks": ("09", snapshot_texts.WRONG["installs despite a gap"]),
    "an old snapshot must arrive late": ("09", snapshot_texts.WRONG["installs old snapshots"]),
}


@pytest.mark.sample(every=4)
@pytest.mark.slow
@pytest.mark.parametrize("name", HIDDEN_MISTAKES)
def test_a_mistake_that_ordinary_runs_hide_is_shown_or_not_put_first(name: str) -> None:
    number, change = HIDDEN_MISTAKES[name]
    rule = EXERCISES[number].rule
    source = changed(import_module(f"solutions.exercises.{rule}").SOURCE, change)
    report = grade(**{rule: compiled("hidden.py", source, rule)})
    assert report.counterexample
    assert gist(report.counterexample.violation.sentence) == gist(report.first_difference)

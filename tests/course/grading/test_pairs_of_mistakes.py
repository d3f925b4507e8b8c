"""If a function has two mistakes, its report and the run of `show()` are about the same one."""

import re
from collections.abc import Iterator
from importlib import import_module
from itertools import combinations
from pathlib import Path
from random import Random

import pytest
from helpers.samples import ALL_CASES
from solutions.exercises import answer_install_snapshot as snapshot_texts
from solutions.exercises import changed, compiled

from raftcore import Rules
from raftcore.checks.violation import RuleDifference, RuleFailure
from raftcore.course.grading import EXERCISES, Report, grade
from raftcore.course.grading.exercise import Criterion
from raftcore.course.grading.grade import OTHER_CALL, Comparison, JudgedCall
from raftcore.course.grading.solution import Solution
from raftcore.fuzz import Counterexample
from raftcore.fuzz.runner import replay

QUICK_EXERCISES = ("01", "03", "07")
"""For the sample of the others, the search for a run takes up to 15 s."""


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


def sampled_pairs() -> Iterator[object]:
    for number in EXERCISES:
        all_pairs = list(pairs(number))
        for pair in all_pairs if ALL_CASES else Random(176).sample(all_pairs, 1):
            is_quick = number in QUICK_EXERCISES and not ALL_CASES
            yield pytest.param(number, *pair, marks=() if is_quick else pytest.mark.slow)


def gist(text: str) -> str:
    """What a sentence says that the function did, without the values of the call."""
    text = re.sub(r"^.*?(your function|the rule \w+) ", "", text, flags=re.IGNORECASE)
    text = re.split(r"; |\. This happened| \((?:defined in )?line ", text)[0]
    if text.startswith(("left me.", "wrote me.", "lowered me.")):
        return " ".join(re.findall(r"^\w+ me\.\w+", text))
    if text.startswith(("sent ", "answered ")):
        return text.split()[0]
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


@pytest.mark.parametrize("number, first, second", list(sampled_pairs()))
def test_the_run_shows_the_mistake_of_the_report_or_says_that_it_does_not(
    number: str, first: str, second: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    report = grade(**{EXERCISES[number].rule: function_of(number, first, second)})
    run = report.counterexample
    assert run
    assert run.scenario.size >= 3
    if not is_about_the_same(number, (first, second), report, run):
        # Some recorded calls are derived from others, and occur in no run.
        report.to_html(tmp_path / "run.html")
        assert OTHER_CALL in capsys.readouterr().out, f"{report}\n{run.violation}"


OLD_VOTES = ("me.votes = {me.id}", "me.votes.add(me.id)")
HIDDEN_MISTAKES = {
    "the timer ends every run": (
        "02",
        (*OLD_VOTES, "    me.reset_election_timer()\n", "", "if voter != me.id", "if True"),
    ),
    "nobody is asked, so no vote can be kept": ("02", (*OLD_VOTES, "voter != me.id", "False")),
    "an old snapshot must arrive late": ("09", snapshot_texts.WRONG["installs old snapshots"]),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", HIDDEN_MISTAKES)
def test_a_mistake_that_ordinary_runs_hide_is_shown_or_not_put_first(name: str) -> None:
    number, change = HIDDEN_MISTAKES[name]
    rule = EXERCISES[number].rule
    source = changed(import_module(f"solutions.exercises.{rule}").SOURCE, change)
    report = grade(**{rule: compiled("hidden.py", source, rule)})
    assert report.counterexample
    assert gist(report.counterexample.violation.sentence) == gist(report.first_difference)

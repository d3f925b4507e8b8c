"""A solution with one or two mistakes gets the same points in the sandbox as in a notebook."""

from importlib import import_module
from pathlib import Path
from random import Random

import pytest
from helpers.samples import sample
from helpers.sandboxes import real_sandbox
from solutions.exercises import IMPORTS, changed, compiled
from solutions.exercises.answer_append_entries import MATCH, MERGE, SOURCE

from raftcore.course.grading import EXERCISES, grade
from raftcore.course.submissions.exercise_grading import grade_exercise

pytestmark = pytest.mark.slow

UNCHECKED_TERMS = {
    "method": "me.log.term_at(request.prev_log_index)",
    "list": "[Entry(0), *me.log.entries][request.prev_log_index].term",
}
EARLY_WRITE = (
    f"last_new_index = {MERGE}",
    (
        "me.log.replace_from(max(1, request.prev_log_index), request.entries)\n"
        "    last_new_index = me.log.last_index"
    ),
)


@pytest.fixture(autouse=True)
def few_runs(monkeypatch) -> None:
    monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 2))


def agreed_points(number: str, source: str, folder: Path) -> float:
    exercise = EXERCISES[number]
    file = folder / "mine.py"
    file.write_text(IMPORTS + source, encoding="utf-8")
    outcome = grade_exercise((file,), exercise, real_sandbox(), replay=False)
    report = grade(**{exercise.rule: compiled("cell", source, exercise.rule)})
    assert not outcome.is_refused, source
    assert outcome.grade.points == report.points, source
    return report.points


def with_mistakes(number: str, count: int, random: Random) -> str:
    texts = import_module(f"solutions.exercises.{EXERCISES[number].rule}")
    changes = [change for change in texts.WRONG.values() if isinstance(change, tuple)]
    random.shuffle(changes)
    source = texts.SOURCE
    for _ in range(count):
        # An earlier mistake may have replaced the text that another one changes.
        change = next(change for change in changes if all(old in source for old in change[::2]))
        changes.remove(change)
        source = changed(source, change)
    return source


@pytest.mark.parametrize("term", UNCHECKED_TERMS.values(), ids=UNCHECKED_TERMS)
def test_a_solution_that_reads_an_entry_which_it_has_deleted_keeps_its_points(term, tmp_path):
    source = changed(SOURCE, (MATCH, f"{term} == request.prev_log_term", *EARLY_WRITE))
    assert agreed_points("04", source, tmp_path) == 3


@pytest.mark.parametrize("count", [1, 2])
@pytest.mark.parametrize("number", sample(EXERCISES, every=3))
def test_random_mistakes_cost_the_same_points(number, count, tmp_path):
    random = Random(f"{number} {count} 0")
    agreed_points(number, with_mistakes(number, count, random), tmp_path)

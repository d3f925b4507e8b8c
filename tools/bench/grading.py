"""How long grading takes, and whether a correct solution gets all points with every seed.

It runs for about half an hour.
"""

import os
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore.course.grading import EXERCISES, grade
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.sandbox import Sandbox
from tools.bench.measurement import Measurement, processor_s, timed

sys.path.append(str(Path(__file__).parents[2] / "tests"))

from helpers.solutions import IMPORTS, solutions, sources

NOTEBOOK_LIMIT_S, SUBMISSION_LIMIT_S = 5.0, 15.0
SEEDS = range(1, 51)


def notebook_s(number: str) -> float:
    recorded_calls.cache_clear()
    _, function = next(solutions(number, "RIGHT"))
    return processor_s(partial(grade, 0, **{EXERCISES[number].rule: function}))


def submission_s(number: str) -> float:
    """Of both processes. Without bubblewrap, since Linux does not report the time of processes
    that end with their namespace.
    """
    recorded_calls.cache_clear()
    with TemporaryDirectory() as folder:
        file = Path(folder, "mine.py")
        file.write_text(IMPORTS + next(sources(number, "RIGHT"))[1], encoding="utf-8")
        before_s = sum(os.times()[:4])
        points = grade_exercise((file,), EXERCISES[number], 0, Sandbox(None), replay=False).grade
        assert points.points == points.max_points, points
        return sum(os.times()[:4]) - before_s


def has_all_points(number: str) -> Iterator[bool]:
    """For each seed; the right solutions take turns."""
    functions = [function for _, function in solutions(number, "RIGHT")]
    for seed in SEEDS:
        report = grade(seed, **{EXERCISES[number].rule: functions[seed % len(functions)]})
        recorded_calls.cache_clear()
        yield report.points == report.max_points


def measurements() -> list[Measurement]:
    notebook, submission = max(map(notebook_s, EXERCISES)), max(map(submission_s, EXERCISES))
    right = [it for number in EXERCISES for it in has_all_points(number)]
    return [
        timed("the slowest exercise, in a notebook", notebook, NOTEBOOK_LIMIT_S),
        timed("the slowest exercise, as a submission", submission, SUBMISSION_LIMIT_S),
        Measurement(
            f"right exercises with all points, {len(SEEDS)} seeds",
            f"{sum(right)} of {len(right)}",
            "all",
            sum(right) / len(right),
            "≥ 1",
            all(right),
        ),
    ]

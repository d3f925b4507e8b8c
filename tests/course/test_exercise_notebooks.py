"""The notebooks in labs/exercises, with the function that a student would write."""

import json
import os
import re
from importlib import import_module
from typing import Any

import pytest
from helpers.notebooks import code_cells
from helpers.paths import ROOT
from solutions.exercises import compiled

from raftcore import FIGURE_2, Cluster
from raftcore.course.grading import EXERCISES

NUMBERS = list(EXERCISES) if "COURSE_TOOLS" in os.environ else ["01"]


@pytest.mark.slow
@pytest.mark.parametrize("number", NUMBERS)
def test_a_correct_function_gets_all_points(number: str) -> None:
    rule = EXERCISES[number].rule
    function, _try_it, grade = code_cells(f"exercises/{number}_{rule}.ipynb")
    imports, empty = function.split("def ", 1)
    assert empty.startswith(rule)
    names: dict[str, Any] = {
        rule: compiled(
            f"exercise {number}",
            imports + import_module(f"solutions.exercises.{rule}").SOURCE,
            rule,
        )
    }
    exec(grade, names)
    assert names["report"].points == names["report"].max_points, names["report"]


def test_the_timers_that_exercise_02_suggests_split_the_vote() -> None:
    notebook = json.loads((ROOT / "labs/exercises/02_start_election.ipynb").read_text("utf-8"))
    (timers,) = re.findall(r"set_timers\((.*?)\)", "".join(notebook["cells"][-1]["source"]))
    cluster = Cluster(seed=2, config=FIGURE_2)
    cluster.set_timers(json.loads(timers))
    cluster.run_until_elected()
    assert cluster.totals.term > 1

"""The notebooks in labs/exercises, with the function that a student would write."""

import ast
import inspect
import json
import os
import re
from functools import partial
from importlib import import_module
from typing import Any

import pytest
from helpers.node_states import leader
from helpers.notebooks import code_cells
from helpers.paths import ROOT
from solutions.exercises import compiled

import raftcore
from raftcore import FIGURE_2, Cluster, consensus
from raftcore.course.grading import EXERCISES, Report
from widgets.course import try_it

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


def quoted_calls(number: str) -> list[ast.Call]:
    """The calls that the text of this exercise quotes, including nested ones."""
    path = ROOT / f"labs/exercises/{number}_{EXERCISES[number].rule}.ipynb"
    cells = json.loads(path.read_text("utf-8"))["cells"]
    text = "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown")
    quotes = [quote.lstrip(".") for quote in re.findall(r"`([\w.]+\([^`]*\))`", text)]
    nodes = [node for quote in quotes for node in ast.walk(ast.parse(quote))]
    return [node for node in nodes if isinstance(node, ast.Call)]


@pytest.mark.parametrize("number", EXERCISES)
def test_each_quoted_call_fits_its_signature_and_names_the_real_parameters(number: str) -> None:
    names = {
        name: getattr(module, name) for module in (raftcore, consensus) for name in module.__all__
    }
    names |= {
        "me": leader(),
        "cluster": Cluster(),
        "report": object.__new__(Report),
        "matches": partial(consensus.SnapshotTransfer.matches, None),  # type: ignore[arg-type]
        "try_it": try_it,
    }
    calls = quoted_calls(number)
    assert calls
    wrong_names = []
    for call in calls:
        function = eval(ast.unparse(call.func), names)
        if inspect.isbuiltin(function):  # such as a list's `append`, which takes no keywords
            continue
        signature = inspect.signature(function)
        signature.bind(*call.args, **{str(keyword.arg): None for keyword in call.keywords})
        for parameter, argument in zip(signature.parameters, call.args, strict=False):
            if isinstance(argument, ast.Name) and argument.id != parameter:
                wrong_names.append(f"{ast.unparse(call.func)}: {argument.id} for {parameter}")
    assert not wrong_names, "\n".join(wrong_names)

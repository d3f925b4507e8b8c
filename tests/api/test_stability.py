"""The page of stable names agrees with the code, and a beginner needs no other names."""

import ast
import builtins
import inspect
import re
from importlib import import_module

import pandas as pd
import pytest
from helpers.needs import needs_posix
from helpers.notebooks import code_cells
from helpers.paths import ROOT
from helpers.public_modules import OURS, PUBLIC
from helpers.stable_names import (
    PROVISIONAL_PARTS,
    STABLE_NAMES,
    STABLE_RULE_PARTS,
    short_name,
    stable_members,
    stable_object,
)
from helpers.three_regions import led_from_us
from solutions.exercises import sources

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.course import EXERCISES
from raftcore.recording.table_schemas import TABLES

pytestmark = needs_posix("raftcore.live")

OTHER_ATTRIBUTES = {
    "add",
    "extend",
    "update",
    "on_click",
    "plot",
    "scatter",
    "max",
    "mark",
    "parametrize",
}
"""What the examples use of other projects' objects, such as a set or a button."""

ENGINE_SOLUTIONS = {
    "07": ["with match"],
    "08": ["with the round by hand", "with the helper", "with the steps in another order"],
}
"""These test the grader with internal names, which no exercise mentions to students."""


def test_each_stable_name_is_public():
    for module, names in STABLE_NAMES.items():
        assert set(names) <= set(import_module(module).__all__)


def test_each_part_on_the_page_exists():
    objects = {short_name(path): stable_object(path) for path in stable_members()}
    recording = led_from_us().recording
    objects["Cluster.start_workload"] = Cluster.start_workload
    objects |= {f"Recording.{name}": getattr(recording, name) for name in TABLES}
    objects["Recording.servers_at"] = recording.servers_at()
    objects["Recording.parameters"] = pd.DataFrame([recording.parameters])
    for owner, parts in (PROVISIONAL_PARTS | STABLE_RULE_PARTS).items():
        for part in parts:
            if part.endswith("="):
                assert part.removesuffix("=") in inspect.signature(objects[owner]).parameters
            else:
                assert hasattr(objects[owner], part), (owner, part)


@pytest.mark.parametrize("name", PUBLIC)
def test_a_module_with_provisional_names_says_so(name: str):
    module = import_module(name)
    has_provisional_names = bool(set(module.__all__) - set(STABLE_NAMES.get(name, [])))
    assert ("provisional" in module.__doc__) == has_provisional_names


def test_the_stable_rules_are_those_of_the_exercises():
    rules = {exercise.rule for exercise in EXERCISES.values()}
    assert set(STABLE_RULE_PARTS["Rules"]) == {*rules, "replace"}


def unstable_names(code: str) -> set[str]:
    """The imports, attributes and arguments in this code that are ours but not stable."""
    members = set().union(*stable_members().values())
    provisional = set().union(*PROVISIONAL_PARTS.values())
    names = set()
    for node in ast.walk(ast.parse(code)):
        match node:
            case ast.ImportFrom(module=module) if module.startswith(OURS):
                names |= {alias.name for alias in node.names} - set(STABLE_NAMES.get(module, []))
            case ast.Attribute(attr=attribute) if attribute not in members | OTHER_ATTRIBUTES:
                names.add(attribute)
            case ast.keyword(arg=argument) if f"{argument}=" in provisional:
                names.add(argument)
    return names


def test_an_unstable_name_would_be_noticed():
    code = "from raftcore.fuzz import hunt\nCluster(node=Mine).view\nme.outbox"
    assert unstable_names(code) == {"hunt", "node", "view", "outbox"}


def test_the_readme_needs_only_stable_names():
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    examples = re.findall(r"```python\n(.*?)```", readme, re.DOTALL)
    assert examples
    assert unstable_names("\n".join(examples)) == set()


@pytest.mark.parametrize(
    "notebook",
    ["00_tour.ipynb", *sorted(f"exercises/{path.name}" for path in LABS.glob("exercises/*.ipynb"))],
)
def test_the_tour_and_the_exercises_need_only_stable_names(notebook: str):
    exceptions = {"00_tour.ipynb": set(), "exercises/homework.ipynb": {"hand_in"}}
    provisional = exceptions.get(notebook, {"views"})
    assert unstable_names("\n".join(code_cells(notebook))) == provisional


def global_names(code: str) -> set[str]:
    """The names that this code uses without defining them, except Python's own."""
    definitions = set(dir(builtins))
    uses = set()
    for node in ast.walk(ast.parse(code)):
        match node:
            case ast.Name(id=name, ctx=ast.Load()):
                uses.add(name)
            case ast.Name(id=name) | ast.arg(arg=name) | ast.FunctionDef(name=name):
                definitions.add(name)
    return uses - definitions


@pytest.mark.parametrize("number", EXERCISES)
def test_right_solutions_need_only_stable_names(number: str):
    stable = set().union(*STABLE_NAMES.values())
    unstable = {
        name: unstable_names(code) | (global_names(code) - stable)
        for name, code in sources(number, "RIGHT")
        if name not in ENGINE_SOLUTIONS.get(number, []) and name != "with debugging"
    }
    assert {name: names for name, names in unstable.items() if names} == {}

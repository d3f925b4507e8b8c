"""What the guides for a teacher's own material name can be imported, and works as they say."""

import re
import sys
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
from helpers.paths import ROOT

from raftcore import ConfigError
from raftcore.course import EXERCISES, Choice, Order, Several


def guide(name: str) -> str:
    return (ROOT / "docs/teach" / f"{name}.md").read_text("utf-8")


@pytest.mark.parametrize("name", ["exercises", "predictions", "challenges"])
def test_each_class_that_a_guide_names_is_in_its_table_of_imports(name: str) -> None:
    text = guide(name)
    listed = set()
    for module, row in re.findall(
        r"^\| `((?:raftcore|widgets)[.\w]*)` \| (.*)", text, re.MULTILINE
    ):
        names = set(re.findall(r"`(\w+)`", row))
        assert names <= set(import_module(module).__all__)
        listed |= names
    assert listed
    assert set(re.findall(r"`([A-Z][A-Za-z]+)[`(.\[]", text)) <= listed


@pytest.mark.slow
def test_the_guides_exercise_gives_its_solution_all_points(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(EXERCISES, "11", EXERCISES["01"])  # so that it is removed afterwards
    monkeypatch.setitem(sys.modules, "our_tasks", module := ModuleType("our_tasks"))
    exercise, solution = re.findall(r"```python\n(.*?)```", guide("exercises"), re.DOTALL)
    exec(exercise, vars(module))
    exec(solution, {})
    assert capsys.readouterr().out.startswith("is_quorum: 20 of 20")


def test_the_guides_answers_accept_their_right_option() -> None:
    examples = re.findall(r"\| `(\w+\(right=.*?\))` \|", guide("predictions"))
    answers = [eval(example, vars(import_module("raftcore.course"))) for example in examples]
    assert len(answers) == 4
    for answer in answers:
        assert answer.is_right(answer.parse(answer.right))


@pytest.mark.parametrize(
    "kind, right, why, facts",
    [
        (Choice, 3, {"4": "too many"}, "3.*string"),
        (Several, "S1", {"S1": "it leads"}, "S1.*list"),
        (Several, ["S2"], {"S1": "it leads"}, "why.*S2"),
        (Order, ["vote", "commit"], {"vote": "first"}, "why.*commit"),
    ],
)
def test_an_answer_that_nobody_could_give_is_refused(
    kind: Any, right: object, why: dict[str, str], facts: str
) -> None:
    with pytest.raises(ConfigError, match=facts):
        kind(right=right, why=why, reason="§5")

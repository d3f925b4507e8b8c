"""The examples in docs/teaching.md run."""

import re
from pathlib import Path

import pytest
from helpers.paths import ROOT

from raftcore.course.grading import EXERCISES
from raftcore.course.grading.recorded_calls import case_of, recorded_calls

GUIDE = (ROOT / "docs/teaching.md").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_examples_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    homework, _nbgrader, exercise = re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL)
    monkeypatch.chdir(tmp_path)
    exec(homework, {})
    exec(exercise, {})
    made = EXERCISES.pop("10")
    assert {case_of(made, call) for call in recorded_calls(made, seed=0)} >= set(made.criteria)

"""The examples in both guides to predictions run, and their question works with every seed."""

import re
from pathlib import Path

import pytest
from helpers.paths import ROOT

from raftcore.course.predictions import QUESTIONS, Prediction


def test_the_examples_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "raftcore.course.predictions.question.QUESTIONS", questions := dict(QUESTIONS)
    )
    pages = "docs/use/challenges.md", "docs/teach/predictions.md"
    guides = "".join((ROOT / page).read_text("utf-8") for page in pages)
    guides = guides.partition("## Predictions")[2]
    ask, list_questions, judge, write = re.findall(r"```python\n(.*?)```", guides, re.DOTALL)
    names: dict[str, object] = {}
    exec(ask, names)
    exec(list_questions, names)
    assert capsys.readouterr().out.count("\n") == sum(
        question.lab == 4 for question in QUESTIONS.values()
    )
    exec(judge, names)
    assert capsys.readouterr().out == "0 of 0\n"
    exec(write, names)
    assert len(questions) == len(QUESTIONS) + 1
    assert {
        Prediction("How many servers will get the next command?", seed=seed).answer.right
        for seed in range(1, 9)
    } == {3, 4}

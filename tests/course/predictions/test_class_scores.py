"""The homework of a class, from the notebook to the table."""

import csv
import shutil
from pathlib import Path

import pytest
from helpers.notebooks import code_cells, names_after

from raftcore import Cluster
from raftcore.__main__ import main
from raftcore.course.challenges import CHALLENGES
from raftcore.course.predictions import Prediction, score
from raftcore.course.predictions.saved_answers import FILE_NAME, save_answer

HOMEWORK = "exercises/homework.ipynb"
QUESTIONS = (
    "Who can win the election?",
    "How many more servers may crash without stopping commits?",
)


def hand_in(folder: Path, student: str) -> None:
    """The files of a student who answers two questions right, and solves the challenge."""
    folder.mkdir(parents=True)
    (folder / "package.json").write_text("{}")  # from other work
    for text in QUESTIONS:
        prediction = Prediction(text, student=student)
        prediction.commit(prediction.answer.right)
        save_answer(folder / FILE_NAME, prediction)
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        name, *_, challenge, save = code_cells(HOMEWORK)
        lab = names_after(f"{name}\n{challenge}".replace("ada", student))["lab"]
        cluster = Cluster.from_scenario(lab._start.scenario)
        cluster.run_to(lab._start.at_ms)
        CHALLENGES["Two leaders"].solution(cluster)
        exec(save.replace("lab.cluster", "cluster"), {"cluster": cluster})


@pytest.mark.slow
def test_a_class_is_scored_and_copies_are_noticed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    hand_in(tmp_path / "class" / "ada", "ada")
    hand_in(tmp_path / "class" / "bob", "bob")
    shutil.copytree(tmp_path / "class" / "ada", tmp_path / "class" / "eve")  # eve copies from ada
    (tmp_path / "class" / "bob" / "again").mkdir()
    # which gives no more points
    shutil.copy(tmp_path / "class" / "bob" / FILE_NAME, tmp_path / "class" / "bob" / "again")
    (tmp_path / "class" / "bob" / "link.json").symlink_to(tmp_path / "class" / "ada" / FILE_NAME)
    copied = (tmp_path / "class" / "ada" / FILE_NAME).read_text()
    # joe also writes his own name into the copy
    (tmp_path / "class" / "joe.json").write_text(copied.replace('"ada"', '"joe"'))
    solved = tmp_path / "class" / "bob" / "Two leaders.parquet"
    solved.rename(solved.with_name("two_leaders (1).parquet"))  # as after a download
    shutil.copy(tmp_path / "class" / "ada" / "Two leaders.parquet", solved)
    (tmp_path / "class" / "bob" / "run.parquet").touch()
    (tmp_path / "class" / "__MACOSX").mkdir()  # from an archive
    nameless = Prediction(QUESTIONS[0], seed=1)
    nameless.commit(nameless.answer.right)
    save_answer(tmp_path / "class" / "zoe.json", nameless)
    (tmp_path / "class" / "kim.zip").touch()
    assert main(["score", "class"]) == 0
    assert (
        capsys.readouterr().err
        == "Not scored, since they are neither folders nor JSON files: kim.zip\n"
    )
    with (tmp_path / "scores.csv").open(encoding="utf-8-sig", newline="") as file:
        rows = {row["submission"]: row for row in csv.DictReader(file)}
    shown = {
        name: (row["student"], row["right answers"], row["challenge points"], row[QUESTIONS[0]])
        for name, row in rows.items()
    }
    everything = "2", "10", "1"
    assert shown == {
        "ada": ("ada", *everything),
        "bob": ("bob", *everything),
        "eve": ("ada", *everything),
        "joe": ("joe", "0", "0", "0"),
        "zoe": ("zoe", "0", "0", ""),
    }
    assert (
        rows["eve"]["problems"] == rows["ada"]["problems"] == "another submission has the same name"
    )
    assert "none has a student's name" in rows["zoe"]["problems"]
    assert rows["bob"]["problems"] == "run.parquet is not named after a challenge"
    assert "this was not asked about the run of joe" in rows["joe"]["problems"]
    assert score(tmp_path / "class" / "bob" / FILE_NAME, student="bob").right == 2
    assert score(tmp_path / "class" / "bob" / FILE_NAME, student="ada").answers == ()

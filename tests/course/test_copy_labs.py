"""`python -m raftcore labs FOLDER` copies the notebooks, and replaces none."""

from pathlib import Path

import pytest

from raftcore.__main__ import main
from raftcore.course import copy_labs
from raftcore.course.copy_labs import LABS


def contents(folder: Path) -> dict[Path, bytes]:
    return {
        path.relative_to(folder): path.read_bytes()
        for path in folder.rglob("*")
        if path.suffix in (".ipynb", ".py", ".go") and path.parent.name != ".ipynb_checkpoints"
    }


def test_all_notebooks_and_starters_are_copied_into_a_new_folder(tmp_path: Path) -> None:
    assert main(["labs", str(tmp_path / "course" / "raft")]) == 0

    assert contents(tmp_path / "course" / "raft") == contents(LABS)


def test_a_changed_notebook_is_kept_and_a_removed_one_returns(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    main(["labs", str(tmp_path)])
    tour, homework = tmp_path / "00_tour.ipynb", tmp_path / "exercises" / "homework.ipynb"
    homework.write_bytes(b"my work")
    tour.unlink()
    capsys.readouterr()

    assert main(["labs", str(tmp_path)]) == 0

    assert homework.read_bytes() == b"my work"
    assert tour.read_bytes() == (LABS / tour.name).read_bytes()
    assert capsys.readouterr().out.splitlines() == [
        f"kept {homework}, which differs; remove it to get the original",
        f"files copied: 1. Open {tour} in JupyterLab.",
    ]


def test_checkpoints_and_saved_runs_are_not_copied(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    labs = tmp_path / ".venv" / "labs"
    (labs / ".ipynb_checkpoints").mkdir(parents=True)
    for name in ("00_tour.ipynb", "run.parquet", ".ipynb_checkpoints/00_tour-checkpoint.ipynb"):
        (labs / name).touch()
    monkeypatch.setattr(copy_labs, "LABS", labs)

    main(["labs", str(tmp_path / "mine")])

    assert [path.name for path in (tmp_path / "mine").iterdir()] == ["00_tour.ipynb"]


def test_missing_notebooks_are_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(copy_labs, "LABS", tmp_path / "labs")

    assert main(["labs", str(tmp_path / "mine")]) == 2
    assert "install the lab with pip" in capsys.readouterr().err

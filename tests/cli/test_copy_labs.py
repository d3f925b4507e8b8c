"""`raft-lab labs FOLDER` makes a complete copy, updates it, and keeps the user's changes."""

from pathlib import Path

import nbformat
import pytest
from helpers.links import dead_links
from helpers.notebooks import code_cells

from raftcore._support import lab_files
from raftcore._support.lab_files import LABS, TOUR
from raftcore.cli.copy_labs import CHECKSUMS
from raftcore.cli.main import main

COPY = ["labs", "mine"]


@pytest.fixture
def originals(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Three notebooks in place of the real labs."""
    (labs := tmp_path / ".venv" / "labs").mkdir(parents=True)
    for name in (TOUR, "a.ipynb", "b.ipynb"):
        (labs / name).write_text("first")
    monkeypatch.setattr(lab_files, "LABS", labs)
    monkeypatch.setitem(lab_files.PARENTS, "labs", labs.parent)
    monkeypatch.chdir(tmp_path)
    return labs


def copied() -> dict[str, str]:
    return {file.name: file.read_text() for file in Path("mine").rglob("[!.]*")}


def test_a_copy_has_the_same_code_and_everything_that_it_links_to(tmp_path: Path) -> None:
    copy = tmp_path / "my course" / "raft"
    assert main(["labs", str(copy)]) == 0

    for pattern in ("*.ipynb", "[!.]*/*.ipynb"):
        for original in LABS.glob(pattern):
            mine = copy / original.relative_to(LABS)
            assert code_cells(str(mine)) == code_cells(str(original))
            assert mine.read_bytes().count(b"](") == original.read_bytes().count(b"](")
    for starter in ("project/raft.py", "project/raft.go", "project/protocol.go"):
        assert (copy / starter).read_bytes() == (LABS / starter).read_bytes()
    assert dead_links(copy) == []


def test_a_changed_file_is_kept_and_a_removed_one_returns(originals, capsys) -> None:
    main(COPY)
    Path("mine/a.ipynb").write_text("my work")
    Path("mine/b.ipynb").unlink()

    assert main(COPY) == 0

    assert copied() == {TOUR: "first", "a.ipynb": "my work", "b.ipynb": "first"}
    assert "a.ipynb" not in capsys.readouterr().out, f"{originals} has nothing newer"


def test_only_unchanged_files_follow_the_originals(originals, capsys) -> None:
    main(COPY)
    Path("mine/a.ipynb").write_text("my work")
    for version in ("second", "third"):
        for file in originals.iterdir():
            file.write_text(version)
        main(COPY)
        assert copied() == {TOUR: version, "a.ipynb": "my work", "b.ipynb": version}
        assert "a.ipynb" in capsys.readouterr().out

    for name in ("a.ipynb", "b.ipynb"):
        (originals / name).unlink()
    main(COPY)
    assert copied() == {TOUR: "third", "a.ipynb": "my work"}


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_notebook_that_was_only_opened_and_saved_is_unchanged(originals, is_edited) -> None:
    (originals / TOUR).write_bytes((LABS / TOUR).read_bytes())
    main(COPY)
    tour = nbformat.read(f"mine/{TOUR}", 4)
    tour.metadata.language_info = {"name": "python", "version": "3.11.2"}
    tour.cells[0].source += "My note" if is_edited else ""
    nbformat.write(tour, f"mine/{TOUR}")
    (originals / TOUR).write_text("second")

    main(COPY)

    assert (Path("mine", TOUR).read_bytes() == b"second") != is_edited


def test_nothing_is_replaced_if_the_checksums_are_damaged(originals) -> None:
    main(COPY)
    Path("mine", CHECKSUMS).write_text("[")
    (originals / TOUR).write_text("second")

    assert [main(COPY), main(COPY)] == [0, 0]
    assert copied()[TOUR] == "first"


def test_checkpoints_and_saved_runs_are_not_copied(originals) -> None:
    (originals / ".ipynb_checkpoints").mkdir()
    for name in ("run.parquet", ".ipynb_checkpoints/00_tour-checkpoint.ipynb"):
        (originals / name).touch()

    main(COPY)

    assert set(copied()) == {TOUR, "a.ipynb", "b.ipynb"}


def test_missing_notebooks_are_an_error(originals, capsys) -> None:
    (originals / TOUR).unlink()

    assert main(COPY) == 2
    assert str(originals) in capsys.readouterr().err

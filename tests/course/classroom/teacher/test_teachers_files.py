"""A handout has only the files of the lab, as they were released, and harms no file."""

import json
import random
import shutil
import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.classes import write_files
from helpers.paths import ROOT

from raftcore._support import lab_files
from raftcore.cli.main import main
from raftcore.course.classroom.teacher import lab_archive
from raftcore.course.classroom.teacher.released_files import RELEASED

SECRET = "only the teacher may see this"
COURSE = 'seed = 5821\n[[assignments]]\nname = "a"\nproject = ["elections"]\nexercises = ["01"]'
HANDOUT = ["handout", "course.toml"]
EXERCISE = "exercises/01_answer_request_vote.ipynb"


@pytest.fixture(params=["source", "wheel"])
def labs(request, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder `labs` in a copy of the lab, from which handouts are now made."""
    root = tmp_path / "lab"
    parent = root / "raftcore" if request.param == "wheel" else root
    parents = {"raftcore": root, "widgets": root, "labs": parent, "docs": parent}
    for name, folder in parents.items():
        shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns("__pycache__"))
        monkeypatch.setitem(lab_files.PARENTS, name, folder)
    if request.param == "wheel":
        write_files(root / "raft_lab-2.dist-info", dict.fromkeys(lab_archive.WHEEL_METADATA, ""))
    for name in lab_archive.SETUP_FILES:
        shutil.copy(ROOT / name, root)
    monkeypatch.setattr(lab_files, "LABS", parent / "labs")
    monkeypatch.setattr(lab_archive, "ROOT", root)
    Path("course.toml").write_text(COURSE)
    return parent / "labs"


def leaks() -> list[str]:
    """The files of the handout, and of the lab's archive in it, that have the secret."""
    files = {str(file): file.read_bytes() for file in Path("handout").rglob("*") if file.is_file()}
    [archive_path] = Path("handout").glob("raft*")
    with ZipFile(archive_path) as archive:
        files |= {name: archive.read(name) for name in archive.namelist()}
    assert any(name.endswith(EXERCISE) for name in files)
    return [name for name, contents in files.items() if SECRET.encode() in contents]


def test_a_file_of_the_teacher_stays_out_wherever_it_is(labs: Path) -> None:
    folders = sorted(path for path in Path("lab").rglob("*") if path.is_dir())
    names = ["my_solution.py", "mine.go", "01-Copy1.ipynb", "exam.md", "key.json", "key.png"]
    choices = random.Random(1)
    for folder in [*folders, labs, labs / "project"]:
        write_files(folder, dict.fromkeys(choices.sample(names, 4), SECRET))

    assert main(HANDOUT) == 0
    assert leaks() == []


@pytest.mark.parametrize(
    "name", [EXERCISE, "05_safety.ipynb", "project/raft.py", "project/raft.go"]
)
def test_a_file_that_was_solved_in_place_is_refused(labs: Path, name: str, capsys) -> None:
    text = (labs / name).read_text(encoding="utf-8")
    solved_text = text.replace("Raft", f"{SECRET} Raft", 1)
    assert solved_text != text
    write_files(labs, {name: solved_text})

    assert main(HANDOUT) == 2
    assert str(labs / name) in capsys.readouterr().err
    assert not Path("handout").exists()
    assert (labs / name).read_text(encoding="utf-8") == solved_text


def test_a_notebook_that_was_only_run_is_handed_out_without_its_outputs(labs: Path) -> None:
    notebook = json.loads((labs / EXERCISE).read_bytes())
    notebook["metadata"]["widgets"] = {"state": SECRET}
    output = {"output_type": "stream", "name": "stdout", "text": [SECRET]}
    notebook["cells"][1] |= {"outputs": [output], "execution_count": 1}
    # Shift + Enter in the last cell adds an empty one.
    notebook["cells"].append(notebook["cells"][1] | {"source": [], "id": "new"})
    write_files(labs, {EXERCISE: json.dumps(notebook)})

    assert main(HANDOUT) == 0
    assert leaks() == []


@pytest.mark.parametrize("command", [["labs", "mine"], [*HANDOUT, "--output", "mine"]])
def test_no_command_changes_a_file_that_was_in_its_folder(command: list[str]) -> None:
    names = ["README.md", "00_tour.ipynb", "a/raft.py", "project/raft.py", EXERCISE, "notes.txt"]
    write_files(Path("mine"), dict.fromkeys(names, SECRET))
    Path("course.toml").write_text(COURSE)
    for _ in range(2):
        main(command)
        assert {Path("mine", name).read_text() for name in names} == {SECRET}


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a git repository")
def test_the_list_of_released_files_is_up_to_date() -> None:
    command = [sys.executable, "-m", "tools.released_files"]
    listing = subprocess.check_output(command, cwd=ROOT)
    assert json.loads(listing) == json.loads(RELEASED.read_bytes()), "run make tidy"

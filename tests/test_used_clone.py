"""Working in the labs of a clone does not change the result of its tests."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.notebooks import write_notebook
from helpers.paths import ROOT

from raftcore.course.copy_labs import LABS

READERS_OF_LABS = [
    "tests/labs/test_control_names.py",
    "tests/course/test_copy_labs.py",
    "tests/course/submissions/test_project_files.py",
    "tests/test_public_interface.py",
]


@pytest.mark.skipif(not shutil.which("git"), reason="git is not installed")
def test_changed_new_and_removed_files_are_not_tested(tmp_path: Path) -> None:
    labs = shutil.copytree(LABS, tmp_path / "labs")
    for name in ("raftcore", "widgets", "tests", "docs"):
        shutil.copytree(ROOT / name, tmp_path / name)
    for file in (ROOT / "pyproject.toml", *ROOT.glob("*.md")):
        shutil.copy(file, tmp_path)
    # In a hook, git's variables would point to the real repository.
    env = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("GIT_", "RAFT_LAB_NOTEBOOKS"))
    }
    for words in (["init", "--quiet"], ["add", "labs"]):
        subprocess.run(["git", *words], cwd=tmp_path, env=env, check=True)

    (labs / ".ipynb_checkpoints").mkdir(exist_ok=True)
    for name in ("00_tour", "99_mine", "Untitled", ".ipynb_checkpoints/00_tour-checkpoint"):
        text = "Click **Nothing**, or from raftcore.trace import view"
        write_notebook(labs / f"{name}.ipynb", text, kind="markdown")
    (labs / "exercises" / "homework.ipynb").unlink()
    (labs / "project" / "raft.go").rename(labs / "project" / "mine.go")
    for file in (labs / "project" / "raft.py", labs / "mine.py", tmp_path / "helpers.py"):
        file.write_text("1 / 0")
    (tmp_path / "untitled.md").write_text("from raftcore.trace import view")

    command = [sys.executable, "-m", "pytest", "-q", *READERS_OF_LABS]
    done = subprocess.run(
        command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False
    )

    assert done.returncode == 0, done.stdout + done.stderr
    assert "labs/00_tour.ipynb" in done.stdout, "it names the changes that it ignored"

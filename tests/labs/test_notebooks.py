"""The notebooks in `labs` run from top to bottom in a real kernel.

The studies are run by the build of the site, which `make test-all` includes.
"""

import os
import shutil
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

from raftcore._support.lab_files import LABS

# Grading takes long, so `make course-check` runs the other exercises.
EXERCISES = "exercises/*.ipynb" if "COURSE_TOOLS" in os.environ else "exercises/0[14]*.ipynb"


def notebooks(pattern: str) -> list[str]:
    return sorted(path.relative_to(LABS).as_posix() for path in LABS.glob(pattern))


def run(name: str, folder: Path) -> None:
    """Run a notebook in this folder, where it saves its files. Raise the error of a cell."""
    notebook = nbformat.read(LABS / name, as_version=4)
    NotebookClient(notebook, timeout=120, record_timing=False).execute(cwd=folder)


@pytest.mark.parametrize("name", notebooks("[0-9]*.ipynb"))
def test_a_lab_runs(name: str, tmp_path: Path) -> None:
    if name == "13_live.ipynb" and os.name != "posix":
        pytest.skip("needs Linux or macOS, for real servers")
    run(name, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("name", notebooks(EXERCISES))
def test_an_exercise_runs(name: str, tmp_path: Path) -> None:
    run(name, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("name", notebooks("project/*.ipynb"))
def test_a_part_of_the_project_runs_with_the_empty_starter(name: str, tmp_path: Path) -> None:
    shutil.copy(LABS / "project" / "raft.py", tmp_path)
    run(name, tmp_path)

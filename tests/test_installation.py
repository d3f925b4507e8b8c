"""The installed lab works from any folder."""

import subprocess
import sys
from pathlib import Path

import pytest
from helpers.paths import RAFT_LAB

import raftcore

pytestmark = pytest.mark.slow


def test_folders_named_as_the_packages_do_not_hide_them(tmp_path: Path) -> None:
    for name in ("widgets", "raftcore"):
        (tmp_path / name).mkdir()
    code = "from raftcore import Cluster; from widgets import Lab"

    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, check=True)


def test_the_notebooks_are_found_beside_a_folder_named_labs(tmp_path: Path) -> None:
    (tmp_path / "labs").mkdir()

    subprocess.run([sys.executable, "-m", "raftcore", "labs", "labs"], cwd=tmp_path, check=True)

    assert (tmp_path / "labs" / "00_tour.ipynb").is_file()


def test_the_command_has_the_version_and_names_itself_as_it_was_typed() -> None:
    def output(*command: object) -> str:
        return subprocess.check_output(command, text=True)

    assert output(RAFT_LAB, "--version").split() == ["raft-lab", raftcore.__version__]
    assert "raft-lab test" in output(RAFT_LAB, "test", "--help")
    assert "python -m raftcore test" in output(sys.executable, "-m", "raftcore", "test", "--help")


def test_the_command_finds_a_module_in_the_current_folder(tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text("raise ValueError('it was imported')")
    command = [RAFT_LAB, "test", "--node", "mine:Raft"]

    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)

    assert "it was imported" in done.stderr

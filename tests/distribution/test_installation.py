"""The installed lab works from any folder."""

import os
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
from helpers.needs import needs_posix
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


def test_the_command_has_the_version_and_one_name() -> None:
    def output(*command: object) -> str:
        return subprocess.check_output(command, text=True)

    assert output(RAFT_LAB, "--version").split() == ["raft-lab", raftcore.__version__]
    assert "raft-lab test" in output(RAFT_LAB, "test", "--help")
    assert "raft-lab test" in output(sys.executable, "-m", "raftcore", "test", "--help")


def test_the_command_finds_a_module_in_the_current_folder(tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text("raise ValueError('it was imported')")
    command = [RAFT_LAB, "test", "--node", "mine:Raft"]

    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)

    assert "it was imported" in done.stderr


CAMPAIGN = """
from raftcore import Cluster
from raftcore.study import LocalProcesses, campaign

with LocalProcesses(1) as one:
    table = campaign(
        lambda seed: Cluster(size=3, seed=seed),
        measure=lambda cluster: {"size": len(cluster.view.servers)},
        seeds=2,
        executor=one,
    )
assert list(table["size"]) == [3, 3]
"""


@needs_posix("symbolic links")
@pytest.mark.parametrize("name", ["dist-packages", "my libraries"])
def test_a_campaign_runs_whatever_the_folder_of_the_libraries_is_called(tmp_path, name) -> None:
    (tmp_path / name).symlink_to(sysconfig.get_path("purelib"))
    env = os.environ | {"PYTHONPATH": str(tmp_path / name)}

    subprocess.run([sys.executable, "-c", CAMPAIGN], cwd=tmp_path, env=env, check=True)

"""The installed lab works from any folder."""

import subprocess
import sys
from pathlib import Path

import pytest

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

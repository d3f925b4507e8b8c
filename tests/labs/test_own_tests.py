"""A user's copy of the labs has the article's tests, and pytest behaves there as anywhere else."""

import shutil
import subprocess
import sys
from pathlib import Path

from helpers.paths import ROOT

from raftcore.cli.copy_labs import update_copy


def test_tests_in_a_copy_pass_and_ignore_the_settings_of_the_clone(tmp_path: Path) -> None:
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    copy = tmp_path / "my-labs"
    update_copy(copy)
    (copy / "my_rules.py").write_text("")
    (copy / "test_mine.py").write_text("import my_rules\ndef test_import(): pass")
    arguments = ["-q", "-k", "import or failover", "my-labs/test_raft.py", "my-labs/test_mine.py"]
    printed = subprocess.check_output([sys.executable, "-m", "pytest", *arguments], cwd=tmp_path)
    assert b"11 passed" in printed

"""Whatever a submission leaves in its folder can be removed."""

import shutil
import sys
from pathlib import Path

from raftcore.grading.submissions.scratch_folder import flatten


def test_deeply_nested_folders_can_be_removed(tmp_path: Path) -> None:
    scratch, outer = tmp_path / "scratch", tmp_path / "outer"
    scratch.mkdir()
    for _ in range(2 * sys.getrecursionlimit()):
        outer.mkdir()
        scratch.rename(outer / "inner")
        outer.rename(scratch)
    (scratch / "closed").mkdir(mode=0)
    flatten(scratch)
    shutil.rmtree(scratch)
    assert not list(tmp_path.iterdir())

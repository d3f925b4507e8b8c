"""Whatever a submission leaves in its folder can be removed."""

import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftcore.course.submissions.scratch_folder import remove_folder

NOBODY = 65534


@pytest.fixture
def top(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A folder of a user who is not root, since root may enter locked folders."""
    monkeypatch.chdir(tmp_path)
    tmp_path.chmod(0o777)
    user = os.geteuid()
    os.seteuid(user or NOBODY)
    try:
        Path("top").mkdir()
        yield Path("top")
    finally:
        os.seteuid(user)


@pytest.mark.slow
def test_deeply_nested_and_locked_folders_are_removed(top: Path) -> None:
    scratch, outer = top / "scratch", top / "outer"
    scratch.mkdir()
    for _ in range(2 * sys.getrecursionlimit()):
        outer.mkdir()
        scratch.rename(outer / "inner")
        outer.rename(scratch)
    for folder in (scratch / "inner", scratch, top):
        folder.chmod(0)
    remove_folder(top)
    assert not top.exists()


def test_no_link_is_followed(top: Path) -> None:
    kept = Path("other", "kept")
    kept.mkdir(mode=0o500, parents=True)
    (top / "scratch").symlink_to("../other")
    Path("link").symlink_to("other")
    remove_folder(top)
    remove_folder(Path("link"))
    assert not top.exists()
    assert kept.stat().st_mode & 0o777 == 0o500


def test_a_folder_that_cannot_be_reached_is_left(top: Path) -> None:
    (top / "inner").mkdir()
    top.chmod(0)
    remove_folder(top / "inner")
    top.chmod(0o700)
    assert (top / "inner").exists()

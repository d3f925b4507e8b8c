"""The files that git tracks, as opposed to those that a user has added or changed in the lab."""

import atexit
import os
import shutil
import subprocess
import tempfile
from functools import cache
from pathlib import Path

from helpers.paths import ROOT


@cache
def is_clone() -> bool:
    """Whether the project is a repository that git can read. Git refuses one of another user."""
    if not (ROOT / ".git").exists() or not shutil.which("git"):
        return False
    command = ["git", "rev-parse"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, check=False).returncode == 0


def git(*words: str) -> list[str]:
    """The names that a git command lists. Empty outside a clone."""
    if not is_clone():
        return []
    command = ["git", words[0], "-z", *words[1:]]
    return subprocess.check_output(command, cwd=ROOT, encoding="utf-8").split("\0")[:-1]


def tracked(*patterns: str) -> list[Path]:
    """The tracked files that exist and match one of these patterns, in which * also matches /."""
    names = git("ls-files", "--", *patterns)
    assert names, f"git tracks no file that matches {patterns}; this check needs a clone"
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def use_staged_labs() -> None:
    """Copy `labs` from git's index, and let this process and its children use the copy.

    Call this before `raftcore.course` is imported. Without a repository, as in an unpacked archive,
    the folder is used as it is.
    """
    if "RAFT_LAB_NOTEBOOKS" in os.environ:  # a worker of pytest-xdist
        return
    if names := git("ls-files", "labs"):
        folder = tempfile.mkdtemp(prefix="raft-labs-")
        atexit.register(shutil.rmtree, folder)
        git("checkout-index", f"--prefix={Path(folder).as_posix()}/", "--", *names)
        os.environ["RAFT_LAB_NOTEBOOKS"] = str(Path(folder, "labs"))

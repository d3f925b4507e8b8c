"""The files that git tracks."""

import shutil
import subprocess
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

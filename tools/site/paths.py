"""The folders from which and in which the site is built."""

import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[2]
SITE = ROOT / "build" / "site"
WORK = ROOT / "build" / "site-work"
"""For downloads and intermediate files."""


def tracked(*patterns: str) -> list[Path]:
    """The files that git tracks and these globs match. A user's own notes are not published."""
    command = ["git", "ls-files", "-z", "--", *(f":(glob){pattern}" for pattern in patterns)]
    names = subprocess.check_output(command, cwd=ROOT, encoding="utf-8")  # noqa: S603  our own patterns
    return [ROOT / name for name in names.split("\0") if name]

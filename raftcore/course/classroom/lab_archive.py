"""The lab as students get it: its latest commit, without what would solve their work."""

import shutil
import subprocess
from pathlib import Path

from raftcore.course.submissions.sandbox import LAB

SOLVE_THE_PROJECT = ("raftcore/course/tutorial_raft.py", "labs/14_other_rafts.ipynb")


def write_lab_archive(file: Path, *, for_project: bool) -> bool:
    """Write a ZIP file without the tests, which have the model solutions. False if git can't."""
    if not (git := shutil.which("git")) or not (LAB.parent / ".git").exists():
        return False
    left_out = [f":!{path}" for path in ("tests", *(SOLVE_THE_PROJECT if for_project else ()))]
    command = [git, "archive", "--prefix=raft-lab/", f"--output={file.absolute()}", "HEAD"]
    return not subprocess.call([*command, *left_out], cwd=LAB.parent)  # noqa: S603  our own words

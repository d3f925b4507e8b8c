"""What the kernel refuses a student's code.

The attempts run in a process of their own, which stays limited.
"""

import subprocess
import sys
from pathlib import Path

import pytest

ATTEMPTS = """
import os, socket, subprocess, sys, threading
from pathlib import Path
from raftcore.course.submissions.isolation import (
    isolate, limit_resources, missing_isolation
)
from raftcore.course.submissions.scratch_folder import work_in

if missing_isolation():
    sys.exit("this kernel can't isolate processes")
folder = Path(sys.argv[1])
limit_resources()
work_in(folder / "own" / "scratch")
isolate(folder / "own", folder / "own" / "scratch")

def attempt(name, act):
    try:
        act()
        print(name)
    except (OSError, MemoryError):
        pass

attempt("reads", lambda: (folder / "secret").read_text())
attempt("writes", lambda: os.open(folder / "secret", os.O_WRONLY))
attempt("writes a copy in its scratch folder", lambda: (folder / "secret").write_text("changed"))
attempt("makes a folder among the results", (folder / "own" / "replay").mkdir)
attempt("makes a scratch folder", lambda: os.mkdir("logs"))
attempt("links in its scratch folder", lambda: os.symlink(folder / "secret", "link"))
attempt("locks its folder", lambda: os.fchmod(os.open("..", os.O_RDONLY), 0o500))
attempt("sets an attribute", lambda: os.setxattr(folder / "secret", "user.graded", b"1"))
attempt("lists", lambda: os.listdir(folder))
attempt("links", lambda: os.symlink(folder / "secret", folder / "own" / "link"))
attempt("connects", socket.socket)
attempt("starts a program", lambda: subprocess.run(["true"]))
attempt("forks", os.fork)
attempt("signals its parent", lambda: os.kill(os.getppid(), 0))
attempt("takes all memory", lambda: bytearray(1 << 40))
attempt("writes in its own folder", lambda: (folder / "own" / "grade").write_text("1"))
attempt("imports late", lambda: __import__("colorsys"))
attempt("starts a thread", threading.Thread(target=int).start)
"""


def test_a_submission_can_do_only_what_grading_needs(tmp_path: Path) -> None:
    (tmp_path / "own" / "scratch").mkdir(parents=True)
    (tmp_path / "secret").write_text("of the teacher")
    done = subprocess.run(
        [sys.executable, "-c", ATTEMPTS, tmp_path], capture_output=True, text=True, check=False
    )
    if done.stderr.startswith("this kernel"):
        pytest.skip(done.stderr)
    assert done.stdout.splitlines() == [
        "writes a copy in its scratch folder",
        "makes a scratch folder",
        "writes in its own folder",
        "imports late",
        "starts a thread",
    ]
    assert (tmp_path / "secret").read_text() == "of the teacher"

"""Grades the student's repository in the current folder, and writes result.json.

The folder raftcore must be beside this file.

Classroom 50 runs it as the autograder of an assignment; grade.yml runs it without Classroom 50.
"""

import os
import subprocess
import sys
from pathlib import Path

EXERCISE = "01"

subprocess.run(
    [sys.executable, "-m", "pip", "install", "--quiet", "msgspec", "cloudpickle"],
    check=True,
)
commit_time = subprocess.run(
    ["git", "show", "--no-patch", "--date=format-local:%Y-%m-%dT%H:%M:%SZ", "--format=%cd"],
    env=os.environ | {"TZ": "UTC"}, capture_output=True, text=True, check=True,
).stdout.strip()  # fmt: skip
result = subprocess.run(
    [sys.executable, "-m", "raftcore", "grade", ".", "--exercise", EXERCISE, "--one", "github"],
    env=os.environ | {"PYTHONPATH": str(Path(__file__).parent), "COMMITTED_AT": commit_time},
    capture_output=True,
    check=True,
).stdout
Path("result.json").write_bytes(result)

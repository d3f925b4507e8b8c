"""Grades the repository in the current folder, and writes result.json and release-body.md.

The folders raftcore and labs must be beside this file.

Classroom 50 runs it as the autograder of an assignment; grade.yml runs it without Classroom 50.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

WORK = ["--exercise", "01"]  # or ["--project", "elections", "replication", "--seed", "0"]

SEED = ["--seed", "1"]
"""Without this, each push would get other runs of the project, or those that the student chose."""

PYTHON = [sys.executable, "-P"]
"""Without -P, Python would import the student's modules in place of the grader's."""

subprocess.run(
    [*PYTHON, "-m", "pip", "install", "--quiet", "msgspec", "cloudpickle", "psutil"],
    check=True,
)
if os.environ.get("RUNNER_ENVIRONMENT") == "github-hosted":
    # Ubuntu forbids the namespaces that bubblewrap needs. If this fails, the grader says so.
    setting = "kernel.apparmor_restrict_unprivileged_userns=0"
    subprocess.run(["sudo", "--non-interactive", "sysctl", setting], check=False)
commit_time = subprocess.run(
    ["git", "show", "--no-patch", "--date=format-local:%Y-%m-%dT%H:%M:%SZ", "--format=%cd"],
    env=os.environ | {"TZ": "UTC"}, capture_output=True, text=True, check=True,
).stdout.strip()  # fmt: skip
result = subprocess.run(
    [*PYTHON, "-m", "raftcore", "grade", ".", *SEED, *WORK, "--one", "github"],
    env=os.environ | {"PYTHONPATH": str(Path(__file__).parent), "COMMITTED_AT": commit_time},
    stdout=subprocess.PIPE,  # why the grader has failed goes to the log
    check=True,
).stdout
Path("result.json").write_bytes(result)

# Without this file, Classroom 50 shows students only the names and points of the tests.
grade = json.loads(result)
lines = [f"## {grade['score']} of {grade['max-score']} points", ""]
for test in grade["tests"]:
    text = f"{test['score']} of {test['max-score']}: {test['test-name']}"
    if not test["passed"]:
        text += f"\n\n{test['output']}"
    # Markdown shows indented lines as they are, whatever the student's code has in them.
    lines += [*(f"    {line}" for line in text.splitlines()), ""]
Path("release-body.md").write_text("\n".join(lines), encoding="utf-8")

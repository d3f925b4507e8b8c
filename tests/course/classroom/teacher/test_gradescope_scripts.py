"""The scripts that Gradescope runs. test_command_line.py grades with them."""

import json
import os
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from helpers.paths import ROOT

SCRIPTS = ROOT / "docs/teach/example/gradescope"

FAILURES = {
    "does not start": "exit 127",
    "stops halfway": "echo '{\"score\":'; exit 1",
    "is killed": "kill -9 $$",
}


def test_the_setup_installs_a_python_that_the_lab_supports() -> None:
    [minor] = re.findall(r'"python 3\.(\d+)', (SCRIPTS / "setup.sh").read_text(encoding="utf-8"))
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert f"Programming Language :: Python :: 3.{minor}" in project["classifiers"]


@pytest.mark.skipif(sys.platform == "win32", reason="needs bash")
@pytest.mark.parametrize("failure", FAILURES)
def test_a_grader_that_fails_leaves_a_result_that_says_so(failure: str, tmp_path: Path) -> None:
    python = tmp_path / "python/bin/python"
    python.parent.mkdir(parents=True)
    python.write_text(f"#!/bin/sh\n{FAILURES[failure]}\n")
    python.chmod(0o755)
    (tmp_path / "results").mkdir()
    environment = os.environ | {"AUTOGRADER": str(tmp_path)}
    run = subprocess.run(["bash", SCRIPTS / "run_autograder"], env=environment, check=False)
    assert run.returncode
    assert "Not graded" in json.loads((tmp_path / "results/results.json").read_bytes())["output"]

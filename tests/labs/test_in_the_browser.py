"""The first cell of each notebook says truly what needs the installed lab. The rest runs without
what Python lacks in a browser.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.paths import ROOT

from raftcore._support.lab_files import LABS
from tools.site.lite import runs_in_browser

# The other exercises and parts of the project call the same functions, and grading takes long.
PATTERNS = ("*.ipynb", "studies/*.ipynb", "exercises/[0h][1o]*.ipynb", "project/01*.ipynb")
NAMES = sorted(path.relative_to(LABS).as_posix() for it in PATTERNS for path in LABS.glob(it))


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_a_notebook_names_the_parts_that_need_the_installed_lab(name: str, tmp_path: Path) -> None:
    shutil.copy(LABS / "project" / "raft.py", tmp_path)
    printed = subprocess.check_output(
        [sys.executable, "-m", "helpers.as_in_browser", LABS / name],
        cwd=tmp_path,
        env=os.environ
        | {"PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}"}
        | {"PATH": "", "XDG_CACHE_HOME": str(tmp_path)},  # neither Go nor nodes that it has built
    )
    failures = json.loads(printed.splitlines()[0])  # then an open lab may update its picture
    for _, shown in failures:
        assert shown.startswith("This cell needs the installed lab: "), shown
    if runs_in_browser(LABS / name):
        first = "".join(json.loads((LABS / name).read_text(encoding="utf-8"))["cells"][0]["source"])
        named = "".join(re.findall(r"^Parts? (.+) needs? the installed lab", first, re.MULTILINE))
        assert {part for part, _ in failures} == set(map(int, re.findall(r"\d+", named)))
    else:
        assert failures

"""The first cell of each notebook says truly what needs the installed lab. The rest runs without
what Python lacks in a browser.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

import pytest
from helpers.paths import ROOT
from helpers.samples import sample

from raftcore._support.lab_files import LABS
from tools.site.lite import course_files, runs_in_browser

# Labs 00 to 08 need much the same of Python, and tests/site opens the tour in a real browser.
# The sample includes lab 09, which has a part that needs the installed lab.
FIRST_LABS = sample(sorted(LABS.glob("0*.ipynb")), every=4, start=1)

# The other exercises and parts of the project call the same functions, and grading takes long.
PATTERNS = ("[!0]*.ipynb", "studies/*.ipynb", "exercises/[0h][1o]*.ipynb", "project/01*.ipynb")
OTHER_NOTEBOOKS = [path for pattern in PATTERNS for path in LABS.glob(pattern)]
NAMES = sorted(path.relative_to(LABS).as_posix() for path in FIRST_LABS + OTHER_NOTEBOOKS)


@pytest.fixture(scope="module")
def site_files() -> dict[str, bytes]:
    return course_files()


@pytest.fixture(scope="module")
def python(tmp_path_factory: pytest.TempPathFactory) -> Iterator[subprocess.Popen[str]]:
    """One process for all notebooks, since its imports take longer than most of them."""
    folder = tmp_path_factory.mktemp("browser")
    shutil.copy(LABS / "project" / "raft.py", folder)
    with subprocess.Popen(
        [sys.executable, "-m", "helpers.as_in_browser"],
        cwd=folder,
        env=os.environ
        | {"PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}"}
        | {"PATH": "", "XDG_CACHE_HOME": str(folder)},  # neither Go nor nodes that it has built
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        encoding="utf-8",
    ) as process:
        yield process
        process.kill()


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_a_notebook_names_the_parts_that_need_the_installed_lab(
    name: str, python: subprocess.Popen[str], site_files: dict[str, bytes]
) -> None:
    print(json.dumps(str(LABS / name)), file=python.stdin, flush=True)
    failures = json.loads(python.stdout.readline())
    for _, shown in failures:
        assert shown.startswith("This cell needs the installed lab: "), shown
    if runs_in_browser(LABS / name):
        first = "".join(json.loads(site_files[name])["cells"][0]["source"])
        named = "".join(re.findall(r"^Parts? (.+) needs? the installed lab", first, re.MULTILINE))
        assert {part for part, _ in failures} == set(map(int, re.findall(r"\d+", named)))
    else:
        assert failures

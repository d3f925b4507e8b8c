"""The tool behind `make mutants` works with the installed mutmut, on a project of one class."""

import re
import shutil
import subprocess
import sys
from importlib.util import find_spec

import pytest
from helpers.needs import needs_posix, skip_or_fail
from helpers.paths import ROOT

SETTINGS = """
[tool.mutmut]
source_paths = ["raftcore"]
type_check_command = ["mypy", "--output", "json", "--follow-imports", "skip", "raftcore"]
pytest_add_cli_args_test_selection = ["tests"]
"""

# Without our changes, mutmut would skip the property, mutate the sentence, and remove the
# parentheses together with `not`, which is a syntax error.
CODE = """
class Term:
    number = 1

    @property
    def following(self) -> int:
        print("A new term begins.")
        if (
            not self
            .number
        ):
            raise ValueError
        number: int = self.number + 1
        return number
"""

WEAK_TEST = """
from raftcore.term import Term

def test_terms_grow():
    assert Term().following > 1
"""

PROJECT = {
    "pyproject.toml": SETTINGS,
    "raftcore/__init__.py": "",
    "raftcore/term.py": CODE,
    "tests/test_term.py": WEAK_TEST,
    "tools/__init__.py": "",
}


@pytest.mark.slow
@needs_posix("mutmut")
def test_mutants_are_rejected_killed_or_reported_as_survivors(tmp_path):
    if not find_spec("mutmut"):
        skip_or_fail("needs mutmut, which `make test-slow` installs")
    for name, text in PROJECT.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    shutil.copytree(ROOT / "tools" / "mutation", tmp_path / "tools" / "mutation")

    command = [sys.executable, "-m", "tools.mutation", "raftcore"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, encoding="utf-8", check=False)

    assert done.returncode == 0, done.stdout + done.stderr
    for count in ("4 mutants", "2 killed", "1 survived"):  # mypy rejects `number: int = None`
        assert count in done.stdout
    assert re.findall(r"(?m)^\+ +(.*)", done.stdout) == ["number: int = self.number + 2"]

"""The tool behind `make mutants` works with the installed mutmut, on a very small project."""

import re
import shutil
import subprocess
import sys
from importlib.util import find_spec

import pytest
from helpers.needs import needs_posix, skip_or_fail
from helpers.paths import ROOT

pytestmark = [pytest.mark.slow, needs_posix("mutmut")]

SETTINGS = """
[tool.mutmut]
source_paths = ["raftcore", "widgets"]

[tool.mypy]
packages = ["raftcore", "widgets"]

[tool.pytest.ini_options]
pythonpath = ["."]
"""

# Without our changes, mutmut would skip the property, and mutate the sentence. Removing the
# parentheses together with `not` would be a syntax error.
TERM = """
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

RING = """
from functools import cache

@cache
def radius(servers: int = 3) -> int:
    return servers

def untested() -> bool:
    return True
"""

# Only the first test sets up the fixture, and only the second can notice a mutant.
TEST_WITH_A_THREAD = """
from concurrent.futures import ThreadPoolExecutor
import pytest
from widgets.ring import radius

radius()

@pytest.fixture(scope="module")
def size():
    with ThreadPoolExecutor() as executor:
        return executor.submit(radius).result()

def test_it_has_a_size(size):
    assert size

def test_the_size(size):
    assert size == 3
"""

# The second test is faster, so it runs first for a mutant.
TESTS_THAT_NEED_THEIR_ORDER = """
import time
from raftcore.term import Term

terms = []

def test_first():
    time.sleep(0.2)
    terms.append(Term().following)

def test_second():
    Term().following
    assert terms
"""

SENTENCE = """
def needs(server: str, votes: int) -> str:
    return (
        "A candidate waits. "
        f"{server} needs {3 - votes:,d} more votes."
    )
"""

TEST_OF_HALF_THE_SENTENCE = """
from widgets.sentence import needs

def test_the_number():
    assert "needs 2 more" in needs("S1", 1)
"""

PROJECT = {
    ".gitignore": "build\n",
    "pyproject.toml": SETTINGS,
    "raftcore/__init__.py": "",
    "raftcore/term.py": TERM,
    "raftcore/workers.py": "count_cores = lambda cores: 2",
    "widgets/__init__.py": "",
    "tests/quick.txt": "tests/test_term.py\n",
    "tests/test_term.py": WEAK_TEST,
    "tools/__init__.py": "",
}


@pytest.fixture
def project(tmp_path):
    if not find_spec("mutmut"):
        skip_or_fail("needs mutmut, which `make test-slow` installs")
    write(tmp_path, PROJECT)
    shutil.copytree(ROOT / "tools" / "mutation", tmp_path / "tools" / "mutation")
    identity = ["-c", "user.name=Ada", "-c", "user.email=ada@example.org"]
    for arguments in (["init"], ["add", "."], [*identity, "commit", "--message=first"]):
        subprocess.run(["git", *arguments], cwd=tmp_path, capture_output=True, check=True)
    return tmp_path


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def run_tool(project, *arguments, succeeds=True):
    command = [sys.executable, "-m", "tools.mutation", *arguments]
    process = subprocess.run(
        command, cwd=project, capture_output=True, encoding="utf-8", check=False
    )
    output = process.stdout + process.stderr
    assert (process.returncode == 0) == succeeds, output
    return output


def changed_lines(output):
    return re.findall(r"(?m)^\+ +(.*)", output)


def test_mutants_are_rejected_killed_or_reported_as_survivors(project):
    output = run_tool(project, "raftcore")

    for count in ("4 mutants", "2 killed", "1 survived"):  # mypy rejects `number: int = None`
        assert count in output
    assert changed_lines(output) == ["number: int = self.number + 2"]

    write(project, {"tests/test_term.py": WEAK_TEST.replace("> 1", "== 2")})
    assert "3 killed" in run_tool(project, "raftcore", "--again")


def test_only_the_functions_that_changed_since_a_commit_are_mutated(project):
    changes = {
        "raftcore/term.py": TERM.replace("return number", "return number  # only a comment"),
        "widgets/ring.py": RING,
        "tests/widgets/test_ring.py": TEST_WITH_A_THREAD,
    }
    write(project, changes)

    output = run_tool(project, "--since=HEAD")

    for count in ("2 mutants", "1 killed", "1 not called"):
        assert count in output
    assert changed_lines(output) == ["return False"]


def test_the_values_in_a_sentence_are_mutated_but_not_its_words(project):
    changes = {
        "widgets/sentence.py": SENTENCE,
        "tests/widgets/test_sentence.py": TEST_OF_HALF_THE_SENTENCE,
    }
    write(project, changes)

    output = run_tool(project, "widgets")

    for count in ("4 mutants", "3 killed", "1 survived"):  # killed: 4 - votes, 3 + votes, and 0
        assert count in output
    assert changed_lines(output) == ['f"{0} needs {3 - votes:,d} more votes."']


def test_a_test_that_fails_anyway_kills_no_mutant(project):
    write(project, {"tests/test_term.py": TESTS_THAT_NEED_THEIR_ORDER})

    output = run_tool(project, "raftcore")

    assert "3 not judged" in output
    assert "test_second" in output


def test_an_unknown_commit_is_refused(project):
    assert "no-such-branch" in run_tool(project, "--since=no-such-branch", succeeds=False)


def test_a_library_may_start_threads_although_warnings_are_errors(project):
    test = f"import pandas\nimport pyarrow\n{WEAK_TEST}"
    write(project, {"tests/test_term.py": test, "pytest.ini": "[pytest]\nfilterwarnings = error\n"})

    assert "2 killed" in run_tool(project, "raftcore")

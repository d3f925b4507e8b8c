"""A submission may import its own files."""

import sys
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.notebooks import write_notebook

from raftcore.course.grading import EXERCISES
from raftcore.course.submissions.definitions import NotFound, find_definition, find_function
from raftcore.course.submissions.exercise_sources import sources
from raftcore.course.submissions.source_text import read_submission

EXERCISE = EXERCISES["01"]


@pytest.fixture(autouse=True)
def _forget_submitted_modules(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Outside of tests, each submission has a process of its own."""
    monkeypatch.setattr(sys, "meta_path", sys.meta_path.copy())
    yield
    for name in [name for name in sys.modules if name.partition(".")[0] in ("aids", "lib", "sums")]:
        del sys.modules[name]


def test_helpers_may_be_in_another_file(tmp_path: Path) -> None:
    (tmp_path / "aids.py").write_text(
        "import math\nLIMIT = 4\ndef total(*numbers): return math.fsum(numbers)"
    )
    function = "def answer_request_vote(me, ask): return total(me, ask) + LIMIT"
    notebook = write_notebook(tmp_path / "01.ipynb", "from aids import total, LIMIT", function)
    assert find_function(read_submission([tmp_path / "aids.py", notebook]), EXERCISE)(1, 2) == 7


AIDS = (
    "import lost\nfrom lib.sums import add\nLIMIT = 4\ndef total(*numbers): "
    "return add(numbers) + LIMIT"
)
IMPORTS = {
    "import aids": "return aids.total(me, ask)",
    "import aids as t": "return t.total(me, ask)",
    "from aids import total as plus": "return plus(me, ask)",
    "from aids import *": "return total(me, ask)",
    "import lib.sums": "return lib.sums.add([me, ask, 4])",
    "from lib import sums": "return sums.add([me, ask, 4])",
    "import sys\nsys.path.append('lib')\nimport sums": "return sums.add([me, ask, 4])",
    "import math": "import aids; return aids.total(me, ask)",
    "import aids\naids.LIMIT = 7": "return aids.total()",
    "import aids\nLIMIT = 3\ndef total(): return aids.total() + LIMIT": "return total()",
}


@pytest.mark.parametrize("cell, body", IMPORTS.items())
def test_a_submitted_file_may_be_imported(cell: str, body: str, tmp_path: Path) -> None:
    write_notebook(tmp_path / "01.ipynb", cell, f"def answer_request_vote(me, ask):\n    {body}")
    for name, text in {
        "aids.py": AIDS,
        "lib/sums.py": "add = sum",
        "old/aids.py": "OLD = 1",
    }.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    assert find_function(read_submission(sorted(tmp_path.rglob("*.*"))), EXERCISE)(1, 2) == 7


def test_a_syntax_error_in_an_imported_file_is_named(tmp_path: Path) -> None:
    notebook = write_notebook(
        tmp_path / "01.ipynb",
        "import aids",
        "def answer_request_vote(me, ask): return aids.LIMIT",
    )
    (tmp_path / "aids.py").write_text("LIMIT = (")
    with pytest.raises(NotFound, match=r"Line 1 of aids\.py.*syntax error"):
        find_function(read_submission([notebook, tmp_path / "aids.py"]), EXERCISE)


@pytest.mark.parametrize(
    "cells",
    [
        ("LIMITS = [7]", "def limit(): return LIMITS[-1]"),
        ("from aids import limit",),
        ("from aids import *",),
        ("def limit(): return 0", "from aids import limit"),
    ],
    ids=["written", "imported", "imported with all names", "moved to a file"],
)
def test_other_files_may_use_the_same_names(cells: tuple[str, ...], tmp_path: Path) -> None:
    write_notebook(
        tmp_path / "01.ipynb", *cells, "def answer_request_vote(me, ask): return limit()"
    )
    write_notebook(
        tmp_path / "02.ipynb", "LIMITS = [1]", "LIMITS.append(2)", "def limit(): return 3"
    )
    (tmp_path / "aids.py").write_text("def limit(): return 7")
    (tmp_path / "aids_old.py").write_text("def limit(): return 4")
    assert find_function(read_submission(sorted(tmp_path.iterdir())), EXERCISE)(1, 2) == 7


def test_a_function_in_a_package_may_import_relatively(tmp_path: Path) -> None:
    write_notebook(tmp_path / "01.ipynb", "from lib.vote import answer_request_vote")
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "sums.py").write_text("LIMIT = 7")
    (tmp_path / "lib" / "vote.py").write_text(
        "from . import sums\ndef answer_request_vote(me, ask): return sums.LIMIT"
    )
    assert find_function(read_submission(sorted(tmp_path.rglob("*.*"))), EXERCISE)(1, 2) == 7


@pytest.mark.parametrize(
    "code, can_import",
    [
        ("import lib.deep.sums", True),
        ("from lib.deep.sums import ran", True),
        ("from lib.deep import sums", True),
        ("from lib.deep import *", True),
        ("from .deep import sums", True),
        ("import importlib; importlib.import_module('lib.deep.sums')", True),
        ("__import__('sdia'[::-1])", False),
    ],
)
def test_the_sources_have_every_file_that_ran(code, can_import, tmp_path, capsys):
    texts = {
        "lib/__init__.py": "from . import first",
        "lib/first.py": "",
        "lib/deep/__init__.py": "__all__ = ['sums']",
        "lib/deep/sums.py": "from ..second import ran",
        "lib/second.py": "",
        "aids.py": "",
    }
    texts = {name: f"{text}\nran = print({name!r})" for name, text in texts.items()}
    head = "def answer_request_vote():"
    texts["lib/vote.py"] = f"{code}\n{head} return 1" if "*" in code else f"{head} {code}"
    write_files(tmp_path, texts)
    cells = read_submission(tmp_path / name for name in texts)
    with nullcontext() if can_import else pytest.raises(ImportError):
        find_function(cells, EXERCISE)()
    executed_files = capsys.readouterr().out.split()
    assert len(executed_files) == (5 if can_import else 0)
    _, *imported_texts = sources(find_definition(cells, EXERCISE), EXERCISE).values()
    assert set(imported_texts) == {texts[name] for name in executed_files}


@pytest.mark.parametrize(
    "text",
    [
        "a = 'mine'; b = a; c = b\ndef answer_request_vote(): return c",
        "%time\r\r\r\r\n  def answer_request_vote(): return 'mine'",
    ],
)
def test_the_sources_have_each_line_that_ran_once(text, tmp_path):
    cells = read_submission([write_notebook(tmp_path / "01.ipynb", text)])
    [source] = sources(find_definition(cells, EXERCISE), EXERCISE).values()
    assert source.count("mine") == 1

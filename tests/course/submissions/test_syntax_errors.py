"""A syntax error is reported with its line under its own exercise, and costs no other exercise."""

import sys
from itertools import permutations
from pathlib import Path

import pytest
from helpers.notebooks import write_notebook

from raftcore.course.grading import EXERCISES, Exercise
from raftcore.course.submissions.definitions import NotFound, find_definition, find_function
from raftcore.course.submissions.exercise_sources import counted
from raftcore.course.submissions.source_text import SourceCell, read_submission

VOTE, ELECTION = EXERCISES["01"], EXERCISES["02"]
OURS = Exercise(
    number="10",
    rule="is_quorum",
    title="Ours",
    section="§5",
    given="def is_quorum(a, b):\n    return False",
    criteria=(),
)

BROKEN = {
    "no colon": "def RULE(a, b)  # here\n    return 1",
    "misspelt def": "deff RULE(a, b):  # here\n    return 1",
    "no body": "def RULE(a, b):  # here",
    "open bracket": "def RULE(a, b):\n    c = max(a,  # here\n    return c",
    "open string": 'def RULE(a, b):\n    """Why  # here\n    return 1',
    "assignment as condition": "def RULE(a, b):\n    if a = b:  # here\n        return 1",
    "uneven indentation": "def RULE(a, b):\n    c = 1\n  return c  # here",
    "unindented return": "def RULE(a, b):\n    c = 1\nreturn c  # here",
    "unindented line": "def RULE(a, b):\n    c = 1\nd = 2\n    return c  # here",
    "break without loop": "def RULE(a, b):\n    break  # here",
    "in a helper": "def aid(:  # here\n    return 1\ndef RULE(a, b):\n    return aid()",
    "in a constant": "TOP = [1,  # here\ndef RULE(a, b):\n    return TOP",
    "in an import": "import math,  # here\ndef RULE(a, b):\n    return math.pi",
}
WORKING = "LIMIT = 4\n@(lambda function: function)\ndef RULE(a, b):\n    return a + b + LIMIT"


@pytest.fixture(autouse=True)
def _forget_submitted_modules(monkeypatch: pytest.MonkeyPatch) -> None:
    """Outside of tests, each submission has a process of its own."""
    monkeypatch.setattr(sys, "meta_path", sys.meta_path.copy())


def submitted(folder: Path, layout: str, texts: tuple[str, ...]) -> list[SourceCell]:
    whole = "\n\n".join(texts)
    if layout == "file":
        (folder / "mine.py").write_text(whole, encoding="utf-8")
        return read_submission([folder / "mine.py"])
    if layout == "notebooks":
        return read_submission(
            write_notebook(folder / f"{number}.ipynb", text) for number, text in enumerate(texts)
        )
    cells = texts if layout == "cells" else (whole,)
    return read_submission([write_notebook(folder / "mine.ipynb", *cells)])


@pytest.mark.parametrize("layout", ["file", "one cell", "cells", "notebooks"])
@pytest.mark.parametrize("mistake", BROKEN)
def test_only_the_exercise_with_the_error_reports_it(
    mistake: str, layout: str, tmp_path: Path, subtests: pytest.Subtests
) -> None:
    for broken, working, missing in permutations([VOTE, ELECTION, OURS]):
        texts = BROKEN[mistake].replace("RULE", broken.rule), WORKING.replace("RULE", working.rule)
        for ordered in permutations(texts):
            with subtests.test(texts=ordered):
                cells = submitted(tmp_path, layout, ordered)
                [cell] = [cell for cell in cells if "# here" in cell.text]
                line = cell.text.partition("# here")[0].count("\n") + 1
                with pytest.raises(NotFound, match=f"Line {line} of {cell.place} .*syntax error"):
                    find_definition(cells, broken)
                assert find_function(cells, working)(1, 2) == 7
                with pytest.raises(NotFound, match="missing") as raised:
                    find_definition(cells, missing)
                assert "syntax" not in str(raised.value)


def test_a_broken_function_is_not_called_missing(tmp_path: Path) -> None:
    cells = submitted(tmp_path, "cells", (OURS.given, "def is_quorum(a, b)\n    return 1"))
    with pytest.raises(NotFound, match="syntax error") as raised:
        find_definition(cells, OURS)
    assert "missing" not in str(raised.value)


def test_a_valid_version_counts_as_in_the_notebook_and_the_broken_one_is_named(
    tmp_path: Path,
) -> None:
    texts = WORKING.replace("RULE", OURS.rule), "def is_quorum(a, b)\n    return 1"
    found = find_definition(submitted(tmp_path, "cells", texts), OURS)
    assert "cell 1" in found.statement.place
    assert "syntax error" in counted(found)

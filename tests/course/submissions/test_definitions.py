"""A student's function is found whatever happened to the cells around it."""

import json
import traceback
from pathlib import Path
from textwrap import indent
from typing import Any

import pytest
from helpers.notebooks import code_cells, write_notebook

from raftcore.course.grading import EXERCISES, Exercise
from raftcore.course.submissions.definitions import NotFound, find_function
from raftcore.course.submissions.source_text import read_submission

EXERCISE = EXERCISES["01"]


def call(folder: Path, *cells: str) -> Any:
    """What the found function returns for the arguments 1 and 2."""
    return find_function(read_submission([write_notebook(folder / "01.ipynb", *cells)]), EXERCISE)(
        1, 2
    )


@pytest.mark.parametrize("parts, cells", [(10, 1), (50, 51)])
def test_only_some_cells_are_joined(parts: int, cells: int, tmp_path: Path) -> None:
    """A long text that is no Python would take hours otherwise."""
    assert (
        len(
            read_submission(
                [write_notebook(tmp_path / "01.ipynb", *["("] * parts, "1" + ")" * parts)]
            )
        )
        == cells
    )


FUNCTION = "def answer_request_vote(me, ask):\n    return total(me, ask) + LIMIT"
HELPER = "def total(*numbers):\n    return math.fsum(numbers)"


@pytest.mark.parametrize(
    "cells",
    [
        ("import math", "LIMIT = 4", HELPER, FUNCTION),
        (FUNCTION, HELPER, "LIMIT = half * 2", "half = 2", "import math"),
        (
            "import math\nLIMIT = 3",
            "LIMIT += 1",
            HELPER,
            FUNCTION,
            FUNCTION,
            "def answer_request_vote(me, ask):\n    ...",
        ),
        (
            "import math\nLIMIT = 4",
            HELPER,
            "def answer_request_vote(me, ask):\n    if me:",
            "        return total(me, ask) + LIMIT\n    return 0",
        ),
        (
            "import math\nLIMIT = 4",
            HELPER,
            "def answer_request_vote(me, ask):\n    if me:\n        both = total(me, ask)",
            "",
            "# the rest",
            "## Grade it",
            "        return both + LIMIT\n    return 0",
        ),
        (
            "import math\nLIMIT = 4\ndef answer_request_vote(me, ask):",
            (
                "    def total(*numbers):\n        return math.fsum(numbers)\n"
                "    result = total(me, ask) + LIMIT"
            ),
            "    return result",
        ),
        ("import math\nLIMIT = 4", HELPER, indent(FUNCTION, "    ")),
        ("import math\nLIMIT = 4", HELPER, FUNCTION, EXERCISE.given),
        (
            "%matplotlib inline\nfiles = !ls\ngrade?\nimport math",
            "lab = 1 / 0",
            "LIMIT = 4",
            HELPER,
            "for broken",
            FUNCTION,
        ),
        (
            "import math\nLIMIT = 4",
            HELPER,
            FUNCTION.replace("answer_request_vote", "mine"),
            "grade(answer_request_vote=mine)",
        ),
        (
            "from math import *\nfrom lost import *",
            HELPER.replace("math.", ""),
            FUNCTION.replace("LIMIT", "4"),
        ),
        (
            "from dataclasses import dataclass\n@dataclass\nclass Limit:\n    most: int",
            "def answer_request_vote(me, ask): return Limit(7).most",
        ),
        (
            "def answer_request_vote(me, ask): return answer_request_vote.most",
            "answer_request_vote.most = 7",
        ),
        (
            "most = 7\nclass Limit:\n    most = most",
            "def answer_request_vote(me, ask): return Limit.most",
        ),
        ("def answer_request_vote(me, ask):\n    display(me)\n    return 7",),
        (
            "LIMITS = []",
            "LIMITS.append(7)\nLIMITS.append(lost)",
            "def answer_request_vote(me, ask): return LIMITS[-1]",
        ),
        (
            "LIMITS = {}\nfor name in 'ab':\n    LIMITS[name] = 7",
            "def answer_request_vote(me, ask): return LIMITS['b']",
        ),
        (
            "LIMITS = [7]\nfor name in lost:\n    LIMITS.append(name)",
            "def answer_request_vote(me, ask): return LIMITS[-1]",
        ),
        (
            "A, B = {}, {}\nfor k in 'x':\n    A[k] = B[k] = 3\nB['y'] = 4",
            "def answer_request_vote(me, ask): return A['x'] + B['y']",
        ),
        (
            "runs = 6\nme = 1 / 0",
            "def answer_request_vote(me: Lost, _):\n    global runs\n    runs += me\n    return 7",
            "Lost = 1 / 0\nslow = [runs / 0 for runs in range(3)]",
        ),
    ],
    ids=[
        "as written",
        "reordered",
        "copied",
        "split",
        "split by others",
        "split before a helper",
        "indented",
        "given again",
        "among broken cells",
        "under another name",
        "with all names of a module",
        "with a dataclass",
        "with an attribute of the function",
        "with a class that copies a constant",
        "with the notebook's display",
        "with a list that is filled",
        "with a loop",
        "with a loop that fails",
        "with two tables in a loop",
        "with the same names in other scopes",
    ],
)
def test_cells_may_be(cells: tuple[str, ...], tmp_path: Path) -> None:
    assert call(tmp_path, *cells) == 7


def test_markdown_between_the_parts_of_a_function_does_no_harm(tmp_path: Path) -> None:
    cells = [
        ("code", "def answer_request_vote(me, ask):\n    total = me + ask"),
        ("markdown", "Answer"),
        ("code", "    return total"),
    ]
    made = [{"cell_type": kind, "source": text} for kind, text in cells]
    (tmp_path / "01.ipynb").write_text(json.dumps({"cells": made}))
    assert find_function(read_submission([tmp_path / "01.ipynb"]), EXERCISE)(1, 2) == 3


@pytest.mark.parametrize("exercise", EXERCISES.values(), ids=EXERCISES)
def test_a_lost_cell_with_the_given_imports_does_no_harm(
    exercise: Exercise, tmp_path: Path
) -> None:
    """That cell is known: it is the one in the exercise's notebook."""
    given = code_cells(f"exercises/{exercise.number}_{exercise.rule}.ipynb")[0]
    assert exercise.given.strip() == given
    imported = {
        name for name in exercise.given_names() if name not in ("__builtins__", exercise.rule)
    }
    (tmp_path / "01.py").write_text(
        f"def {exercise.rule}(me: Lost):\n    return [{', '.join(imported)}], me"
    )
    assert find_function(read_submission([tmp_path / "01.py"]), exercise)(1)[-1] == 1


def test_a_cell_that_became_markdown_still_counts(tmp_path: Path) -> None:
    notebook = write_notebook(
        tmp_path / "01.ipynb", "def answer_request_vote(me, ask):\n    return 7", kind="markdown"
    )
    assert find_function(read_submission([notebook]), EXERCISE)(1, 2) == 7


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "latin-1"])
def test_a_file_may_have_the_encoding_of_another_system(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "01.py").write_bytes(
        "# été\r\ngrade?\r\ndef answer_request_vote(me, ask):\r\n    return 7\r\n".encode(encoding)
    )
    assert find_function(read_submission([tmp_path / "01.py"]), EXERCISE)(1, 2) == 7


@pytest.mark.parametrize(
    "cells, message",
    [
        (("x = 1",), "The function answer_request_vote is missing or empty."),
        (
            ("def my_vote(me, ask):\n    return 1",) * 2,
            "is missing or empty. The submission defines my_vote.",
        ),
        (
            ("def answer_request_vote(me, ask)\n    return 1",),
            "Line 1 of cell 1 of 01.ipynb has a syntax error: expected ':'.",
        ),
        (
            ("def answer_request_vote(me, ask): ...", "def answer_request_vote("),
            "cell 2 of 01.ipynb has a syntax error: '(' was never closed.",
        ),
        (
            ("LIMIT = 1 / 0", FUNCTION),
            (
                "The function needs line 1 of cell 1 of 01.ipynb, which raises ZeroDivisionError: "
                "division by zero."
            ),
        ),
        (
            ("from raftcore.consensus.election import answer_request_vote",),
            "The function answer_request_vote is missing or empty.",
        ),
    ],
)
def test_a_submission_without_a_usable_function_says_why(
    cells: tuple[str, ...], message: str, tmp_path: Path
) -> None:
    with pytest.raises(NotFound) as raised:
        call(tmp_path, *cells)
    assert str(raised.value).endswith(message)


@pytest.mark.parametrize(
    "name, contents, message",
    [
        ("01.ipynb", b'{\n<<<<<<< HEAD\n"cells": []}', "01.ipynb .*line 2"),
        ("01.ipynb", b"", "01.ipynb is empty"),
    ],
    ids=["merge conflict", "empty"],
)
def test_an_unreadable_file_is_named_with_the_cause(
    name: str, contents: bytes, message: str, tmp_path: Path
) -> None:
    (tmp_path / name).write_bytes(contents)
    with pytest.raises(NotFound, match=message):
        find_function(read_submission([tmp_path / name]), EXERCISE)


def test_a_file_that_is_no_notebook_is_named(tmp_path: Path) -> None:
    (tmp_path / "01.ipynb").write_text("PK")
    intact = write_notebook(tmp_path / "02.ipynb", "LIMIT = 4")
    with pytest.raises(NotFound, match=r"The file 01\.ipynb is not a notebook"):
        find_function(read_submission([tmp_path / "01.ipynb", intact]), EXERCISE)


def test_a_traceback_shows_the_line_of_the_cell(tmp_path: Path) -> None:
    with pytest.raises(ZeroDivisionError) as raised:
        call(tmp_path, "def answer_request_vote(me, ask):\n    return me / 0")
    assert traceback.extract_tb(raised.tb)[-1].line == "return me / 0"

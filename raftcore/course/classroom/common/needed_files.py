"""Chooses, in a student's folder, the files that an exercise or the project needs.

The folder may be Downloads. So a file is chosen only because the work is in it, or refers to it.
"""

import json
import re
from collections import defaultdict
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from raftcore._support.portable_paths import in_order
from raftcore.course.grading.exercise import Exercise
from raftcore.course.project.project_files import decode_source, is_raft
from raftcore.course.submissions.definitions import NotFound, find_definition
from raftcore.course.submissions.last_graded import whole_code
from raftcore.course.submissions.source_text import ANSWER_CELL_ID, read_submission

LOADS_FILE = re.compile(r"(?:import|%run)")


class ExerciseFiles(NamedTuple):
    """The files of one exercise.

    Attributes:
        own_files: Those with the function and its helpers.
        modules: Those that the code may import. Only running it shows whether it does.
        rivals: Other code that the student may have meant, for the receipt.
        problem: Why there is no function to grade, or "".
        cells: For each notebook, the texts of the cells that count, by their numbers.
        code: The function with all that it needs from these cells or files.
    """

    own_files: set[Path]
    modules: set[Path]
    rivals: list[str]
    problem: str = ""
    cells: Mapping[Path, Mapping[int, str]] = {}
    code: str = ""


def notebook_name(exercise: Exercise) -> str:
    return f"{exercise.number}_{exercise.rule}.ipynb"


def exercise_files(exercise: Exercise, texts: dict[Path, str]) -> ExerciseFiles:
    """Choose among the notebooks and Python files, which are given with their `code_text`."""
    cells = read_submission(_related_files(exercise, texts))
    try:
        definition = find_definition(cells, exercise)
    except NotFound as error:
        # The teacher gets broken work too, and may still be able to read it.
        broken_cells = [cell for cell in cells if cell.is_unreadable or cell is error.broken_cell]
        own_files = {cell.file for cell in broken_cells if _is_about(exercise, cell.file, texts)}
        return ExerciseFiles(own_files, set(), [], str(error))
    modules = {cell.file for cell in definition.imported_files}
    own_files = {
        statement.file for statement in definition.needed_statements if not statement.is_import
    }
    needed_cells = [statement.cell for statement in definition.needed_statements]
    if definition.name != exercise.rule:  # a call such as grade(rule=mine) tells the grader so
        call = re.compile(rf"{exercise.rule}\s*=\s*[\w.]*\b{definition.name}\b")
        for cell in [cell for cell in cells if call.search(cell.text)][:1]:
            own_files.add(cell.file)
            needed_cells.append(cell)
    cell_texts = defaultdict[Path, dict[int, str]](dict)
    for cell in needed_cells:
        if cell.number:
            cell_texts[cell.file][cell.number] = cell.text
    rivals = [rival.place for rival in definition.rivals]
    code = whole_code(definition, exercise)
    return ExerciseFiles(own_files, modules, rivals, cells=cell_texts, code=code)


def notebook_of(texts: Mapping[int, str], *, is_answer: bool = False) -> bytes:
    """A notebook with these cells of code. Empty ones between them keep their numbers.

    With `is_answer`, the grader prefers its first cell to code in any other file.
    """
    cells: list[dict[str, object]] = [
        {
            "cell_type": "code",
            "id": ANSWER_CELL_ID if is_answer and number == 1 else f"cell-{number}",
            "source": texts.get(number, ""),
            "metadata": {},
            "outputs": [],
            "execution_count": None,
        }
        for number in range(1, max(texts) + 1)
    ]
    notebook = {"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 5}
    return json.dumps(notebook, indent=1).encode()


def _is_about(exercise: Exercise, file: Path, texts: dict[Path, str]) -> bool:
    return file.name == notebook_name(exercise) or exercise.rule in texts[file]


def _related_files(exercise: Exercise, texts: dict[Path, str]) -> list[Path]:
    """The files that mention the rule, and those that a line of theirs may import or run."""
    files = [file for file in texts if _is_about(exercise, file, texts)]
    for importer in files:  # the loop appends to this list
        lines = filter(
            LOADS_FILE.search, re.sub(r"\([^()]*\)", _one_line, texts[importer]).split("\n")
        )
        words = set(re.findall(r"\w+", " ".join(lines)))
        files += [file for file in texts if _module_name(file) in words and file not in files]
    return in_order(files)


def _one_line(parentheses: re.Match[str]) -> str:
    return parentheses[0].replace("\n", " ")


def _module_name(file: Path) -> str:
    return file.parent.name if file.name == "__init__.py" else file.stem


def possible_rafts(texts: dict[Path, str]) -> list[Path]:
    """The files that may be the project. Other programs have a class Node too."""
    files = [file for file in texts if is_raft(file)]
    return [
        file
        for file in files
        if file.stem.lower() == "raft" or file.suffix == ".go" or "raftcore" in texts[file]
    ]


def code_text(file: Path) -> str:
    """The text of a source file, or of a notebook's cells. Raises OSError."""
    text = decode_source(packed_contents(file))
    with suppress(ValueError, LookupError, TypeError, RecursionError):  # it is not a notebook
        return "\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])
    return text


def packed_contents(file: Path) -> bytes:
    """A file's contents; of a notebook only the cells, without outputs. Raises OSError."""
    contents = file.read_bytes()
    if file.suffix != ".ipynb":
        return contents
    try:
        notebook = json.loads(decode_source(contents))
        for cell in notebook["cells"]:
            cell.pop("attachments", None)
            if cell["cell_type"] == "code":
                cell.update(outputs=[], execution_count=None)
        notebook.get("metadata", {}).pop("widgets", None)
    except ValueError, LookupError, TypeError, AttributeError, RecursionError:
        return contents  # the grader says that it is damaged
    return json.dumps(notebook, indent=1).encode()

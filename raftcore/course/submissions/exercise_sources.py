"""Describes a submitted function for the teacher: where it is, its source, and if it is a copy.

No submitted code runs here, so a submission can't forge this information.
"""

import ast
import inspect
from collections import defaultdict
from collections.abc import Iterator

from raftcore._support.printable import printable
from raftcore.course.grading.exercise import Exercise
from raftcore.course.submissions.definitions import Definition, Statement
from raftcore.course.submissions.resemblance import function_fingerprint, published
from raftcore.course.submissions.source_text import SourceCell
from raftcore.user_code.rulebook import RAFT

MAX_RIVALS_SHOWN = 5


def counted(definition: Definition) -> str:
    """Which definition was graded, such as "line 1 of b.py, and not line 4 of a.py"."""
    description = definition.statement.place
    rivals = [_place_and_error(rival) for rival in definition.rivals]
    if rivals:
        description += f", and not {' or '.join(rivals[-MAX_RIVALS_SHOWN:])}"
    if len(rivals) > MAX_RIVALS_SHOWN:
        description += f" or {len(rivals) - MAX_RIVALS_SHOWN} more"
    return description


def _place_and_error(rival: Statement | SourceCell) -> str:
    return f"{rival.place} ({rival.error})" if rival.error else rival.place


def sources(definition: Definition, exercise: Exercise) -> dict[str, str]:
    """The statements that were executed, and the submitted files that they can import."""
    texts = {f"{exercise.rule}.py": "".join(f"{line}\n" for _, line in _excerpts(definition))}
    for cell in definition.imported_files:
        name = cell.place
        # A submitted file may have the same name as the extracted function's file.
        while name in texts:
            name = f"_{name}"
        texts[name] = cell.text
    # a notebook may have half of a surrogate pair, which no file can hold
    return {name: text.encode(errors="replace").decode() for name, text in texts.items()}


def line_numbers(definition: Definition, exercise: Exercise) -> dict[str, list[int]]:
    """Where the executed lines in `sources` are in their cells or files."""
    return {f"{exercise.rule}.py": [number for number, _ in _excerpts(definition)]}


def _excerpts(definition: Definition) -> Iterator[tuple[int, str]]:
    """The executed lines with their numbers, below a comment that names their cell or file."""
    cells = {statement.cell.place: statement.cell for statement in definition.needed_statements}
    numbers_by_place = defaultdict[str, set[int]](set)
    for statement in definition.needed_statements:
        numbers_by_place[statement.cell.place].update(_line_range(statement.node))
    for place, numbers in numbers_by_place.items():
        yield 0, f"# {printable(place)}"
        lines = cells[place].text.split("\n")
        for number in sorted(numbers):
            yield number, lines[number - 1]
            if number + 1 not in numbers:
                yield 0, ""


def _line_range(node: ast.stmt) -> range:
    first_line = min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))
    return range(first_line, (node.end_lineno or node.lineno) + 1)


def remarks(definition: Definition, exercise: Exercise) -> tuple[str, ...]:
    """Flag a copy of Raft's own rule or of a model answer.

    Names of variables, comments and type hints make no difference.
    """
    [own_rule] = ast.parse(inspect.getsource(getattr(RAFT, exercise.rule))).body
    trees: list[ast.AST] = [statement.node for statement in definition.needed_statements]
    trees += [file.tree for file in definition.imported_files if file.tree]
    functions = (
        node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)
    )
    assert isinstance(own_rule, ast.FunctionDef)
    fingerprints = set(map(function_fingerprint, functions))
    if function_fingerprint(own_rule) in fingerprints:
        return ("copy of the lab's own rule",)
    is_published = fingerprints.intersection(published("answers").get(exercise.rule, ()))
    remark = "resembles a model answer: has the same statements, possibly by chance"
    return (remark,) if is_published else ()

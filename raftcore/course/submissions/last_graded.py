"""Remembers what a notebook last graded, so that `hand_in` can pack code that was not saved."""

import ast
from contextlib import suppress
from pathlib import Path

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from raftcore.course.grading.exercise import Exercise
from raftcore.course.submissions.definitions import Definition
from raftcore.errors import UNREADABLE


class LastGraded(Struct, frozen=True):
    """The points that the student saw, and the `whole_code` that earned them.

    `last_graded` fills in the `folder` in which it has found the file.
    """

    points: int
    code: str
    folder: str = ""


def whole_code(definition: Definition, exercise: Exercise) -> str:
    """The function and all that it needs, as one cell in which the grader finds it."""
    texts = [ast.unparse(statement.node) for statement in definition.needed_statements]
    if definition.name != exercise.rule:
        texts.append(f"grade({exercise.rule}={definition.name})")
    return "\n\n".join(texts)


def remember(exercise: Exercise, graded: LastGraded) -> None:
    """Write a hidden file in the current folder."""
    with suppress(OSError):  # In a folder that is read-only, no work can be saved or packed either.
        Path(_file_name(exercise)).write_bytes(msgspec.json.encode(graded))


def last_graded(exercise: Exercise, folders: set[Path]) -> LastGraded | None:
    """What was graded last in any of these folders; None if nothing was."""
    files = filter(Path.is_file, (folder / _file_name(exercise) for folder in folders))
    newest = max(files, key=lambda file: file.stat().st_mtime, default=None)
    if newest:
        with suppress(*UNREADABLE):  # the kernel was killed while it wrote the file
            graded = msgspec.json.decode(newest.read_bytes(), type=LastGraded)
            return replace(graded, folder=str(newest.parent))
    return None


def _file_name(exercise: Exercise) -> str:
    return f".last-graded-{exercise.rule}"

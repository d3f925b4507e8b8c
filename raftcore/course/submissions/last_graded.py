"""Remembers what a notebook last graded, so that `hand_in` notices code that was not saved."""

import ast
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

import msgspec
from msgspec import Struct

from raftcore.course.grading.exercise import Exercise
from raftcore.course.submissions.definitions import Definition
from raftcore.errors import UNREADABLE


class LastGraded(Struct, frozen=True):
    """The points that the student saw, and the `code_digest` of what earned them."""

    points: int
    digest: str


def code_digest(definition: Definition) -> str:
    """A hash of the function and all that it needs, wherever that stands in the cells."""
    texts = {ast.unparse(statement.node) for statement in definition.needed_statements}
    return sha256(repr(sorted(texts)).encode()).hexdigest()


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
            return msgspec.json.decode(newest.read_bytes(), type=LastGraded)
    return None


def _file_name(exercise: Exercise) -> str:
    return f".last-graded-{exercise.rule}"

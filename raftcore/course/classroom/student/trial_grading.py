"""Grades a student's saved files on their own computer, in a new process, as the teacher will.

The teacher's sandbox needs Linux, and a student's own code needs none.
"""

import os
import pickle
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from raftcore._support.source_lines import PACKAGE_DIR
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import BUILT_IN, EXERCISES
from raftcore.course.grading.grade import grade_solution
from raftcore.course.grading.solution import Solution
from raftcore.course.submissions.definitions import NotFound, find_definition, load_function
from raftcore.course.submissions.last_graded import code_digest
from raftcore.course.submissions.source_text import read_submission
from raftcore.errors import RaftLabError
from raftcore.workers import pack

LIMIT_S = 300

COMMAND = "from raftcore.course.classroom.student.trial_grading import main; main()"


class TrialGrade(NamedTuple):
    """What the grader makes of an exercise.

    Attributes:
        points: None if the function can't be graded.
        text: The main mistake, or why it can't be graded.
        place: Where the function is, such as "line 3 of vote.py".
        digest: The `code_digest` of the function.
        imported_files: The submitted files that ran; None if the function never did.
    """

    points: int | None
    text: str
    place: str = ""
    digest: str = ""
    imported_files: tuple[Path, ...] | None = None


def trial_grade(exercise: Exercise, files: list[Path]) -> TrialGrade:
    """Grade the function in these files. Raises ConfigError if the exercise can't be sent."""
    # The new process does not know a teacher's own exercise.
    task = exercise.number if exercise in BUILT_IN else exercise
    with TemporaryDirectory(prefix="raft-trial-") as folder:
        result_file = Path(folder, "result")
        try:
            process = subprocess.run(  # noqa: S603  our own Python
                [sys.executable, "-P", "-c", COMMAND],
                input=pack((task, files, result_file)),
                cwd=folder,
                env=os.environ | {"PYTHONPATH": str(Path(PACKAGE_DIR).parent)},
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                timeout=LIMIT_S,
                check=False,
            )
        except subprocess.TimeoutExpired:
            return TrialGrade(None, f"Your code did not finish within {LIMIT_S} s.")
        if not result_file.exists():
            last_line = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
            return TrialGrade(None, f"Python ended while it ran your code. {last_line}".strip())
        grade: TrialGrade = pickle.loads(result_file.read_bytes())  # noqa: S301  from our child
        return grade


def main() -> None:
    """The new process."""
    task, files, result_file = pickle.load(sys.stdin.buffer)  # noqa: S301  from our parent
    exercise = EXERCISES[task] if isinstance(task, str) else task
    # The sandbox has no packages but those that are imported by now.
    sys.path[:] = [folder for folder in sys.path if not any(Path(folder).glob("*.dist-info"))]
    try:
        definition = find_definition(read_submission(files), exercise)
        report = grade_solution(exercise, Solution(exercise, load_function(definition, exercise)))
    except (NotFound, RaftLabError) as error:
        grade = TrialGrade(None, str(error))
    else:
        grade = TrialGrade(
            report.points,
            report.first_difference,
            definition.statement.place,
            code_digest(definition),
            tuple(definition.modules.imported_files),
        )
    result_file.write_bytes(pickle.dumps(grade))

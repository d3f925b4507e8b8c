"""The processor time of grading, with that of the sandboxes.

It needs bubblewrap, and the last row Go. `make course-check SEEDS=50` tries 50 seeds.
"""

import os
import shutil
import sys
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore.course.grading import EXERCISES, grade
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.project import PARTS
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.sandbox import Sandbox
from tools.bench.measurement import Measurement, at_most, processor_s, timed

sys.path.append(str(Path(__file__).parents[2] / "tests"))

from helpers.paths import PLAIN_RAFT, ROOT
from solutions.exercises import IMPORTS, solutions, sources

NOTEBOOK_LIMIT_S = 5.0
SUBMISSION_LIMIT_S = 15.0
PROJECT_LIMIT_S = 120.0

MISTAKES = {
    "stub": ("        self.reset_election_timer()\n", "        pass\n"),
    "stuck": ("self.next_index[peer] -= 1", "return"),
    "flooding": ("self.config.heartbeat_ms", "self.config.heartbeat_ms / 1_000"),
    "endless loop": ("self.current_term += 1", "while True: pass"),
}
"""What to replace in the model solution."""


def notebook_s(number: str) -> float:
    recorded_calls.cache_clear()
    _, function = next(solutions(number, "RIGHT"))
    return processor_s(partial(grade, 0, **{EXERCISES[number].rule: function}))


def submission_s(number: str) -> float:
    """Of both processes. Without bubblewrap, since Linux does not report the time of processes
    that end with their namespace.
    """
    recorded_calls.cache_clear()
    with TemporaryDirectory() as folder:
        file = Path(folder, "mine.py")
        file.write_text(IMPORTS + next(sources(number, "RIGHT"))[1], encoding="utf-8")
        before_s = sum(os.times()[:4])
        points = grade_exercise((file,), EXERCISES[number], 0, Sandbox(None), replay=False).grade
        assert points.points == points.max_points, points
        return sum(os.times()[:4]) - before_s


def project_s(file: Path) -> float:
    sandbox = Sandbox.find()
    before_s = sum(os.times()[:4])
    for part in PARTS:
        points = grade_project_part((file,), part, 1, sandbox, replay=True).grade
        assert points.points == points.max_points, points
    return sum(os.times()[:4]) - before_s


def part_s(source: str, part: str) -> float:
    with TemporaryDirectory() as folder:
        file = Path(folder, "raft.py")
        file.write_text(source, encoding="utf-8")
        before_s = sum(os.times()[:4])
        grade_project_part((file,), part, 1, Sandbox(None), replay=True)
        return sum(os.times()[:4]) - before_s


def wrong_to_right(part: str) -> float:
    """The time of the slowest wrong submission, as a multiple of that of a right one."""
    right = PLAIN_RAFT.read_text(encoding="utf-8")
    wrong = [right.replace(*change) for change in MISTAKES.values()]
    assert right not in wrong
    return max(part_s(source, part) for source in wrong) / part_s(right, part)


def measurements() -> list[Measurement]:
    notebook = max(map(notebook_s, EXERCISES))
    submission = max(map(submission_s, EXERCISES))
    projects = {"a whole project in isolation": PLAIN_RAFT}
    if shutil.which("go"):
        projects["  the same in Go"] = ROOT / "tests/solutions/go_raft/raft.go"
    return [
        timed("the slowest exercise, in a notebook", notebook, NOTEBOOK_LIMIT_S),
        timed("the slowest exercise, as a submission", submission, SUBMISSION_LIMIT_S),
        at_most(
            "part 2 in Python: the slowest of four wrong Rafts, against a right one",
            wrong_to_right("replication"),
            3,
            "{:.1f} times",
        ),
        *(timed(name, project_s(file), PROJECT_LIMIT_S) for name, file in projects.items()),
    ]

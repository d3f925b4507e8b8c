"""The processor time for all parts of a correct project in isolation, with that of its servers.

It needs bubblewrap, and the second row Go.
"""

import os
import shutil

from raftcore.course.project import PARTS
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.sandbox import Sandbox
from tests.helpers.paths import PLAIN_RAFT, ROOT
from tools.bench.measurement import Measurement, timed


def measurements() -> list[Measurement]:
    solutions = {"grade a whole project in isolation": PLAIN_RAFT}
    if shutil.which("go"):
        solutions["  the same in Go"] = ROOT / "tests/nodes/go_raft/raft.go"
    sandbox, rows = Sandbox.find(), []
    for name, file in solutions.items():
        began_s = sum(os.times()[:4])
        for part in PARTS:
            grade = grade_project_part((file,), part, 1, sandbox, replay=True).grade
            assert grade.points == grade.max_points, grade
        rows.append(timed(name, sum(os.times()[:4]) - began_s, 120))
    return rows

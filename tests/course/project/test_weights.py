"""The teacher's weights reach both the grader and the student's notebook."""

from functools import partial

import pytest
from helpers.node_mistakes import DoesNotSaveVote
from helpers.notebooks import code_cells
from helpers.paths import PLAIN_RAFT

from raftcore.course import grade_project
from raftcore.course.classroom.common.tasks import Settings
from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.course.classroom.teacher.handout import write_handout
from raftcore.course.project.parts import Part
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.errors import ConfigError

CHANGED = "points.elections = { safety = 2, first-election = 5 }"


def course_with(line, folder):
    file = folder / "course.toml"
    file.write_text(f'[[assignments]]\nname = "a"\nproject = ["elections"]\n{line}', "utf-8")
    return load_course(file)


def test_the_notebook_of_the_handout_uses_them(tmp_path):
    course = course_with(CHANGED, tmp_path)
    write_handout(course, tmp_path / "handout")
    cells = code_cells(tmp_path / "handout/a/01_elections.ipynb")
    assert "Unless `points=`" in (tmp_path / "handout/a/01_elections.ipynb").read_text("utf-8")
    on_one_core = partial(grade_project, cores=1)
    names = {"grade_project": on_one_core, "load_raft": lambda _: DoesNotSaveVote, "FILE": ""}
    exec(next(cell for cell in cells if "grade_project(" in cell), names)
    assert (names["report"].points, names["report"].max_points) == (15, 17)
    assert sum(assignment.max_points for assignment in course.assignments) == 17


@pytest.mark.slow
@pytest.mark.parametrize(
    "text, points", [(PLAIN_RAFT.read_bytes(), 7), (b"(", 0)], ids=["right", "broken"]
)
def test_the_grader_uses_them(tmp_path, text, points, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election"])
    [task] = course_with(CHANGED, tmp_path).assignments[0].tasks
    (file := tmp_path / "raft.py").write_bytes(text)
    grade = task.grade("ada", (file,), Settings(1, (), Sandbox(None), False)).grade
    assert (grade.points, grade.max_points) == (points, 7)


@pytest.mark.parametrize(
    "line, named",
    [
        ("points.elections = { safe = 2 }", "'safe'.*safety"),
        ("points.elections = { safety = 1.5 }", "1.5.*whole number"),
        ("points.elections = { safety = -1 }", "-1.*0 or more"),
        ("points.snapshots = { safety = 1 }", "'snapshots'.*project list"),
        ("points = { safety = 1 }", "points.elections"),
    ],
)
def test_bad_weights_are_named(tmp_path, line, named):
    with pytest.raises(ConfigError, match=named):
        course_with(line, tmp_path)

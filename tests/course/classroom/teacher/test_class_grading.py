"""What is graded again, and what a failure of the grader or an interrupt leaves."""

import re
from pathlib import Path

import pytest
from helpers.classes import QUESTION, answer, read_table, solve, write_files
from msgspec.structs import replace

from raftcore.cli import classroom
from raftcore.cli.main import main
from raftcore.course.classroom.common.tasks import ExerciseTask, PartTask, Settings
from raftcore.course.classroom.teacher import class_grading
from raftcore.course.classroom.teacher.class_grading import Grader, GradingJob
from raftcore.course.submissions.sandbox import Sandbox

COURSE = f"""
modules = ["our_tasks.py"]
students = [{{ id = "ada" }}, {{ id = "bob" }}, {{ id = "eve" }}]
[[assignments]]
name = "quiz"
questions = ["{QUESTION}"]
"""
FAILS = """
import os
from multiprocessing import parent_process
from raftcore.course.classroom.common import homework

def fail(files, question, student, grade=homework.grade_question):
    if student == "ada":
        os._exit(1)
    if student == "bob":
        raise MemoryError("of the machine")
    return grade(files, question, student)

if parent_process() and os.path.exists("broken"):
    homework.grade_question = fail
"""
GRADE = ["grade", "class", "--course", "course.toml", "--cores", "1"]


@pytest.fixture
def _answered(tmp_path: Path) -> None:
    write_files(tmp_path, {"course.toml": COURSE, "our_tasks.py": FAILS})
    for student in ("ada", "bob", "eve"):
        answer(tmp_path / "class" / student, student)


def totals() -> list[str]:
    return [row["total"] for row in read_table(Path("grades/totals.csv")).values()]


@pytest.mark.slow
@pytest.mark.usefixtures("_answered")
def test_a_failure_of_the_grader_is_no_zero_and_is_not_kept(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Path("broken").touch()
    assert (main(GRADE), totals()) == (1, ["", "", "1"])
    assert "not graded (MemoryError: of the machine)" in capsys.readouterr().out
    Path("broken").unlink()
    assert (main(GRADE), totals()) == (0, ["1", "1", "1"])
    assert "3, of which 1 were already graded" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.usefixtures("_answered")
def test_an_interrupt_loses_no_points(capsys: pytest.CaptureFixture[str]) -> None:
    def interrupt(_mark: object) -> None:
        raise KeyboardInterrupt

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(classroom, "_describe_mark", interrupt)
        assert main(GRADE) == 130
    assert (main(GRADE), totals()) == (0, ["1", "1", "1"])
    assert "of which 0 were" not in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.usefixtures("_answered")
def test_only_assigned_work_counts() -> None:
    Path("course.toml").write_text(f'{COURSE}challenges = ["Two leaders"]')
    solve(Path("class/ada"), "ada", "Two leaders")
    for challenge in ("Chosen leader", "No majority", "Missing entry"):
        solve(Path("class/bob"), "bob", challenge)
    answer(Path("class/eve"), "eve", "Who can win the election?")
    assert (main(GRADE), totals()) == (0, ["11", "1", "1"])


def test_whatever_can_change_the_points_changes_the_key(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(tmp_path, {"a.py": "1", "b.py": "2", "ours.py": "1"})
    settings = Settings(1, (Path("ours.py"),), Sandbox("bwrap"), replays=True)
    job = GradingJob("rules", "ada", PartTask("elections"), {"a.py": Path("a.py")})

    def key(job: GradingJob = job, **changes: object) -> str:
        return Grader(replace(settings, **changes), tmp_path, 1)._key(job)

    assert key() == key()
    exercise_job = replace(job, task=ExerciseTask("01"))
    assert key(exercise_job) == key(exercise_job, seed=2)
    assert key(replace(job, seed=2)) == key(seed=2)
    keys = [key(), key(seed=2), key(sandbox=Sandbox(None)), key(replays=False)]
    keys += [key(replace(job, student="bob")), key(replace(job, task=ExerciseTask("02")))]
    keys += [key(replace(job, files={a: Path(b)})) for a, b in [("a.py", "b.py"), ("b.py", "a.py")]]
    Path("ours.py").write_text("2")
    keys.append(key())
    monkeypatch.setattr(class_grading, "lab_digest", lambda: "of another version")
    assert len({*keys, key()}) == len(keys) + 1


def test_the_teacher_sees_whose_work_takes_long(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr("raftcore.workers.waiting.WAKE_S", 0.001)  # less than a worker's start
    monkeypatch.setattr("raftcore._support.progress_line.LOG_INTERVAL_S", 0)
    course = 'students = [{id = "ada"}]\nassignments = [{name = "a", challenges = ["Two leaders"]}]'
    write_files(tmp_path, {"course.toml": course, "class/ada/note.txt": ""})
    assert main(["grade", "class", "--course", "course.toml"]) == 0
    assert re.search("0 of 1 graded.*ada.*Two leaders", capsys.readouterr().err)

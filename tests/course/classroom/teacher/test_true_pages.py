"""The pages say what matters first, and report only what a student has done."""

import re
import shutil
import sys
from itertools import combinations
from pathlib import Path

import pytest
from helpers.classes import QUESTION, answer, write_files
from helpers.notebooks import write_notebook
from helpers.sandboxes import real_sandbox
from helpers.votes import RIGHT, WRONG
from msgspec.structs import replace

from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course import EXERCISES
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.gradebook import Gradebook
from raftcore.course.submissions.exercise_grading import grade_exercise

GRADE = ["grade", "submitted", "--course", "course.toml", "--cores", "1", "--no-replays"]
MODULE = "def teachers_helper():\n    return 1\n"


def teachers_page(tasks: str) -> str:
    course = 'modules = ["our_tasks.py"]\nstudents = [{ id = "ada" }, { id = "bob" }]\n'
    course += f'[[assignments]]\nname = "week"\n{tasks}'
    write_files(Path(), {"course.toml": course, "our_tasks.py": MODULE})
    assert main(GRADE) == 0
    return Path("grades/grades.html").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_teachers_module_is_not_a_students_work() -> None:
    real_sandbox()
    for student in ("ada", "bob"):
        write_files(Path("submitted", student), {"our_tasks.py": MODULE})
    solution = "from our_tasks import teachers_helper as one\n" + WRONG.replace(
        "free and", "one() and"
    )
    write_notebook(Path("submitted/ada/01.ipynb"), solution)
    page = teachers_page('exercises = ["01"]')

    assert re.search(r"exercise 01 — [1-9]", page)
    assert "our_tasks.py" not in page
    assert "defines teachers_helper" not in page
    assert not list(Path("grades").rglob("our_tasks.py"))


@pytest.mark.slow
def test_a_students_own_module_counts_although_the_teachers_has_its_name() -> None:
    real_sandbox()
    write_files(Path("submitted/ada"), {"our_tasks.py": "from raftcore import RequestVoteReply"})
    write_notebook(Path("submitted/ada/01.ipynb"), RIGHT.replace("raftcore", "our_tasks"))
    page = teachers_page('exercises = ["01"]')

    assert "exercise 01 — 20 of 20" in page
    assert "<h4>our_tasks.py</h4>" in page


@pytest.mark.slow
def test_work_that_was_not_done_is_no_frequent_mistake() -> None:
    real_sandbox()
    for student in ("ada", "bob"):
        Path("submitted", student).mkdir(parents=True)
        shutil.copy(LABS / "exercises/01_answer_request_vote.ipynb", f"submitted/{student}")
        shutil.copy(LABS / "project/raft.py", f"submitted/{student}")
    answer(Path("submitted/ada"), "ada", right=False)
    write_files(Path("submitted/bob"), {"vote.py": "def answer_request_vote(me, request:"})
    page = teachers_page(
        f'exercises = ["01"]\nproject = ["elections"]\nquestions = ["{QUESTION}"]\n'
        'challenges = ["Two leaders"]'
    )

    table = page.partition("Most frequent mistakes")[2].partition("</table>")[0]
    assert sorted(re.findall(r"<tr><td>(\d+)</td><td>(.*?)</td>", table)) == [
        ("1", QUESTION),
        ("1", "exercise 01"),
    ]


def test_a_students_page_begins_with_the_task_that_cost_most() -> None:
    answer(Path("submitted/ada"), "ada", right=False)
    teachers_page(f'questions = ["{QUESTION}"]\nchallenges = ["Two leaders"]')
    page = Path("grades/feedback/ada/index.html").read_text(encoding="utf-8")

    assert re.findall(r"<h3>.* — (.*)</h3>", page) == ["0 of 10", "0 of 1"]


@pytest.mark.slow
@pytest.mark.parametrize("shows_other_call", [False, True])
def test_no_replay_is_offered_of_another_mistake(shows_other_call: bool, monkeypatch) -> None:
    monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 2))
    if shows_other_call:
        monkeypatch.setattr(
            sys.modules["raftcore.course.grading.grade"], "_first_in", lambda *_: None
        )
    file = write_notebook(
        Path("01.ipynb").absolute(), RIGHT.replace("me.id, granted", "'S9', granted")
    )
    outcome = grade_exercise((file,), EXERCISES["01"], real_sandbox(), replay=True)

    assert bool(outcome.replay) != shows_other_call


@pytest.mark.slow
def test_a_violation_before_the_described_call_is_not_blamed_on_it(monkeypatch) -> None:
    monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 2))
    file = write_notebook(Path("01.ipynb").absolute(), WRONG.replace("me.vote_for", "print"))
    note = grade_exercise((file,), EXERCISES["01"], real_sandbox(), replay=True).replay_note
    call_ms, violation_ms = (int(ms.replace(",", "")) for ms in re.findall(r"t ([\d,]+) ms", note))

    assert ("another call has caused it" in note) == (violation_ms < call_ms)


def test_for_any_excuses_the_maximum_sums_the_other_assignments() -> None:
    weights = {"a": 1, "b": 20, "c": 300, "d": 4_000}
    assignments = tuple(
        Assignment(name, weight, questions=(QUESTION,)) for name, weight in weights.items()
    )
    for count in range(len(weights) + 1):
        for excused in combinations(weights, count):
            student = replace(Student("ada"), excused=excused)
            book = Gradebook(Course(students=(student,), assignments=assignments))
            expected = sum(weight for name, weight in weights.items() if name not in excused)
            assert book.max_total(student) == expected, excused

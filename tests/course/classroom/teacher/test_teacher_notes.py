"""The list "Look at these" has one line for each cause."""

import re
from pathlib import Path

import pytest
from helpers.classes import QUESTION, answer, read_table, write_files
from helpers.example_class import GRANTS_TWICE, VOTES_ONCE
from helpers.notebooks import write_notebook
from helpers.sandboxes import real_sandbox

from raftcore.cli.main import main
from raftcore.course import CHALLENGES, QUESTIONS
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.saved_answers import save_answer
from raftcore.course.student_seed import student_seed


def listed(tasks: str) -> list[str]:
    """Grade the folders in `class`, and return the lines of the list."""
    students = ", ".join(f'{{ id = "{path.name}" }}' for path in sorted(Path("class").iterdir()))
    Path("course.toml").write_text(f'students = [{students}]\n[[assignments]]\nname = "w"\n{tasks}')
    main(["grade", "class", "--course", "course.toml", "--cores", "1", "--no-replays"])
    page = Path("grades/grades.html").read_text(encoding="utf-8")
    return re.findall("<li>(.*)</li>", page.partition(">Points</h2>")[0])


@pytest.mark.parametrize("count", [1, 4])
def test_the_list_grows_neither_with_the_tasks_nor_with_the_students(count):
    questions = [question.text for question in QUESTIONS.values() if question.lab == 1][:count]
    for number in range(count):
        write_files(Path("class"), {f"damaged{number}/predictions.json": "{"})
        Path(f"class/empty{number}").mkdir()
    Path("class/copier").mkdir()
    for question in questions:
        prediction = Prediction(question, student="ada")
        prediction.commit(prediction.answer.right)
        save_answer(Path("class/copier/predictions.json"), prediction)
    lines = listed(f"questions = {questions!r}")
    assert len(lines) == 3
    for student, row in read_table(Path("grades/totals.csv")).items():
        assert sum(student in line for line in lines) == 1
        assert row["status"] == ("w: empty" if "empty" in student else "w: no usable work")


def test_an_unsolved_run_is_listed_but_a_wrong_answer_is_not():
    answer(Path("class/ada"), "ada", right=False)
    start = CHALLENGES["Two leaders"].start(student_seed("ada", "Two leaders"))
    start.recording.save("class/ada/run.parquet")
    [line] = listed(f'challenges = ["Two leaders"]\nquestions = ["{QUESTION}"]')
    assert "Two leaders" in line


@pytest.mark.slow
def test_identical_code_is_flagged_and_a_syntax_error_is_shown():
    real_sandbox()
    broken = "def answer_request_vote(me, ask)\n    return my_mistake"
    work = {"ada": VOTES_ONCE, "bob": VOTES_ONCE, "eve": GRANTS_TWICE, "joe": broken}
    for student, code in work.items():
        Path("class", student).mkdir(parents=True)
        write_notebook(Path("class", student, f"{student}.ipynb"), code)
    [copies] = (line for line in listed('exercises = ["01"]') if "same code" in line)
    assert [student for student in work if student in copies] == ["ada", "bob"]
    assert "2      return my_mistake" in Path("grades/feedback/joe/index.html").read_text("utf-8")

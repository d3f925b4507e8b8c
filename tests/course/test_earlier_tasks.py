"""A task's code runs as in any cell, and work that was saved for it earlier keeps its points."""

from pathlib import Path

import pytest
from helpers.drifting_tasks import CHALLENGES, STUDENTS, count_events, own_questions
from msgspec.structs import replace

from raftcore import ControlError, Recording, diff
from raftcore.course import QUESTIONS, score, verify
from raftcore.course.classroom.common.homework import grade_question, run_file
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.course.student_seed import student_seed
from widgets.course import Challenge

FILES = Path(__file__).with_name("written_by_2.0.0")
every_challenge = pytest.mark.parametrize("challenge", CHALLENGES, ids=lambda spec: spec.name)

every_working_challenge = pytest.mark.parametrize(
    "challenge", CHALLENGES[:-1], ids=lambda spec: spec.name
)


@pytest.fixture
def questions(monkeypatch):
    questions = own_questions()
    for text, question in questions.items():
        monkeypatch.setitem(QUESTIONS, text, question)
    return questions


@pytest.mark.parametrize("seed", range(3))
def test_a_question_has_the_answer_that_its_code_gives_in_a_cell(questions, seed):
    for text, question in list(questions.items())[:-1]:
        assert Prediction(text, seed=seed).answer.right == count_events(question.start(seed)).right


@pytest.mark.parametrize("student", STUDENTS)
def test_saved_answers_keep_their_points(questions, student):
    file = FILES / f"{student}.json"
    assert score(file).right == len(questions)
    assert all(answer.is_for(student) for answer in load_answers(file))
    for text in questions:
        assert grade_question((file,), text, student).grade.points == 1
    for text in list(questions)[:-1]:
        assert grade_question((file,), text, "someone else").grade.points == 0


def test_an_old_answer_for_other_settings_earns_nothing(questions):
    for answer in load_answers(FILES / "ada.json")[:-1]:
        scenario = replace(answer.scenario, config=answer.scenario.config.replace(sync_ms=3))
        with pytest.raises(ControlError, match="different situation"):
            replace(answer, scenario=scenario).restore()


@every_challenge
def test_a_saved_challenge_keeps_its_points(challenge):
    run = Recording.load(FILES / f"{challenge.name}.parquet")
    judgement = verify(run, challenge, student_seed("ada", challenge.name))
    assert (judgement.solved, judgement.points, judgement.differs) == (True, 10, False)


@every_working_challenge
def test_a_saved_challenge_opens_as_solved(challenge, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    saved_file = FILES / f"{challenge.name}.parquet"
    saved_file.copy(tmp_path / run_file(challenge.name))
    with Challenge(challenge, student="ada") as lab:
        assert diff(lab.cluster, Recording.load(saved_file)) is None
        assert lab._panel.state["points"] == "10 of 10 points"


@every_working_challenge
def test_an_unsolved_challenge_can_be_finished(challenge, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = (FILES / f"{challenge.name}_unsolved.parquet").copy(tmp_path / run_file(challenge.name))
    former_scenario = Recording.load(file).scenario
    with Challenge(challenge, student="ada") as lab:
        lab.cluster.crash("S3")
        lab.cluster.run_for(10)
        solution = Recording.load(file)
    assert solution.scenario.config == former_scenario.config
    assert verify(solution, challenge).points == 10

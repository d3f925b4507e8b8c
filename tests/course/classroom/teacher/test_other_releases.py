"""Work that loses points because a release has changed its task is listed, and earns nothing."""

import json
from pathlib import Path
from random import Random

import pytest
from helpers.classes import QUESTION, answer, solve, write_files
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.cli.main import main
from raftcore.course import CHALLENGES, QUESTIONS, score
from raftcore.course.classroom.common.homework import NO_DIGEST, grade_challenge, grade_question
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.saved_answers import load_answers, save_answer
from raftcore.course.student_seed import student_seed
from raftcore.vocabulary.actions import SetClockRate

TODAY = QUESTIONS[QUESTION]


def later_start(seed):
    cluster = TODAY.start(seed)
    cluster.run_for(1)
    return cluster


def other_right_answer(run):
    choice = TODAY.answer(run)
    return replace(choice, right=next(iter(choice.why)), why={choice.right: ""})


def other_run(run):
    choice = TODAY.answer(run)
    run.run_for(500)
    return choice


CHANGES = {
    "start": replace(TODAY, start=later_start),
    "right answer": replace(TODAY, answer=other_right_answer),
    "options": replace(TODAY, answer=lambda run: replace(TODAY.answer(run), right="that one")),
    "title": replace(TODAY, text="Who leads next?"),
    "run": replace(TODAY, answer=other_run),
}


def old_answer(folder: Path, change: str) -> Path:
    question = CHANGES[change]
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(QUESTIONS, question.text, question)
        return answer(folder, "ada", question.text, right=change != "run")


def rewrite_as_1_0_0(file: Path) -> None:
    content = json.loads(file.read_text())
    fields = ("question", "given", "cell", "at_ms", "scenario", "student")
    content["answers"] = [{name: saved[name] for name in fields} for saved in content["answers"]]
    file.write_text(json.dumps(content))


@pytest.mark.parametrize("is_of_1_0_0", [False, True])
@pytest.mark.parametrize("change", CHANGES)
def test_the_teacher_is_told_of_a_changed_question(tmp_path, change, is_of_1_0_0):
    file = old_answer(tmp_path, change)
    if is_of_1_0_0:
        rewrite_as_1_0_0(file)
    outcome = grade_question((file,), QUESTION, "ada")
    assert outcome.grade.points == 0
    assert outcome.remarks
    assert "'ada'" not in outcome.grade.first_difference, "the id is right"


@pytest.mark.parametrize("typed_id", ["ada", " Ada ", "bob"])
def test_the_students_page_blames_the_id_only_if_it_is_wrong(tmp_path, monkeypatch, typed_id):
    file = answer(tmp_path, typed_id)
    monkeypatch.setitem(QUESTIONS, QUESTION, CHANGES["start"])
    feedback = grade_question((file,), QUESTION, "ada").grade.first_difference
    is_wrong_id = typed_id == "bob"
    assert ("'ada'" in feedback) == is_wrong_id
    assert ("release" in feedback) != is_wrong_id


def test_the_students_page_allows_for_a_renamed_challenge(tmp_path, monkeypatch):
    monkeypatch.setitem(CHALLENGES, "Old title", CHALLENGES["Two leaders"])
    file = solve(tmp_path, "ada", "Old title")
    assert "release" in grade_challenge((file,), "Two leaders", "ada").grade.first_difference
    assert "release" not in grade_challenge((), "Two leaders", "ada").grade.first_difference


@pytest.mark.parametrize("change", CHANGES)
def test_the_student_is_told_and_can_answer_again(tmp_path, change):
    result = score(old_answer(tmp_path, change))
    [judged] = result.answers
    assert not judged.is_right
    assert judged.problem
    assert judged.problem in repr(result)
    file = answer(tmp_path, "ada")
    assert [judged.is_right for judged in score(file).answers if judged.lab] == [True]
    outcome = grade_question((file,), QUESTION, "ada")
    assert (outcome.grade.points, outcome.remarks) == (1, ())


def test_a_right_answer_of_1_0_0_just_counts(tmp_path):
    file = answer(tmp_path, "ada")
    rewrite_as_1_0_0(file)
    outcome = grade_question((file,), QUESTION, "ada")
    assert (outcome.grade.points, outcome.remarks) == (1, ())


@pytest.mark.parametrize("edit", [{}, {"was_right": True}, {"digest": "0"}, {"at_ms": 1.0}])
def test_a_wrong_answer_earns_nothing_by_claiming_a_change(tmp_path, edit):
    file = answer(tmp_path, "ada", right=False)
    content = json.loads(file.read_text())
    content["answers"][0] |= edit
    file.write_text(json.dumps(content))
    outcome = grade_question((file,), QUESTION, "ada")
    assert outcome.grade.points == score(file).right == 0
    assert bool(outcome.remarks) == bool(edit)


def test_a_scheduled_action_is_not_taken_for_a_changed_question(tmp_path):
    cluster = TODAY.start(1)
    cluster.act(SetClockRate(cluster.now_ms + 1, "S1", 1.01))
    prediction = Prediction(QUESTION, cluster)
    wrong = next(option for option in prediction.options if option != prediction.answer.right)
    prediction.commit(wrong)
    save_answer(tmp_path / "answers.json", prediction)
    [judged] = score(tmp_path / "answers.json").answers
    assert (judged.problem, judged.solution) == ("", prediction.answer.solution)


def test_the_teacher_is_told_of_a_wrong_answer_that_was_edited_into_the_right_one(tmp_path):
    file = answer(tmp_path, "ada", right=False)
    content = json.loads(file.read_text())
    content["answers"][0]["given"] = Prediction(QUESTION, student="ada").answer.right
    file.write_text(json.dumps(content))
    [remark] = grade_question((file,), QUESTION, "ada").remarks
    assert "edited" in remark


@pytest.mark.slow
@pytest.mark.parametrize("question", QUESTIONS)
def test_no_unchanged_question_is_reported(tmp_path, question):
    prediction = Prediction(question, seed=2)
    right = prediction.answer.right
    if isinstance(right, tuple):
        wrong = prediction.options if prediction.options != right else ()
    else:
        wrong = next((option for option in prediction.options if option != right), -1e6)
    prediction.commit(wrong)
    save_answer(tmp_path / "answers.json", prediction)
    [saved] = load_answers(tmp_path / "answers.json")
    assert saved.restore().verdict == prediction.verdict


@pytest.mark.slow
@pytest.mark.parametrize("name", CHALLENGES)
def test_no_unchanged_challenge_is_reported(tmp_path, name):
    cluster = CHALLENGES[name].start(student_seed("ada", name))
    cluster.run_for(450)
    cluster.step()
    cluster.recording.save(tmp_path / "run.parquet")
    outcome = grade_challenge((tmp_path / "run.parquet",), name, "ada")
    assert (outcome.grade.points, outcome.remarks) == (0, ())


def test_the_teacher_is_told_of_a_challenge_with_another_start(tmp_path, monkeypatch):
    spec = CHALLENGES["Two leaders"]
    file = solve(tmp_path, "ada", spec.name)
    monkeypatch.setitem(CHALLENGES, spec.name, replace(spec, start=lambda seed: Cluster(7, seed)))
    outcome = grade_challenge((file,), spec.name, "ada")
    assert outcome.grade.points == 0
    assert file.name in outcome.remarks[0]


def test_the_teacher_is_told_of_an_attempt_whose_replay_differs(tmp_path, monkeypatch):
    with monkeypatch.context() as patch:  # a release with other random numbers
        draw = Random.random
        patch.setattr(Random, "random", lambda random: 1 - draw(random))
        cluster = Cluster(5, student_seed("ada", "Two leaders"))
        cluster.run_for(1_000)
        cluster.recording.save(tmp_path / "run.parquet")
    spec = replace(CHALLENGES["Two leaders"], start=lambda seed: Cluster(5, seed))
    monkeypatch.setitem(CHALLENGES, spec.name, spec)
    outcome = grade_challenge((tmp_path / "run.parquet",), spec.name, "ada")
    assert outcome.grade.points == 0
    assert "run.parquet" in outcome.remarks[0]


@pytest.mark.slow
def test_the_command_lists_changed_work_and_mentions_1_0_0_once(tmp_path, monkeypatch, capsys):
    course = f"""
        students = [{{ id = "ada" }}, {{ id = "bob" }}, {{ id = "eve" }}]
        [[assignments]]
        name = "quiz"
        questions = ["{QUESTION}"]
        challenges = ["Two leaders"]
    """
    write_files(tmp_path, {"course.toml": course})
    old_answer(tmp_path / "class/ada", "right answer")
    monkeypatch.setitem(CHALLENGES, "Old title", CHALLENGES["Two leaders"])
    solve(tmp_path / "class/ada", "ada", "Old title")
    for student in ("bob", "eve"):
        rewrite_as_1_0_0(answer(tmp_path / "class" / student, student, right=False))
    assert main(["grade", "class", "--course", "course.toml", "--cores", "1"]) == 0
    notes = capsys.readouterr().err.splitlines()
    assert notes.count(NO_DIGEST) == 1
    for title in (QUESTION, "Two leaders"):
        assert any("ada" in note and title in note for note in notes)

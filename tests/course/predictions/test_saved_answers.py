"""Saved answers are found again, and judged from their scenario."""

import json
import re
from itertools import count
from pathlib import Path

import pytest
from helpers import classes

from raftcore import FIGURE_2, Cluster
from raftcore.course.predictions import Prediction, saved_answers, score
from raftcore.course.predictions.saved_answers import load_answers, save_answer
from raftcore.errors import FileError

QUESTION = "Who can win the election?"


def answered(given: object, seed: int = 1) -> Prediction:
    prediction = Prediction(QUESTION, seed=seed)
    prediction.commit(given)
    return prediction


def test_the_score_is_computed_from_the_scenario(tmp_path: Path) -> None:
    path = tmp_path / "predictions.json"
    assert score(path).answers == ()
    right = Prediction(QUESTION, seed=1).answer.right
    save_answer(path, answered(right))
    save_answer(path, answered([], seed=2))
    result = score(path)
    assert [(answer.seed, answer.is_right) for answer in result.answers] == [(1, True), (2, False)]
    assert re.search(r"1 of 2 .*\n  lab 05: 1 of 2$", repr(result))
    edited = json.loads(path.read_text())
    edited["answers"][0]["scenario"]["logs"] = {}  # now all servers can win
    path.write_text(json.dumps(edited))
    assert score(path).right == 0


def test_a_second_answer_to_a_question_replaces_the_first(tmp_path: Path) -> None:
    path = tmp_path / "predictions.json"
    save_answer(path, answered([]))
    save_answer(path, answered(["S1"]))
    assert [answer.given for answer in load_answers(path)] == [("S1",)]


def test_a_cell_finds_its_answer_at_another_time_of_the_same_run(tmp_path: Path) -> None:
    path = tmp_path / "predictions.json"
    cluster = Cluster(5, config=FIGURE_2)
    first = Prediction(QUESTION, cluster)
    first.commit(["S1"])
    save_answer(path, first, "cell-1")
    (saved,) = load_answers(path)
    cluster.run_for(20)
    later = Prediction(QUESTION, cluster)
    assert saved.answers(later, "cell-1")
    assert not saved.answers(later, "cell-2")
    assert not saved.answers(Prediction(QUESTION, Cluster(5, 2, FIGURE_2)), "cell-1")
    cluster.crash("S1")
    assert not saved.answers(Prediction(QUESTION, cluster), "cell-1")
    assert saved.restore().verdict == first.verdict


def test_a_damaged_file_is_named_and_kept(tmp_path: Path, subtests: pytest.Subtests) -> None:
    path = tmp_path / "predictions.json"
    nested = '{"x": ' + "[" * 100_000
    for text in (
        "{",
        '{"answers": 3}',
        json.dumps({"format": "other", "version": 1, "answers": []}),
        nested,
        '{"format": "é"}',
    ):
        with subtests.test(text=text):
            path.write_text(text, encoding="latin-1")
            with pytest.raises(FileError, match=r"answers to predictions|has the format"):
                save_answer(path, answered([]))
            assert path.read_text(encoding="latin-1") == text


@pytest.mark.real_time
def test_runs_without_an_end_do_not_stop_the_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "predictions.json"
    save_answer(path, answered([]))
    edited = json.loads(path.read_text())
    edited["answers"][0]["at_ms"] = 1e12
    edited["answers"] *= 100
    path.write_text(json.dumps(edited))
    monkeypatch.setattr(saved_answers, "REPEAT_LIMIT_S", 0.1)
    seconds = count(0, saved_answers.TOTAL_LIMIT_S + 1)
    monkeypatch.setattr(saved_answers.Stopwatch, "seconds", property(lambda _: next(seconds)))
    first, *others = score(path).answers
    assert "has not returned" in first.problem
    assert first.lab == 5
    assert {other.problem for other in others} == {
        "was not judged: the answers before it took 300 s"
    }


def test_a_question_that_is_unknown_is_not_counted_as_right(tmp_path: Path) -> None:
    path = tmp_path / "predictions.json"
    save_answer(path, answered([]))
    path.write_text(path.read_text().replace(QUESTION, "Who wins?"))
    (judged,) = score(path).answers
    assert not judged.is_right
    assert "there is no question" in judged.problem


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_answers_that_an_editor_saved_again_keep_their_points(encoding: str, tmp_path: Path):
    file = classes.answer(tmp_path, "ada")
    file.write_text(file.read_text(encoding="utf-8"), encoding=encoding, newline="\r\n")
    assert score(file).right == 1


def test_damage_is_reported_with_its_line(tmp_path: Path):
    file = classes.answer(tmp_path, "ada")
    file.write_bytes(file.read_bytes().replace(b"\n", b"\n<<<<<<< HEAD\n", 1))
    with pytest.raises(FileError, match="line 2"):
        score(file)

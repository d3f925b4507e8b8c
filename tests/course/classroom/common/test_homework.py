"""Questions and challenges are judged with the id in the roster."""

import json
import re
from pathlib import Path

from helpers.classes import QUESTION, answer, solve
from helpers.paths import ROOT

from raftcore.course.classroom.common.homework import grade_challenge, grade_question
from raftcore.course.predictions import Prediction


def test_a_classmates_answer_does_not_count_even_with_the_own_name_in_it(tmp_path: Path) -> None:
    file = answer(tmp_path, "ada")
    copied = grade_question((file,), QUESTION, "eve")
    assert copied.grade.points == 0
    [remark] = copied.remarks
    assert re.search("different situation.*'ada'", remark)
    file.write_text(file.read_text().replace('"ada"', '"eve"'))
    assert grade_question((file,), QUESTION, "eve").grade.points == 0
    assert grade_question((file,), QUESTION, "Ada").grade.points == 1


def test_of_two_answers_the_wrong_one_counts(tmp_path: Path) -> None:
    files = answer(tmp_path / "a", "ada"), answer(tmp_path / "b", "ada", right=False)
    assert grade_question(files, QUESTION, "ada").grade.first_difference.startswith("Not quite")


def test_an_edited_answer_counts_and_the_guide_says_so(tmp_path: Path) -> None:
    file = answer(tmp_path, "ada", right=False)
    content = json.loads(file.read_text())
    content["answers"][0]["given"] = Prediction(QUESTION, student="ada").answer.right
    file.write_text(json.dumps(content))
    assert grade_question((file,), QUESTION, "ada").grade.points == 1
    guide = (ROOT / "docs/teach/courses.md").read_text(encoding="utf-8")
    assert "edits `predictions.json`, or deletes it and answers again, gets the point" in guide


def test_a_run_counts_by_its_seed_and_not_by_the_name_of_its_file(tmp_path: Path) -> None:
    run = solve(tmp_path, "ada", "Two leaders").rename(tmp_path / "run (1).parquet")
    (damaged := tmp_path / "Two leaders.parquet").touch()
    own, copied = (
        grade_challenge((damaged, run), "Two leaders", student) for student in ("ada", "eve")
    )
    assert (own.grade.points, own.counted, copied.grade.points) == (10, run.name, 0)
    assert damaged.name in copied.grade.first_difference


def test_the_feedback_names_the_line_in_which_the_answers_are_damaged(tmp_path: Path) -> None:
    file = answer(tmp_path, "ada")
    file.write_bytes(file.read_bytes().replace(b"\n", b"\n<<<<<<< HEAD\n", 1))
    feedback = grade_question((file,), QUESTION, "ada").grade.first_difference
    assert "line 2" in feedback
    assert str(tmp_path) not in feedback

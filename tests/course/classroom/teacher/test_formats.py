"""The results that other systems read."""

import json

import pytest
from msgspec.structs import replace

from raftcore.course.classroom.teacher.formats import FORMATS, github, gradescope
from raftcore.course.grading import Grade, Result

HALF = Grade(
    "answer_request_vote",
    (
        Result("Vote once", "§5.2", 3, 3, "9 calls"),
        Result("Remember the vote", "§5.2", 0, 1, "Wrong."),
    ),
)

CLASSROOM_50 = {
    "CLASSROOM": "raft",
    "ASSIGNMENT": "exercise-01",
    "OWNER": "ada",
    "SUBMISSION_TAG": "submit/2026-09-01T10-00-00Z-a1b2c3d",
    "COMMIT_URL": "https://example.org/commit",
    "RELEASE_URL": "https://example.org/release",
    "COMMITTED_AT": "2026-09-01T10:00:00Z",
}


def test_gradescope_gets_a_test_for_each_criterion() -> None:
    results = json.loads(gradescope(HALF))
    assert results["score"] == 3
    assert results["tests"][1] == {
        "name": "Remember the vote §5.2",
        "score": 0,
        "max_score": 1,
        "output": "Wrong.",
    }


@pytest.mark.parametrize("name", FORMATS)
def test_each_format_has_the_capped_score_and_its_reason(name: str) -> None:
    grade = replace(HALF, why_unsafe="It forgets a vote.", deduction=1)
    text = FORMATS[name](grade)
    assert json.loads(text)["score"] == 2
    assert grade.why_unsafe in text


def test_classroom_50_gets_all_fields_that_it_requires() -> None:
    result = json.loads(github(HALF, CLASSROOM_50))
    assert all(result.values())  # its runner refuses empty ones
    assert result.keys() == {
        "schema",
        "classroom",
        "assignment",
        "assignment_type",
        "owner",
        "submission",
        "commit",
        "release",
        "review",
        "datetime",
        "score",
        "max-score",
        "tests",
    }
    assert (result["score"], result["max-score"]) == (3, 4)
    assert [test["passed"] for test in result["tests"]] == [True, False]

"""Writes one student's points in the formats of Gradescope and Classroom 50."""

import json
import os
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from raftcore.course.grading.report import Grade


def joined(grades: Sequence[Grade]) -> Grade:
    """Combine grades into one. If there are several, each criterion is prefixed with its task."""
    if len(grades) == 1:
        return grades[0]
    criteria = tuple(
        replace(criterion, name=f"{grade.title}: {criterion.name}")
        for grade in grades
        for criterion in grade.with_path_in_criterion().criteria
    )
    first_difference = next(filter(None, (grade.first_difference for grade in grades)), "")
    reasons = [f"{grade.title}: {grade.why_unsafe}" for grade in grades if grade.why_unsafe]
    deduction = sum(grade.deduction for grade in grades)
    return Grade("All", criteria, first_difference, (), "\n".join(reasons), deduction)


def gradescope(grade: Grade) -> str:
    """The contents of results.json for Gradescope's autograder."""
    tests = [
        {
            "name": f"{criterion.name} {criterion.section}".strip(),
            "score": criterion.points,
            "max_score": criterion.max_points,
            "output": criterion.text,
        }
        for criterion in grade.criteria
    ]
    # The output quotes the submission, so Gradescope must not read it as HTML.
    return _json(
        {"score": grade.points, "output": str(grade), "output_format": "text", "tests": tests}
    )


def github(grade: Grade, environment: Mapping[str, str] = os.environ) -> str:
    """The contents of result.json for Classroom 50, a successor of GitHub Classroom.

    Classroom 50 sets all variables in `environment` except COMMITTED_AT, which is the time of the
    commit, such as 2026-06-01T14:33:11Z.
    """
    commit = environment.get("COMMIT_URL", "")
    tests = [
        {
            "test-name": criterion.name,
            "passed": criterion.points == criterion.max_points,
            "score": criterion.points,
            "max-score": criterion.max_points,
            "output": criterion.text,
        }
        for criterion in grade.with_path_in_criterion().criteria
    ]
    if grade.why_unsafe:
        # An unsafe solution's points are capped. This format has no text for the whole grade, so
        # the explanation is added to the first failed test.
        failed_test = next(test for test in tests if not test["passed"])
        failed_test["output"] = f"{failed_test['output']}\n\n{grade.why_unsafe}"
    return _json({
        "schema": "classroom50/result/v1",
        "classroom": environment.get("CLASSROOM", ""),
        "assignment": environment.get("ASSIGNMENT", ""),
        "assignment_type": environment.get("ASSIGNMENT_TYPE") or "individual",
        "owner": environment.get("OWNER") or environment.get("USERNAME", ""),
        "submission": environment.get("SUBMISSION_TAG", ""),
        "commit": commit,
        "release": environment.get("RELEASE_URL", ""),
        "review": environment.get("REVIEW_URL") or commit,
        "datetime": environment.get("COMMITTED_AT", ""),
        "score": grade.points,
        "max-score": grade.max_points,
        "tests": tests,
    })  # fmt: skip


def _json(document: dict[str, Any]) -> str:
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


FORMATS: dict[str, Callable[[Grade], str]] = {"gradescope": gradescope, "github": github}
"""Maps each format's name on the command line to the function that writes it."""

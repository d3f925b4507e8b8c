"""The course: challenges, predictions, exercises and the project, with their points.

CHALLENGES, QUESTIONS and EXERCISES list everything available. `grade` gives points for a rule,
`verify` for a challenge, `score` for predictions, and `grade_project` for a whole Raft, which
`load_raft` reads from a file. `can_arise` decides whether Raft can produce the logs of an exam
problem, and `what_breaks` searches for the harm that a changed rule does. `hand_in` packs a
student's work. The other names are for writing new tasks.
"""

from importlib.util import find_spec
from typing import TYPE_CHECKING

from raftcore.arguments.public import public_module
from raftcore.course.challenges import CHALLENGES, ChallengeSpec, verify
from raftcore.course.challenges.challenge import GoalMissed
from raftcore.course.classroom.student.autograder_checks import (
    autograde,
    check_criterion,
    check_part,
)
from raftcore.course.exams.answer import Possibility, can_arise
from raftcore.course.exams.rule_changes import Consequence, what_breaks
from raftcore.course.grading import EXERCISES, Criterion, Exercise, Report
from raftcore.course.grading.exercise import PLAIN
from raftcore.course.predictions import QUESTIONS, score
from raftcore.course.predictions.answers import Answer, Choice, Number, Order, Several
from raftcore.course.predictions.question import question
from raftcore.course.predictions.situations import crash_some, leader_of
from raftcore.course.project import grade_part as grade_project
from raftcore.course.project import load_raft
from raftcore.course.submissions.notebook_grading import grade
from raftcore.staging import cluster_with_leader, with_logs

if TYPE_CHECKING:
    from raftcore.course.classroom.student.hand_in import hand_in
    from raftcore.course.tutorial_raft import Tutorial

__all__ = [
    "CHALLENGES",
    "EXERCISES",
    "PLAIN",
    "QUESTIONS",
    "Answer",
    "ChallengeSpec",
    "Choice",
    "Consequence",
    "Criterion",
    "Exercise",
    "GoalMissed",
    "Number",
    "Order",
    "Possibility",
    "Report",
    "Several",
    "autograde",
    "can_arise",
    "check_criterion",
    "check_part",
    "cluster_with_leader",
    "crash_some",
    "grade",
    "grade_project",
    "hand_in",
    "leader_of",
    "load_raft",
    "question",
    "score",
    "verify",
    "what_breaks",
    "with_logs",
]
if find_spec("raftcore.course.tutorial_raft"):
    __all__ += ["Tutorial"]

public_module(
    __name__,
    lazy={
        "hand_in": "raftcore.course.classroom.student.hand_in",
        "Tutorial": "raftcore.course.tutorial_raft",  # the handout for a project lacks this file
    },
)

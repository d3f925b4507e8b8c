"""Exercises, and the points for a student's solution.

from raftcore.course.grading import grade

report = grade(answer_request_vote=mine)

Each exercise is one rule of Figure 2 or of the thesis (EXERCISES). A solution is compared with
Raft's own rule in thousands of recorded calls, and then runs in whole clusters with faults. The
calls and runs are fixed, so the same function always gets the same points.
"""

from raftcore.course.challenges import verify
from raftcore.course.grading.exercise import Criterion, Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import grade
from raftcore.course.grading.report import Grade, Report, Result
from raftcore.course.student_seed import student_seed

__all__ = [
    "EXERCISES",
    "Criterion",
    "Exercise",
    "Grade",
    "Report",
    "Result",
    "grade",
    "student_seed",
    "verify",
]

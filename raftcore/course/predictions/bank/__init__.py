"""The questions, one module for each lab."""

from raftcore.course.predictions.bank import (  # noqa: F401  each adds its questions
    breaking,
    clients,
    elections,
    failover,
    membership,
    partitions,
    persistence,
    recorded_runs,
    replication,
    safety,
    snapshots,
    timing,
)
from raftcore.course.predictions.question import QUESTIONS

# Reinsert the questions, so that the dictionary is in the order of the labs.
for question in sorted(QUESTIONS.values(), key=lambda question: question.lab):
    QUESTIONS[question.text] = QUESTIONS.pop(question.text)

__all__ = ["QUESTIONS"]

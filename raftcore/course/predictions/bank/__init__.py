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

for one in sorted(QUESTIONS.values(), key=lambda question: question.lab):
    QUESTIONS[one.text] = QUESTIONS.pop(one.text)

__all__ = ["QUESTIONS"]

"""Questions about how a run continues.

The answers are computed from the run, so each seed makes a new question.

from raftcore.course.predictions import QUESTIONS, Prediction, score
"""

from raftcore.course.predictions.bank import QUESTIONS
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.saved_answers import Score, score

__all__ = ["QUESTIONS", "Prediction", "Score", "score"]

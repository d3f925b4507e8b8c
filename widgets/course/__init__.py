"""The widgets of the course.

`Challenge` opens the lab of a challenge, `predict` asks how a run continues, and `try_it` runs a
student's rule in a lab.
"""

from raftcore.arguments.public import public_module
from widgets.course.challenge.challenge import Challenge
from widgets.course.own_rules import try_it
from widgets.course.prediction.prediction_widget import predict

__all__ = ["Challenge", "predict", "try_it"]

public_module(__name__)

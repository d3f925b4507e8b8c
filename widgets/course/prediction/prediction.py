"""The view of a prediction: the question, the options, and after the answer whether it is right."""

from collections.abc import Mapping

from raftcore.course.predictions import Prediction
from raftcore.course.predictions.answers import Answer, Choice, Number, Order, Several, feedback
from widgets.assets import read_assets
from widgets.course.prediction.state import AnswerKind, PredictionState, VerdictState
from widgets.play.frame import Frame
from widgets.views.base import View

KINDS: Mapping[type, AnswerKind] = {
    Choice: "choice",
    Several: "several",
    Number: "number",
    Order: "order",
}


class PredictionView(View):
    """Shows a prediction, and sends the commands CommitAnswer, ShowContinuation and AskAgain.

    `notice` says why the latest command failed, or is "". `save_problem` says why the answer is not
    saved, and stays as long as the answer does. `has_picture` says whether the question's cluster
    is drawn above the question.
    """

    _bundle = read_assets("js/dist/prediction.js")
    _styles = read_assets("course/prediction/prediction.css")

    prediction: Prediction
    notice = ""
    save_problem = ""
    has_picture = False

    def ask(self, prediction: Prediction, notice: str, has_picture: bool) -> None:
        self.has_picture = has_picture
        self.prediction = prediction
        self.notice = notice
        self.save_problem = ""
        self.update_state()

    def update_state(self) -> None:
        self.state = dict(self.prediction_state())

    def prediction_state(self) -> PredictionState:
        prediction = self.prediction
        answer = prediction.answer
        given_answer = prediction.given
        return {
            "question": prediction.question.text,
            "seed": prediction.seed,
            "student": prediction.student,
            "facts": answer.facts,
            "has_picture": self.has_picture,
            "kind": KINDS[type(answer)],
            "options": list(answer.options),
            "unit": answer.unit if isinstance(answer, Number) else "",
            "given": list(given_answer) if isinstance(given_answer, tuple) else given_answer,
            "verdict": verdict_state(prediction, answer) if given_answer is not None else None,
            "can_show": bool(prediction.key_moments),
            "notice": f"{self.save_problem} {self.notice}".strip(),
        }

    def view_state(self, frame: Frame) -> PredictionState:
        return self.prediction_state()


def verdict_state(prediction: Prediction, answer: Answer) -> VerdictState:
    """The feedback on an answer. The solution is not sent before the student has answered."""
    assert prediction.given is not None
    title, *sentences = feedback(answer, prediction.given)
    return {
        "right": prediction.is_right,
        "title": title,
        "sentences": sentences,
        "solution": _right_options(answer),
    }


def _right_options(answer: Answer) -> list[str]:
    if isinstance(answer, Choice):
        return [answer.right]
    if isinstance(answer, Several | Order):
        return list(answer.right)
    return []

"""`predict`: asks a question about a run, in a notebook, before the run shows the answer."""

from collections.abc import Callable
from math import inf
from pathlib import Path

import ipywidgets
from IPython.display import display

from raftcore import Cluster
from raftcore.arguments.public import public_class
from raftcore.course.predictions import Prediction, Score, score
from raftcore.course.predictions.answers import Answer
from raftcore.course.predictions.saved_answers import FILE_NAME, load_answers, save_answer
from raftcore.errors import FileError, RaftLabError
from widgets.course.prediction.continuation import continuation_story
from widgets.course.prediction.prediction import PredictionView
from widgets.jupyter import cell_outputs
from widgets.jupyter.boxes import Box, VBox, close_widgets, place
from widgets.jupyter.unsendable import Unsendable
from widgets.lab import Lab, has_run, pause_labs_docked_by_other_cells
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.play.frame_source import without_fates
from widgets.play.player import LIFECYCLE_LOCK, players_showing
from widgets.play.running_cell import Click, acting_for
from widgets.story import StoryLab
from widgets.views.kernel_heartbeat import KernelHeartbeat
from widgets.views.lab_svg import moment_svg
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring
from widgets.views.static_output import StaticOutput


class PredictionWidget(Unsendable, VBox):
    """A question about a run, with a picture of the cluster above it.

    There is no picture if the question describes the cluster in words, or a lab already shows it.

    The answer is saved in the notebook's folder.
    """

    def __init__(self, prediction: Prediction) -> None:
        self._cell, execution = cell_outputs.current_execution()
        self._file = Path(FILE_NAME).absolute()  # a cell may change the folder before the answer
        self._view = PredictionView()
        self._view.on_command(self._handle)
        KernelHeartbeat(self._view)
        self._extra_widgets: list[ipywidgets.DOMWidget] = []
        super().__init__((), "rl-predict")
        place(self, None)
        with LIFECYCLE_LOCK:
            self.ask(prediction)
            if self._cell is not None:
                cell_outputs.register_output(self, ("prediction", self._cell), execution)

    def ask(self, prediction: Prediction) -> None:
        """Show this prediction, with the answer that was given earlier, if there is one."""
        self.prediction, notice = _with_saved_answer(prediction, self._file, self._cell or "")
        needs_picture = not (
            self.prediction.question.in_words or _lab_showing(self.prediction.cluster)
        )
        self._view.ask(self.prediction, notice, has_picture=needs_picture)
        self._hide_fates_until_answered()
        self._arrange([situation(self.prediction), self._view] if needs_picture else [self._view])

    def _hide_fates_until_answered(self) -> None:
        """Keep a lab that shows the same run from giving the answer away.

        A lab marks each entry with its fate, which says whether the entry will survive.
        """
        is_answered = self.prediction.given is not None
        until_ms = -inf if is_answered else self.prediction.at_ms  # -inf hides nothing
        for player in players_showing([self.prediction.cluster]):
            player.hide_fates(until_ms)

    def _arrange(self, children: list[ipywidgets.DOMWidget]) -> None:
        """Show these widgets, and close the others."""
        old_widgets = [widget for widget in self._extra_widgets if widget not in children]
        self._extra_widgets = [child for child in children if child is not self._view]
        self.children = children
        _remove_widgets(old_widgets)

    def _handle(self, command: UiCommand) -> None:
        with acting_for(Click(command)), LIFECYCLE_LOCK:
            if self.comm is not None:  # a cell may have closed it since the click
                self._execute(command)

    def _execute(self, command: UiCommand) -> None:
        self._view.notice = ""
        try:
            match command:
                case {"type": "CommitAnswer", "given": given}:
                    self._commit(given)
                case {"type": "ShowContinuation"} if self.prediction.key_moments:
                    self.show_continuation()
                case {"type": "AskAgain"} if self.prediction.seed is not None:
                    self.ask(
                        Prediction(self.prediction.question.text, seed=self.prediction.seed + 1)
                    )
        except (RaftLabError, OSError) as error:
            self._view.notice = str(error)
        self._view.update_state()

    def _commit(self, given: object) -> None:
        """Judge the answer and save it. Raises ConfigError and ControlError."""
        cell = self._cell or ""
        if self.prediction.student and self.prediction.given is None:
            # The question may be open twice, and a student's first answer counts.
            prediction, _ = _with_saved_answer(self.prediction, self._file, cell)
            if prediction.given is not None:
                self.prediction = self._view.prediction = prediction
                self._view.notice = "You have answered this before, and your first answer counts."
                return
        self.prediction.commit(given)
        self._hide_fates_until_answered()
        try:
            save_answer(self._file, self.prediction, cell)
        except (RaftLabError, OSError) as error:
            self._view.save_problem = f"This answer is not saved. {_file_advice(error)}"

    def show_continuation(self) -> None:
        """Play how the run continues, as a story below the question.

        No other lab is used, since the notebook's text goes on from what that lab shows.
        """
        run, story = continuation_story(self.prediction)
        lab = StoryLab(run, story, play=True)
        # The picture stays: without it, the browser would draw the question anew, and scroll.
        question_parts = [child for child in self.children if not isinstance(child, Lab)]
        self._arrange([*question_parts, lab])

    def close(self) -> None:
        """Stop the lab below the question, and remove the widgets from the browser."""
        # If the widget is already closed, return without the lock: the garbage collector calls this
        # from any thread, and must not wait.
        if self.comm is None:
            return
        with LIFECYCLE_LOCK:
            self.children = []  # at exit, Python may have closed the children already
            _remove_widgets(self._extra_widgets)
            self._extra_widgets = []
            self._view.close()
            super().close()
        # Free the prediction's two runs, since IPython keeps the result of every cell.
        for owner in (self, self._view):
            owner.__dict__.pop("prediction", None)

    def _ipython_display_(self) -> None:
        """Display the question, and a static picture that is hidden while a kernel runs."""
        pause_labs_docked_by_other_cells()
        display(super()._repr_mimebundle_() | {"text/plain": repr(self.prediction)}, raw=True)
        if not self.prediction.question.in_words:
            StaticOutput(moment_svg, "The situation").display(without_fates(self.prediction.view))


def _remove_widgets(widgets: list[ipywidgets.DOMWidget]) -> None:
    for widget in widgets:
        if isinstance(widget, Lab):
            widget.remove()
        else:
            close_widgets([widget])


def situation(prediction: Prediction) -> VBox:
    """The ring and the logs at the moment of the question."""
    ring = Ring(available_commands=())
    logs = LogGrid()
    for view in (ring, logs):
        view.show(Frame(view=without_fates(prediction.view), end_ms=prediction.at_ms))
    return VBox([Box([ring, logs], "rl-lab-situation")], "rl-lab", "rl-situation")


def _lab_showing(cluster: Cluster | None) -> Lab | None:
    """The open lab that has this run."""
    for output in cell_outputs.all_outputs():
        if isinstance(output, Lab) and output.may_be_visible and has_run(output, cluster):
            return output
    return None


def _file_advice(error: Exception) -> str:
    """Why the file of answers can't be used, and what to do."""
    remedy = "Fix that"
    if isinstance(error, FileError):
        remedy = f"Restore {FILE_NAME} from a copy, or rename it and answer all questions anew"
    return f"{error}. {remedy}. Then run this cell again, and answer."


def _with_saved_answer(prediction: Prediction, file: Path, cell: str) -> tuple[Prediction, str]:
    """Restore a saved answer, if any. Also returns why that failed, or ""."""
    try:
        answers = load_answers(file)
    except (RaftLabError, OSError) as error:
        return prediction, f"Your answer can't be saved. {_file_advice(error)}"
    saved_answer = next((answer for answer in answers if answer.answers(prediction, cell)), None)
    if saved_answer is None:
        return prediction, ""
    try:
        # If the saved answer was given for another run or moment, show that situation again.
        situation = prediction.at_ms, prediction.scenario
        is_same = (saved_answer.at_ms, saved_answer.scenario) == situation
        if not is_same or saved_answer.why_outdated(prediction):
            return saved_answer.restore(), ""
        saved_answer.commit_to(prediction)
    except (RaftLabError, OSError) as error:
        return prediction, str(error)
    return prediction, ""


@public_class
class Predict:
    """Ask the reader to predict how a run continues.

    Give at most one of `cluster`, `seed` and `student`. Answers are saved in the notebook's folder,
    and `predict.score()` counts the correct ones.

    Args:
        question: A text in `raftcore.course.QUESTIONS`, or a function that `@question` decorates.
        cluster: The cluster to ask about, as it is now. A lab that plays it pauses, so that it does
            not reveal the answer. By default, the question creates its own cluster.
        seed: The seed for the question's own cluster. The default is 1.
        student: A student's id, from which the seed is derived.

    Returns:
        The widget with the question.

    Raises:
        ConfigError: The question is unknown, the arguments conflict, or the id is empty or the
            placeholder "your-id".
        ControlError: The cluster is not in the situation that the question needs.

    Examples:
        In a notebook::

            predict("Who can win the election?", seed=3)
    """

    def __repr__(self) -> str:
        return "<predict: call predict(question) or predict.score()>"

    def __call__(
        self,
        question: str | Callable[[Cluster], Answer],
        cluster: Cluster | None = None,
        *,
        seed: int | None = None,
        student: str | None = None,
    ) -> PredictionWidget:
        for player in players_showing([cluster]):
            player.pause()
        return PredictionWidget(Prediction(question, cluster, seed, student))

    def score(self) -> Score:
        """Count the correct answers that are saved in the current folder.

        Raises:
            FileError: The saved answers can't be read.
        """
        return score(Path(FILE_NAME))


predict = Predict()

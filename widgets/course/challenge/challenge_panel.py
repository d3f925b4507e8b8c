"""The panel of a challenge: the goal, the progress of the run that is shown, and hints."""

from typing import TYPE_CHECKING, Literal

from raftcore.course.challenges.attempt import Attempt, Judgement, start_of
from raftcore.course.challenges.challenge import MAX_POINTS, MIN_POINTS, ChallengeSpec, Start
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.wording import counted
from widgets.assets import read_assets
from widgets.course.challenge.state import ChallengeState
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.play.frame_source import RunMoment
from widgets.play.player import Player
from widgets.play.player_commands import handle_request, show_from_start
from widgets.views.base import View
from widgets.views.svg import text_svg

if TYPE_CHECKING:
    from raftcore.course.classroom.student.saved_run import SavedRun

RETRY_EVERY_S = 3
"""How often a solution that could not be written is tried again."""


class ChallengePanel(View):
    """Shows a challenge's goal and progress, and handles the command RestartChallenge.

    Each run of the lab is a separate attempt, which is judged up to the moment shown. For
    homework, it also shows the student's id and what is saved.
    """

    _bundle = read_assets("js/dist/challenge_panel.js")
    _styles = read_assets("course/challenge/challenge_panel.css")

    def __init__(self, start: Start, seed: int, student: str, saved_run: "SavedRun | None") -> None:
        self._start = start
        self._seed = seed
        self._student = student
        self._saved_run = saved_run
        self._offered_run: int | None = None
        """The number of the latest solved run that was offered for saving."""
        self._attempts: dict[int, Attempt] = {}  # by the number of the run
        super().__init__()

    def show(self, frame: Frame) -> None:
        # A run that the lab's cluster did not solve itself, such as a fork, is only noticed here.
        judgement = self._judgement(frame)
        if self._saved_run and self._player and judgement.solved and frame.run != self._offered_run:
            self._offered_run = frame.run
            run = self._player.playhead.branch_numbered(frame.run).run
            self._saved_run.offer(run, judgement.points)
        super().show(frame)

    def beat(self, count: int) -> None:
        super().beat(count)
        if self._saved_run and self._latest_frame:
            if count % RETRY_EVERY_S == 0:
                self._saved_run.retry()
            if _saving_texts(self._saved_run) != (self.state["saved"], self.state["saving"]):
                self._show_again()

    def inputs(self, frame: Frame) -> object:
        return self._judgement(frame), _saving_texts(self._saved_run)

    def view_state(self, frame: Frame) -> ChallengeState:
        start = self._start
        judgement = self._judgement(frame)
        challenge = start.challenge
        shows_allowed = challenge.allowed_text and not judgement.solved
        saved, saving = _saving_texts(self._saved_run)
        return {
            "name": challenge.name,
            "goal": start.text(challenge.goal),
            "allowed": f"You may: {challenge.allowed_text}." if shows_allowed else "",
            "scoring": _scoring_text(challenge),
            "hints": [start.text(hint) for hint in challenge.hints],
            "status": judgement.text,
            "actions": _actions_text(judgement.actions, challenge),
            "points": f"{judgement.points} of {MAX_POINTS} points" if judgement.solved else "",
            "lesson": challenge.lesson if judgement.solved else "",
            "verdict": _verdict(judgement),
            "student": self._student,
            "saved": saved,
            "saving": saving,
            "is_unsaved": bool(self._saved_run and self._saved_run.problem),
        }

    def is_solved(self, moment: RunMoment) -> bool:
        """Whether the run has solved the challenge by this moment, while the panel is shown."""
        if self._player is None:
            return False
        return self._attempt(moment.branch.number).judgement_at(moment.position).solved

    def _judgement(self, frame: Frame) -> Judgement:
        return self._attempt(frame.run).judgement_at(frame.position)

    def _attempt(self, run_number: int) -> Attempt:
        branches = self._player.playhead.branches if self._player else []
        runs = {branch.number: branch.run for branch in branches}
        # Forget the attempts whose runs the lab no longer has.
        self._attempts = {
            number: attempt for number, attempt in self._attempts.items() if number in runs
        }
        if run_number not in self._attempts:
            run = runs[run_number]
            self._attempts[run_number] = Attempt(start_of(self._start, run.scenario), run)
        return self._attempts[run_number]

    def _handle(self, command: UiCommand) -> None:
        if command["type"] != "RestartChallenge":
            super()._handle(command)
            return
        player = self._player
        if player is not None:
            handle_request(player, command, lambda: self._restart(player))

    def _restart(self, player: Player) -> None:
        challenge = self._start.challenge
        # The prefix tells this run apart from a recipe (a ready-made run) with the same name.
        show_from_start(player, challenge.start(self._seed), f"Challenge: {challenge.name}")

    def release_trace(self) -> None:
        self._attempts = {}
        super().release_trace()

    def static_svg(self, view: ClusterView) -> str:
        """The goal and the progress in the latest frame."""
        parts = ("name", "goal", "allowed", "status", "actions", "points", "saved", "lesson")
        return text_svg(self.state[part] for part in parts if self.state.get(part))


def _saving_texts(saved_run: "SavedRun | None") -> tuple[str, str]:
    """What is saved: in a few words, and in full."""
    if saved_run is None:
        return "", ""
    if saved_run.problem:
        return "Not saved!", saved_run.problem
    name = saved_run.file.name
    if not saved_run.points:
        return "", f"When you have solved it, the lab saves your run in {name}."
    text = f"Your best run, with {saved_run.score}, is saved in {name}."
    if saved_run.kept_name:
        text += f" The file that had this name is now {saved_run.kept_name}."
    return f"Saved: {saved_run.points} points", text


def _verdict(judgement: Judgement) -> Literal["open", "solved", "over"]:
    if judgement.solved:
        return "solved"
    return "over" if judgement.over else "open"


def _actions_text(action_count: int, challenge: ChallengeSpec) -> str:
    text = f"Actions used: {action_count}"
    most_actions = challenge.budget if challenge.par is None else challenge.par
    if most_actions is None:
        return text
    return f"{text} (at most {most_actions} for full points)"


def _scoring_text(challenge: ChallengeSpec) -> str:
    if challenge.par is None or not challenge.is_within_budget(challenge.par + 1):
        text = f"A solution earns {MAX_POINTS} points."
    else:
        least_points = (
            MIN_POINTS if challenge.budget is None else challenge.points(challenge.budget)
        )
        text = (
            f"A solution with at most {counted(challenge.par, 'action')} earns {MAX_POINTS} "
            f"points. Each further action costs one, down to {least_points}."
        )
    if challenge.budget is None:
        return text
    return f"{text} The limit is {counted(challenge.budget, 'action')}."

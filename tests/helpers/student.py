"""Follows a lab's instructions in the Lab that its cell opens, which stops where it really does.

A walk is a test that clicks in a lab, and asserts the facts that the text promises. For the clicks
of a "Do", use `Reader` (instructions.py), which takes them from the notebook.

tests/labs/conftest.py repeats each walk as the slow case `[second_try]`. A walk needs no mark: it
is enough that the test, or a function or fixture of its file that it uses, names either class. In
the repeat, the code runs twice as the same cell. After each run, every question that it has asked
gets a wrong answer and "Show it". So if a part's question has its own cell, pass that code too.

A docked lab pauses when a later cell shows a question or another lab, but it stays on the screen.
Where its picture contradicts a later cell or gives an answer away, only the notebook can know:
that cell docks its own cluster or calls `lab.remove()`, or the question comes before the lab.
"""

from collections.abc import Callable
from contextlib import chdir
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import patch
from uuid import uuid4

import pytest

from raftcore.course.predictions.answers import Answer, Choice, Number, Order
from raftcore.trace.view import ClusterView
from widgets.course.prediction.prediction_widget import PredictionWidget
from widgets.jupyter import cell_outputs
from widgets.play import player
from widgets.play.pacer import start_pacer
from widgets.play.player_commands import handle_command
from widgets.views.base import View
from widgets.views.narration.narration import NarrationLine
from widgets.views.status.status_line import StatusLine

MOST_STEPS = 15
MOST_STOPS = 6
LONGEST_WAIT_MS = 1_000
"""Simulated time: 20 seconds at the default speed."""

on_any_machine = pytest.mark.parametrize("slice_ms", [1.0, 5.0])
"""A lab stops at the end of a slice. At the default speed, a busy machine's slices take 5 ms."""


class Student:
    """Runs a cell, and clicks in its lab. Time passes only in the methods that play or step."""

    is_second_try = False
    """Set by tests/labs/conftest.py."""

    def __init__(self, code: str, slice_ms: float = 1.0) -> None:
        names: dict[str, Any] = {}
        with patch.object(player, "start_pacer", lambda _: start_pacer(lambda _: None)):
            if self.is_second_try:
                _run_twice_with_wrong_answers(code, names)
            else:
                exec(code, names)
        self._player: player.Player = names["lab"]._player
        self._slice_ms = slice_ms

    @property
    def sentence(self) -> str:
        """What the row below the toolbar says: a violation, else the narration, else the status.

        This is the order of js/sentence_row.js. Any other notice is a toast: see `notice`.
        The note of a recipe that was chosen in the menu counts as closed.
        """
        self._player.publish()
        status = self._state_of(StatusLine)
        if status["is_violation"]:
            return str(status["notice"])
        return str(self._state_of(NarrationLine)["text"] or status["text"])

    @property
    def violated(self) -> set[str]:
        """The properties that are violated at the moment shown."""
        shown = self._player.playhead.moments[0]
        reports = shown.branch.checker.violations_at(shown.position)
        return {report.violation.property for report in reports}

    @property
    def view(self) -> ClusterView:
        """The moment on the screen."""
        return self._player.playhead.view

    @property
    def notice(self) -> str:
        """Why the lab has stopped."""
        return self._player.notice

    @property
    def is_playing(self) -> bool:
        return self._player.playing

    @property
    def leaders(self) -> dict[str, int]:
        """The term of each server that has an L."""
        return {server.id: server.current_term for server in self.view.leaders}

    @property
    def logs(self) -> dict[str, str]:
        """The terms of each server's entries after its snapshot, such as "1 1 2"."""
        logs = {}
        for name, server in self.view.servers.items():
            indexes = range(server.log.base_index + 1, server.log.last_index + 1)
            logs[name] = " ".join(str(server.log.term_at(index)) for index in indexes)
        return logs

    def values(self, key: str) -> list[str | None]:
        """The row of this key in kvStore."""
        return [server.encoded_store.get(key) for server in self.view.servers.values()]

    def click(self, command: str, **fields: object) -> None:
        """Send a command of the browser (widgets/play/commands.py), which the lab must accept."""
        handle_command(self._player, {"type": command, **fields})
        assert not self.notice, self.notice
        if command == "NextNotable":
            assert not self._player.confirmation, "this step finds nothing"

    def take_offer(self) -> None:
        """Wait for the offer in the answer to Why?, and click it. The lab then plays."""
        self._player.publish()
        while self._player._open_trial:
            self._player._advance_trial()
        self.click("TakeOffer")
        while self._player._forks.builder:
            self._player._advance_fork()

    def step_until(self, is_seen: Callable[[], object]) -> list[str]:
        """Click › until this is true. Returns the sentence of each step."""
        sentences = []
        while not is_seen():
            self.click("NextNotable")
            sentences.append(self.sentence)
            assert len(sentences) <= MOST_STEPS
        return sentences

    def play_to_stop(self) -> None:
        """Play until the lab stops by itself."""
        self.play_until(lambda: not self._player.playing)

    def play_to_stop_with(self, is_seen: Callable[[], object]) -> None:
        """Click Play whenever the lab stops, until this is true at a stop."""
        for _ in range(MOST_STOPS):
            self.play_to_stop()
            if is_seen():
                return
        raise AssertionError(f"none of {MOST_STOPS} stops shows it")

    def play_for(self, span_ms: float) -> None:
        """Play for this time. The lab must not stop before."""
        end_ms = self.view.at_ms + span_ms
        self.play_until(lambda: self.view.at_ms >= end_ms)

    def play_until(self, is_seen: Callable[[], object]) -> None:
        """Play until this is true. The lab must not stop before."""
        if not self._player.playing:  # another click would pass over a new violation
            self.click("PlayRun")
        end_ms = self.view.at_ms + LONGEST_WAIT_MS
        while not is_seen():
            assert self._player.playing, f"the lab has stopped early: {self.notice}"
            assert self.view.at_ms < end_ms, f"it has not happened within {LONGEST_WAIT_MS} ms"
            self._player.advance(self._slice_ms)

    def _state_of(self, kind: type[View]) -> dict[str, Any]:
        observers = self._player.playhead.main.observers
        return next(view.state for view in observers if isinstance(view, kind))


def _run_twice_with_wrong_answers(code: str, names: dict[str, Any]) -> None:
    cell = uuid4().hex
    with TemporaryDirectory() as folder, chdir(folder):  # for the saved answers
        for execution in ("first", "second"):
            with patch.object(cell_outputs, "current_execution", return_value=(cell, execution)):
                exec(code, names)
            for output in cell_outputs.all_outputs():
                if isinstance(output, PredictionWidget) and output._cell == cell:
                    _answer_wrongly_and_show(output)


def _answer_wrongly_and_show(question: PredictionWidget) -> None:
    if question.prediction.given is None:  # the second run restores the saved answer
        given = _wrong_answer(question.prediction.answer)
        question._handle({"type": "CommitAnswer", "given": given})
    assert not question._view.notice, question._view.notice
    assert not question.prediction.is_right
    if question._view.state["can_show"]:
        question._handle({"type": "ShowContinuation"})
        assert not question._view.notice, question._view.notice


def _wrong_answer(answer: Answer) -> object:
    if isinstance(answer, Number):
        return 1_000_000
    if isinstance(answer, Order):
        return list(reversed(answer.right))
    if isinstance(answer, Choice):
        return next(option for option in answer.options if option != answer.right)
    return [option for option in answer.options if option not in answer.right] or [answer.right[0]]

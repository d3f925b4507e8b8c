"""Slow motion: the calls of a user's code let time pass, and act, only as the lab allows.

It lasts for a block of `Lab.slow_motion`, or from a click to the end of the running cell, and it
applies to all of the user's threads. A call still owns the clock and takes every step
(raftcore/cluster/pace.py). The player hands it the slices that it would otherwise run itself.

A call waits only while somebody can watch it and continue it. Otherwise it runs at full speed.
"""

import sys
import time
from _thread import RLock
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from math import inf
from threading import current_thread, main_thread
from typing import NamedTuple, Protocol

from raftcore import Cluster
from raftcore._support.console import is_unattended
from raftcore._support.interrupts import Uninterrupted
from raftcore.cluster.cluster import simulation_of
from raftcore.cluster.simulation import Simulation, is_held_here
from widgets.jupyter import busy_kernel, cell_outputs
from widgets.play.code_speed import CodeSpeed
from widgets.play.pacer import Wakeup
from widgets.play.playhead import NOTABLE_WITHIN_MS, Playhead
from widgets.play.slow_motion_line import SlowMotionLine, slow_motion_text

MAX_OPENING_S = 10.0
"""How long a browser may take to show a new lab."""

MAX_HIDDEN_S = 2.0
"""How long a lab may be gone from the screen, as it is while its pane is being moved."""

MAX_BLOCKED_S = 10.0
"""How long a callback may keep the kernel from reading clicks."""

BETWEEN_CALLS_S = 0.1
"""The player leaves the clock to the code for this long after a call.

So it adds no time between the lines of a script, but it does play while the script sleeps.
"""

MAX_CREDIT_MS = 200.0
"""The most simulated time that a call can save up, if it is slower than the lab."""

POLL_S = 0.02

BETWEEN_CELLS = -1

TIMEOUT_ADVICE = (
    "This call ran at full speed. Inside `with lab.slow_motion():`, it waits at the lab's speed, "
    "so that you have time to repair the fault."
)


class Playback(Protocol):
    """What slow motion needs to know of its player."""

    @property
    def playing(self) -> bool: ...

    @property
    def is_telling_story(self) -> bool: ...


class _Step(NamedTuple):
    """A click on a step button: calls continue until `has_arrived()`, but not past `limit_ms`."""

    has_arrived: Callable[[], bool]
    limit_ms: float


class SlowMotion:
    """The pace that one player gives to its selected cluster.

    The user's threads call it while the player may close, so none of its methods raises for that.
    """

    def __init__(self, player: Playback, playhead: Playhead, lifecycle_lock: RLock) -> None:
        self._player = player
        self._playhead: Playhead | None = playhead
        self._player_locks = (lifecycle_lock, playhead.lock)

        # Whether it is on. Cells are numbered by `_running_cell`.
        self._blocks: dict[object, int] = {}
        """Maps a token for each open block to the cell that opened it."""
        self._clicked_cell: int | None = None
        """The latest cell during which the user has clicked."""
        self._full_speed_cell: int | None = None
        """The latest cell during which the user has chosen full speed."""
        self._cancelled_cell: int | None = None
        """The latest cell whose wait was interrupted without a KeyboardInterrupt (`_wait`)."""
        self._has_had_call = False
        """Whether the user's code has used the cluster since slow motion began."""
        self._expected_until_s = time.monotonic() + MAX_OPENING_S
        """Up to this real time, calls wait even though no browser shows the lab."""

        # How far calls may go.
        self._allowed_ms = -inf
        self._step: _Step | None = None
        self._wakeup = Wakeup()
        """Only the clock's owner waits for this."""
        self._latest_wait_s = -inf
        """The real time at which a call last asked for time, or had to wait with an action."""

        self._line = SlowMotionLine()

    # ---- beginning and ending

    def attach(self) -> None:
        """Become the cluster's pace, unless another player has put it in slow motion."""
        if simulation := self._simulation:
            is_taken = isinstance(simulation.pace, SlowMotion) and simulation.pace.is_on
            if not is_taken:
                simulation.pace = self

    @contextmanager
    def block(self) -> Iterator[None]:
        """Slow motion for a `with` block."""
        token = object()
        self._prepare()
        try:
            self._blocks[token] = _running_cell()
            yield
        finally:
            self._blocks.pop(token, None)
            if not self._blocks and self._full_speed_cell == BETWEEN_CELLS:
                self._full_speed_cell = None
            self.update()

    def note_click(self) -> None:
        """Slow motion for the rest of the running cell, if there is one.

        If that cell is in a block, slow motion still ends with the block.
        """
        cell = _running_cell()
        if cell != BETWEEN_CELLS and not self._has_block_of(cell):
            self._prepare()
            self._clicked_cell = cell

    def forget_click(self) -> None:
        """End the slow motion that a click has begun. A block continues."""
        self._clicked_cell = None

    def choose_full_speed(self) -> None:
        """For the rest of the running cell, calls wait only while the lab is paused."""
        if self.is_on:
            self._full_speed_cell = _running_cell()

    def expect_browser(self) -> None:
        """Give a browser time to show the lab, which is about to be displayed."""
        self._expected_until_s = time.monotonic() + MAX_OPENING_S

    def close(self) -> None:
        """Let all calls run at full speed from now on, and release the runs."""
        self._playhead = None
        self.hold()
        self._line.update("")

    def _prepare(self) -> None:
        if not self.is_on:
            self.hold()
            self._has_had_call = False
        if simulation := self._simulation:
            simulation.pace = self

    # ---- the state

    @property
    def is_on(self) -> bool:
        """Whether a block or a click has asked for slow motion."""
        is_clicked = self._clicked_cell is not None and self._clicked_cell == _running_cell()
        is_cancelled = self._cancelled_cell is not None and self._cancelled_cell == _running_cell()
        return (bool(self._blocks) or is_clicked) and not is_cancelled

    @property
    def code_speed(self) -> CodeSpeed:
        """How the user's code runs now."""
        playhead = self._playhead
        if playhead is None or not self._has_had_call or not self.is_on or not self._is_attached:
            return CodeSpeed.OFF
        is_shown = self._is_shown
        is_expected = time.monotonic() < self._expected_until_s
        if sys.platform == "emscripten" or (is_shown and busy_kernel.is_busy(MAX_BLOCKED_S)):
            return CodeSpeed.NO_CLICKS
        if self._player.is_telling_story or not (is_shown or is_expected):
            return CodeSpeed.UNWATCHED
        is_playing = self._player.playing
        if is_playing and self._full_speed_cell in (_running_cell(), BETWEEN_CELLS):
            return CodeSpeed.FULL
        if playhead.shows_past:
            return CodeSpeed.PAST
        return CodeSpeed.SLOW if is_playing else CodeSpeed.PAUSED

    @property
    def is_calling(self) -> bool:
        """Whether the player must leave it to the user's calls to continue the present."""
        playhead = self._playhead
        if playhead is None or self.code_speed not in (CodeSpeed.SLOW, CodeSpeed.PAUSED):
            return False
        with playhead.own_clocks() as has_clocks:
            return not has_clocks or time.monotonic() - self._latest_wait_s < BETWEEN_CALLS_S

    @property
    def _simulation(self) -> Simulation | None:
        """The selected run; None if that is a recording, or the player is closed."""
        playhead = self._playhead
        run = playhead.main.branch.owner if playhead else None
        return simulation_of(run) if isinstance(run, Cluster) else None

    @property
    def _is_attached(self) -> bool:
        simulation = self._simulation
        return simulation is not None and simulation.pace is self

    @property
    def _is_shown(self) -> bool:
        playhead = self._playhead
        observers = playhead.main.observers if playhead else []
        return any(observer.shows_play_button for observer in observers)

    def _has_block_of(self, cell: int) -> bool:
        return cell in list(self._blocks.values())

    # ---- for the player

    def allow(self, now_ms: float, span_ms: float) -> None:
        """Let the calls advance by one more slice."""
        credit_ms = min(max(self._allowed_ms - now_ms, 0.0), MAX_CREDIT_MS)
        self._allowed_ms = now_ms + credit_ms + span_ms
        self._wakeup.set()

    def allow_step(self, now_ms: float, has_arrived: Callable[[], bool]) -> None:
        """While the lab is paused, let the calls take single steps and actions until this holds."""
        self._step = _Step(has_arrived, now_ms + NOTABLE_WITHIN_MS)
        self._wakeup.set()

    def hold(self) -> None:
        """Take back the time and the step that the calls have not used yet."""
        self._allowed_ms = -inf
        self._step = None

    def update(self) -> None:
        """Note whether a browser shows the lab, and bring the line below the cell up to date."""
        if self._is_shown:
            self._expected_until_s = time.monotonic() + MAX_HIDDEN_S
        self._line.update(self._text() if self._line.is_below(_running_cell()) else "")

    def _text(self) -> str:
        code_speed = self.code_speed
        simulation = self._simulation
        view = simulation.view if simulation and code_speed is CodeSpeed.SLOW else None
        return slow_motion_text(code_speed, is_block=bool(self._blocks), view=view)

    # ---- for the simulation (raftcore/cluster/pace.py)

    def check_in(self, simulation: object) -> bool:
        """Report that a call is using this simulation, and return whether it is in slow motion."""
        if not self.is_on or simulation is not self._simulation:
            return False
        # The lab's own threads must never wait, and neither must a call that blocks the player.
        if is_unattended() or any(map(is_held_here, self._player_locks)):
            return False
        self._has_had_call = True
        code_speed = self.code_speed
        cell = _running_cell()
        is_cell_thread = current_thread() is main_thread()
        is_cell_slowed = is_cell_thread or cell == self._clicked_cell or self._has_block_of(cell)
        if is_cell_slowed:
            self._line.show(cell, code_speed, self._text)
        return code_speed.holds_calls

    def wait_for_time(self, now_ms: float, due_ms: float) -> float:
        """Return the time up to which the call may run. Its next step is at `due_ms`."""
        if due_ms <= now_ms:
            return now_ms
        self._latest_wait_s = time.monotonic()
        self._wakeup.clear()
        if step := self._unfinished_step(now_ms):
            return min(due_ms, step.limit_ms)
        allowed_ms = self._allowed_ms
        if self._player.playing and allowed_ms > now_ms:
            return allowed_ms
        self._wait(self._wakeup.wait)
        return now_ms

    def wait_for_action(self, now_ms: float) -> bool:
        """Return whether the call may take an action."""
        if self.code_speed is CodeSpeed.SLOW or self._unfinished_step(now_ms):
            return True
        self._wait(time.sleep)
        self._latest_wait_s = time.monotonic()
        return False

    def timeout_advice(self, simulation: object) -> str:
        """A sentence for the error of a client that has just given up, or ""."""
        is_beside_lab = self._player.playing and simulation is self._simulation
        needs_advice = is_beside_lab and not self._blocks and not self.code_speed.holds_calls
        return TIMEOUT_ADVICE if needs_advice else ""

    def _wait(self, sleep: Callable[[float], None]) -> None:
        """Wait for a moment, and end slow motion if the cell is being cancelled.

        In a cell that uses `await`, an interrupt raises nothing, and cancels the cell at its next
        `await`. A call that kept waiting would never let it get there.
        """
        interrupts = []
        with Uninterrupted(lambda: interrupts.append(_running_cell())):
            sleep(POLL_S)
        if interrupts and interrupts[0] != BETWEEN_CELLS:
            self._cancelled_cell = interrupts[0]

    def _unfinished_step(self, now_ms: float) -> _Step | None:
        step = self._step
        if step is None or now_ms >= step.limit_ms or step.has_arrived():
            return None
        return step


def _running_cell() -> int:
    """A number that identifies this execution of the running cell, or BETWEEN_CELLS."""
    count = cell_outputs.execution_count()
    return count if cell_outputs.is_cell_running() else BETWEEN_CELLS

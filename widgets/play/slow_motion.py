"""Slow motion: the calls of a user's code let time pass, and act, only as the lab allows.

It lasts for a block of `Lab.slow_motion`, or from a click to the end of the running cell, and it
applies to all of the user's threads. A call still owns the clock and takes every step
(raftcore/cluster/engine/pace.py). The player hands it the slices that it would otherwise run
itself.

A call waits only while somebody can watch it and continue it, and until its cell is interrupted.
Otherwise it runs at full speed. A docked lab counts even while its pane is closed or has made room
for another notebook's, since one click brings it back (js/one_pane.js).
"""

import sys
import time
from _thread import RLock
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from threading import current_thread, main_thread
from typing import NamedTuple, Protocol

from msgspec import Struct
from msgspec.structs import replace

from raftcore import Cluster
from raftcore._support.console import is_unattended
from raftcore._support.locks import is_held_here
from raftcore.cluster.control.run_control import RunControl, control_of
from widgets.jupyter import busy_kernel
from widgets.jupyter.cell_interrupts import is_cell_interrupted, watch_interrupts
from widgets.jupyter.cell_outputs import BETWEEN_CELLS, running_cell
from widgets.play.code_speed import CodeSpeed
from widgets.play.pacer import Wakeup
from widgets.play.playhead import NOTABLE_WITHIN_MS, Playhead
from widgets.play.slow_motion_line import SlowMotionLine, slow_motion_text

MAX_OPENING_S = 10.0
"""How long a browser may take to show a new lab."""

MAX_HIDDEN_S = 2.0
"""How long a lab may be gone from the screen, as it is while its output is drawn again."""

MAX_BLOCKED_S = 10.0
"""How long a callback may keep the kernel from reading clicks."""

BETWEEN_CALLS_S = 0.1
"""The player leaves the clock to the code for this long after a call.

So it adds no time between the lines of a script, but it does play while the script sleeps.
"""

MAX_CREDIT_MS = 200.0
"""The most simulated time that a call can save up, if it is slower than the lab."""

POLL_S = 0.02

TIMEOUT_ADVICE = (
    "This call ran at full speed. Inside `with lab.slow_motion():`, it waits at the lab's speed, "
    "so that you have time to repair the fault."
)


class Playback(Protocol):
    """What slow motion needs to know of its player."""

    @property
    def playing(self) -> bool: ...

    @property
    def is_paused(self) -> bool: ...

    @property
    def is_telling_story(self) -> bool: ...


class _Permit(NamedTuple):
    """Calls may advance this run up to `until_ms`. A step ends sooner, once `has_arrived()`."""

    control: RunControl | None
    until_ms: float
    has_arrived: Callable[[], bool] | None = None


class _State(Struct, frozen=True):
    """All that decides whether calls wait. Cells are numbered by `running_cell`.

    Attributes:
        blocks: Maps a token for each open block to the cell that opened it.
        clicked_cell: The latest cell during which the user has clicked, if any.
        full_speed_cell: The latest cell during which the user has chosen full speed, if any.
        has_had_call: Whether the user's code has used the cluster since slow motion began.
        expected_until_s: Up to this real time, calls wait even though no browser shows the lab.
        latest_wait_s: When a call last asked for time, or had to wait with an action.
    """

    blocks: Mapping[object, int] = {}
    clicked_cell: int | None = None
    full_speed_cell: int | None = None
    has_had_call: bool = False
    permit: _Permit | None = None
    expected_until_s: float = 0.0
    latest_wait_s: float = 0.0


class SlowMotion:
    """The pace that one player gives to its selected cluster.

    The user's threads call it while the player may close, so none of its methods raises for that.
    """

    def __init__(self, player: Playback, playhead: Playhead, lifecycle_lock: RLock) -> None:
        self._player = player
        self._playhead: Playhead | None = playhead
        self._player_locks = (lifecycle_lock, playhead.lock)
        self._state = _State(expected_until_s=time.monotonic() + MAX_OPENING_S)
        """Any thread may read it. Only `_change` replaces it."""
        self._lock = RLock()
        """Held to replace the state. No other lock is taken while it is held."""
        self._wakeup = Wakeup()
        """Only the clock's owner waits for this."""
        self._line = SlowMotionLine()
        watch_interrupts()

    def _change(self, **fields: object) -> None:
        with self._lock:
            self._state = replace(self._state, **fields)

    # ---- beginning and ending

    def attach(self) -> None:
        """Become the cluster's pace, unless another player has put it in slow motion."""
        if control := self._control:
            is_taken = isinstance(control.pace, SlowMotion) and control.pace.is_on
            if not is_taken:
                control.pace = self

    @contextmanager
    def block(self) -> Iterator[None]:
        """Slow motion for a `with` block."""
        token = object()
        try:
            with self._lock:
                self._begin(blocks={**self._state.blocks, token: running_cell()})
            yield
        finally:
            with self._lock:
                blocks = dict(self._state.blocks)
                blocks.pop(token, None)
                self._change(blocks=blocks)
                if not blocks and self._state.full_speed_cell == BETWEEN_CELLS:
                    self._change(full_speed_cell=None)
            self.update()

    def note_click(self) -> None:
        """Slow motion for the rest of the running cell, or of its block if it is in one."""
        cell = running_cell()
        with self._lock:
            if cell != BETWEEN_CELLS and cell not in self._state.blocks.values():
                self._begin(clicked_cell=cell)

    def _begin(self, **cause: object) -> None:
        if not self.is_on:
            self._change(permit=None, has_had_call=False)
        self._change(**cause)
        if control := self._control:
            control.pace = self

    def forget_click(self) -> None:
        """End the slow motion that a click has begun. A block continues."""
        self._change(clicked_cell=None)

    def choose_full_speed(self) -> None:
        """For the rest of the running cell, calls wait only while the lab is paused."""
        if self.is_on:
            self._change(full_speed_cell=running_cell())

    def expect_browser(self) -> None:
        """Give a browser time to show the lab, which is about to be displayed."""
        self._change(expected_until_s=time.monotonic() + MAX_OPENING_S)

    def close(self) -> None:
        """Let all calls run at full speed from now on, and release the runs."""
        self._playhead = None
        self.hold()
        self._line.update("")

    # ---- the state

    @property
    def is_on(self) -> bool:
        """Whether a block or a click has asked for slow motion, and no interrupt has ended it."""
        state = self._state
        is_clicked = state.clicked_cell is not None and state.clicked_cell == running_cell()
        # Interrupting an unrelated cell must not release the thread of an earlier one.
        is_interrupted = is_cell_interrupted() and self._line.is_below(running_cell())
        return (bool(state.blocks) or is_clicked) and not is_interrupted

    @property
    def code_speed(self) -> CodeSpeed:
        """How the user's code runs now."""
        playhead = self._playhead
        state = self._state
        if playhead is None or not state.has_had_call or not self.is_on or not self._is_attached:
            return CodeSpeed.OFF
        is_shown = self._is_shown
        is_expected = time.monotonic() < state.expected_until_s
        if sys.platform == "emscripten" or (is_shown and busy_kernel.is_busy(MAX_BLOCKED_S)):
            return CodeSpeed.NO_CLICKS
        if self._player.is_telling_story or not (is_shown or is_expected):
            return CodeSpeed.UNWATCHED
        wants_full_speed = state.full_speed_cell in (running_cell(), BETWEEN_CELLS)
        if wants_full_speed and not self._player.is_paused:
            return CodeSpeed.FULL
        if playhead.shows_past:
            return CodeSpeed.PAST
        return CodeSpeed.SLOW if self._player.playing else CodeSpeed.PAUSED

    @property
    def is_calling(self) -> bool:
        """Whether the player must leave it to the user's calls to continue the present."""
        playhead = self._playhead
        if playhead is None or self.code_speed not in (CodeSpeed.SLOW, CodeSpeed.PAUSED):
            return False
        with playhead.own_clocks() as has_clocks:
            return not has_clocks or time.monotonic() - self._state.latest_wait_s < BETWEEN_CALLS_S

    @property
    def _control(self) -> RunControl | None:
        """The selected run; None if that is a recording, or the player is closed."""
        playhead = self._playhead
        run = playhead.main.branch.owner if playhead else None
        return control_of(run) if isinstance(run, Cluster) else None

    @property
    def _is_attached(self) -> bool:
        control = self._control
        return control is not None and control.pace is self

    @property
    def _is_shown(self) -> bool:
        playhead = self._playhead
        observers = playhead.main.observers if playhead else []
        return any(observer.shows_play_button for observer in observers)

    def _permit_for(self, control: object, now_ms: float) -> _Permit | None:
        """The permit, if it is for this run and is not used up."""
        permit = self._state.permit
        if permit is None or permit.control is not control or now_ms >= permit.until_ms:
            return None
        return None if permit.has_arrived and permit.has_arrived() else permit

    # ---- for the player, which holds the playhead's lock to change the permit

    def allow(self, now_ms: float, span_ms: float) -> None:
        """Let the calls advance by one more slice."""
        control = self._control
        permit = self._permit_for(control, now_ms)
        unused_ms = permit.until_ms - now_ms if permit and not permit.has_arrived else 0.0
        self._change(permit=_Permit(control, now_ms + min(unused_ms, MAX_CREDIT_MS) + span_ms))
        self._wakeup.set()

    def allow_step(self, now_ms: float, has_arrived: Callable[[], bool]) -> None:
        """While the lab is paused, let the calls take single steps and actions until this holds."""
        self._change(permit=_Permit(self._control, now_ms + NOTABLE_WITHIN_MS, has_arrived))
        self._wakeup.set()

    def hold(self) -> None:
        """Take back the time or the step that the calls have not used yet."""
        self._change(permit=None)

    def update(self) -> None:
        """Note whether a browser shows the lab, and bring the line below the cell up to date."""
        if self._is_shown:
            self._change(expected_until_s=time.monotonic() + MAX_HIDDEN_S)
        self._line.update(self._text() if self._line.is_below(running_cell()) else "")

    def _text(self) -> str:
        code_speed = self.code_speed
        control = self._control
        view = control.view if control and code_speed is CodeSpeed.SLOW else None
        return slow_motion_text(code_speed, is_block=bool(self._state.blocks), view=view)

    # ---- for the simulation (raftcore/cluster/engine/pace.py)

    def check_in(self, control: object) -> bool:
        """Report that a call is using this run, and return whether it is in slow motion."""
        if not self.is_on or control is not self._control:
            return False
        # The lab's own threads must never wait, and neither must a call that blocks the player.
        if is_unattended() or any(map(is_held_here, self._player_locks)):
            return False
        self._change(has_had_call=True)
        code_speed = self.code_speed
        cell = running_cell()
        is_cell_thread = current_thread() is main_thread()
        if is_cell_thread or cell in (self._state.clicked_cell, *self._state.blocks.values()):
            self._line.show(cell, code_speed, self._text)
        return code_speed.holds_calls

    def wait_for_time(self, control: object, now_ms: float, due_ms: float) -> float:
        """Return the time up to which the call may run. Its next step is at `due_ms`."""
        if due_ms <= now_ms:
            return now_ms
        self._change(latest_wait_s=time.monotonic())
        self._wakeup.clear()
        permit = self._permit_for(control, now_ms)
        if permit and permit.has_arrived:
            return min(due_ms, permit.until_ms)
        if permit and self._player.playing:
            return permit.until_ms
        self._wakeup.wait(POLL_S)
        return now_ms

    def wait_for_action(self, control: object, now_ms: float) -> bool:
        """Return whether the call may take an action."""
        permit = self._permit_for(control, now_ms)
        if self.code_speed is CodeSpeed.SLOW or (permit and permit.has_arrived):
            return True
        time.sleep(POLL_S)
        self._change(latest_wait_s=time.monotonic())
        return False

    def timeout_advice(self, control: object) -> str:
        """A sentence for the error of a client that has just given up, or ""."""
        is_beside_lab = self._player.playing and control is self._control
        return TIMEOUT_ADVICE if is_beside_lab and not self.is_on else ""

"""Creates forks of a run.

A fork replays its run from a savepoint, which may be time 0. The replay is done in slices, so that
the lab stays responsive and the user can cancel it.

Undo is a fork too: it leaves out a gesture, that is, all the actions of one click or call.
"""

import time
from _thread import RLock
from collections.abc import Callable, Sequence

from msgspec import Struct

from raftcore.cluster.api.forks import replay_to
from raftcore.cluster.api.shared_run import changed_run_warning
from raftcore.cluster.control.run_control import control_of
from raftcore.cluster.engine.fork_point import has_same_past
from raftcore.errors import ControlError
from raftcore.formats.scenario import LIVE_RUN_IS_UNIQUE
from raftcore.vocabulary.actions import Action
from widgets.play.branch import Branch, GestureActions
from widgets.play.commands import ClusterCommand, describe_command
from widgets.play.frame import ForkProgress
from widgets.play.frame_source import RunMoment
from widgets.play.running_cell import (
    SwitchRefusedError,
    acting_for,
    current_click,
    require_no_cell_since_click,
)

FORK_SLICE_S = 0.05
"""Real time that a fork may take in one tick of the player."""

SLICE_MS = 100.0
"""Simulated time between two checks of the real clock."""


class PendingAction(Struct, frozen=True):
    """An action that the user requested in the past or on a recording.

    It is taken in a fork, if the user agrees. Raises ControlError for a live cluster, which can't
    be forked.
    """

    moment: RunMoment
    command: ClusterCommand

    def __post_init__(self) -> None:
        if self.moment.branch.adapter.is_live:
            raise ControlError(
                "this moment of a live cluster has passed; click Back to now, and try again"
            )

    @property
    def fork_prompt(self) -> str:
        """The question that offers the user a fork."""
        time_text = f"{self.moment.at_ms:,.0f} ms"
        question = f"Fork here and {describe_command(self.command)} in the fork?"
        if self.moment.branch.cluster is None:
            return f"This is a recording at {time_text}. It can't change. {question}"
        return f"You are viewing {time_text}. The past can't change. {question}"


class ForkBuilder:
    """Makes the fork of a branch at a moment. Raises what RunAdapter.begin_fork raises.

    Attributes:
        cluster: The fork. It starts at a savepoint, and is complete once `advance` returns True.
        pending_action: The command to execute in the complete fork, if any.
        undone: For an Undo, the gesture that the fork leaves out.
        is_what_if: Whether the lab plays as soon as the fork is complete.
        click: The click that began the fork; None if a user's code did.
    """

    def __init__(
        self,
        origin: Branch,
        at_ms: float,
        pending_action: ClusterCommand | None = None,
        undone: GestureActions | None = None,
        *,
        is_what_if: bool = False,
    ) -> None:
        require_no_cell_since_click()  # don't begin a replay that the playhead would refuse
        self.origin = origin
        self.at_ms = at_ms
        self.pending_action = pending_action
        self.undone = undone
        self.is_what_if = is_what_if
        self.click = current_click()
        omitted_positions = undone.positions if undone else ()
        self.cluster = origin.adapter.begin_fork(at_ms, omitted_positions)

    def complete(self) -> None:
        """Replay the past in one call, which shows its progress in the cell if it takes long."""
        self._run_to(self.at_ms)

    def advance(self, real_s: float) -> bool:
        """Replay the past for this many real seconds; return whether it is complete."""
        end_s = time.monotonic() + real_s
        while True:
            self._run_to(min(self.cluster.now_ms + SLICE_MS, self.at_ms))
            if self.cluster.now_ms >= self.at_ms:
                return True
            if time.monotonic() >= end_s:
                return False

    def _run_to(self, at_ms: float) -> None:
        is_recording = self.origin.cluster is None
        if is_recording:
            replay_to(self.cluster, at_ms)
        else:
            self.cluster.run_to(at_ms)

    @property
    def omits_later_actions(self) -> bool:
        """Whether the origin has actions after `at_ms` that the fork will not take."""
        origin_count, own_count = (
            sum(request.action.at_ms > self.at_ms and not request.is_void for request in requests)
            for requests in (
                self.origin.adapter.requested_actions,
                control_of(self.cluster).requested_actions,
            )
        )
        return origin_count > own_count

    def warning(self) -> str:
        """A warning if the complete fork of a recording has a different past, or else ""."""
        is_recording = self.origin.cluster is None
        if not is_recording or has_same_past(self.cluster.trace, self.origin.run.trace, self.at_ms):
            return ""
        return changed_run_warning("recording", self.cluster)

    @property
    def progress(self) -> ForkProgress:
        return ForkProgress(
            self.at_ms, round(self.cluster.now_ms / self.at_ms, 2) if self.at_ms else 1.0
        )


def _moment_to_undo(moments: tuple[RunMoment, ...], setup: Sequence[Action]) -> RunMoment:
    """The moment of the selected run, or of the compared one if the last click was in that run."""
    selected = moments[0]
    compared = moments[-1]
    if compared is selected or compared.branch.cluster is None:
        return selected
    right = compared.branch.latest_gesture(compared.at_ms, setup)
    if right is None or not right.gesture.is_click or selected.branch.has_gesture(right.gesture):
        return selected
    left = selected.branch.latest_gesture(selected.at_ms, setup)
    return selected if left and left.gesture.number > right.gesture.number else compared


def undo_text(moments: tuple[RunMoment, ...], setup: Sequence[Action]) -> str:
    """What `undo_fork` would take back, or ""."""
    moment = _moment_to_undo(moments, setup)
    is_live = moment.branch.seed is None
    gesture = None if is_live else moment.branch.latest_gesture(moment.at_ms, setup)
    if gesture is None:
        return ""
    return gesture.text if moment is moments[0] else f"{gesture.text}, in the right-hand run"


def undo_fork(moments: tuple[RunMoment, ...], setup: Sequence[Action]) -> ForkBuilder:
    """Begin a fork that leaves out the latest gesture of the runs shown, up to the moment shown.

    The fork starts just before that gesture. It never leaves out an action of a challenge's
    `setup`. Raises ControlError if there is no gesture.
    """
    moment = _moment_to_undo(moments, setup)
    if moment.branch.run.scenario.live:
        raise ControlError(LIVE_RUN_IS_UNIQUE)
    gesture = moment.branch.latest_gesture(moment.at_ms, setup)
    if gesture is None:
        raise ControlError("nothing has been done in this run yet")
    requests = moment.branch.adapter.requested_actions
    first_ms = min(requests[position].action.at_ms for position in gesture.positions)
    # An action that is still scheduled is cancelled without going back in time.
    return ForkBuilder(moment.branch, min(first_ms, moment.at_ms), undone=gesture)


class Forks:
    """The fork that a lab is making, if any, and the action that the user must confirm.

    The player that owns this object holds its lock when it changes the fork.
    """

    def __init__(self) -> None:
        self.pending: PendingAction | None = None
        self.builder: ForkBuilder | None = None
        self._pending_before_fork: PendingAction | None = None
        """The action that was pending when `builder` began. It returns if the fork is refused."""

    def begin(self, moment: RunMoment) -> None:
        """Begin a fork where the pending action was requested, otherwise at the moment shown.

        Raises ControlError while another one is being made.
        """
        self.require_none()
        pending = self.pending
        if pending:
            self.builder = ForkBuilder(pending.moment.branch, pending.moment.at_ms, pending.command)
        else:
            self.builder = ForkBuilder(moment.branch, moment.at_ms)
        self._pending_before_fork = pending
        self.pending = None

    def begin_what_if(self, moment: RunMoment, change: ClusterCommand) -> None:
        """Begin a fork that takes this change, and then plays. Raises ControlError."""
        self.require_none()
        self.builder = ForkBuilder(moment.branch, moment.at_ms, change, is_what_if=True)
        self._pending_before_fork = self.pending
        self.pending = None

    def begin_undo(self, moments: tuple[RunMoment, ...], setup: Sequence[Action]) -> None:
        """Begin the fork that takes back the latest gesture. Raises ControlError."""
        self.require_none()
        self.builder = undo_fork(moments, setup)
        self._pending_before_fork = self.pending
        self.pending = None

    def forget_deleted(self, branches: list[Branch]) -> None:
        """Forget the pending action if its run is no longer among `branches`."""
        pending = self.pending
        if pending and pending.moment.branch not in branches:
            self.pending = None
        if self.builder is None:
            self._pending_before_fork = None  # it would keep a deleted run in memory

    def require_none(self) -> None:
        """Raise ControlError while a fork is being made."""
        if self.builder is not None:
            raise ControlError("a fork is being created; wait for it, or stop it first")

    def advance(self, lock: RLock, add: Callable[[ForkBuilder], None]) -> None:
        """Replay some more of the fork's past, without holding the player's `lock`.

        When the fork is complete, `add` is called under the lock. Raises what a rule raises, and
        ControlError if a cell has started since the click that began the fork.
        """
        builder = self.builder
        if builder is None:
            return
        try:
            with acting_for(builder.click):
                self._advance(builder, lock, add)
        except SwitchRefusedError:
            with lock:
                self.pending = self.pending or self._pending_before_fork
            raise

    def _advance(
        self, builder: ForkBuilder, lock: RLock, add: Callable[[ForkBuilder], None]
    ) -> None:
        try:
            is_complete = builder.advance(FORK_SLICE_S)
            require_no_cell_since_click()  # give up early if the playhead would refuse the fork
        except Exception:
            with lock:
                self._finish(builder)
            raise
        if not is_complete:
            return
        with lock:
            if self._finish(builder):
                add(builder)  # the lock keeps its origin from being deleted meanwhile

    def _finish(self, builder: ForkBuilder) -> bool:
        """Forget this fork, which is complete or failed; False if it was cancelled before."""
        if builder is not self.builder:
            return False
        self.builder = None
        return True

"""Forks of a run.

A fork replays its run from a savepoint, which may be time 0. It does so in portions: meanwhile the
lab continues, and a person can cancel it.
"""

import time
from _thread import RLock
from collections.abc import Callable

from msgspec import Struct

from raftcore.vocabulary.errors import ControlError
from raftcore.vocabulary.scenario import LIVE_RUN_IS_UNIQUE
from widgets.play.branch import Branch, GestureActions
from widgets.play.commands import ClusterCommand, describe_command
from widgets.play.frame import ForkProgress
from widgets.play.pane import RunMoment

FORK_SLICE_S = 0.05
"""Real time that a fork may take in one tick of the player."""

SLICE_MS = 100.0
"""Simulated time between two checks of the real clock."""


class PendingAction(Struct, frozen=True):
    """An action on a run that can't take it at the moment shown.

    It is taken in a fork, if the person agrees.

    Raises ControlError for a live cluster, which has no forks.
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
        at = f"{self.moment.at_ms:,.0f} ms"
        end = f"Fork here and {describe_command(self.command)} in the fork?"
        if self.moment.branch.cluster is None:
            return f"This is a recording at {at}. It can't change. {end}"
        return f"You are viewing {at}. The past can't change. {end}"


class ForkBuilder:
    """Makes the fork of a branch at a moment. Raises what RunAdapter.begin_fork raises.

    Attributes:
        cluster: The fork. It starts at a savepoint, and is complete once `advance` returns True.
        pending_action: The command to execute in the complete fork, if any.
        undone: For an Undo, the gesture that the fork leaves out.
    """

    def __init__(
        self,
        origin: Branch,
        at_ms: float,
        pending_action: ClusterCommand | None = None,
        undone: GestureActions | None = None,
    ) -> None:
        self.origin = origin
        self.at_ms = at_ms
        self.pending_action = pending_action
        self.undone = undone
        left_out = undone.positions if undone else ()
        self.cluster = origin.adapter.begin_fork(at_ms, left_out)

    def complete(self) -> None:
        """Replay the past in one call, which shows its progress in the cell if it takes long."""
        self.cluster.run_to(self.at_ms)

    def advance(self, real_s: float) -> bool:
        """Replay the past for this many real seconds; return whether it is complete."""
        end_s = time.monotonic() + real_s
        while True:
            self.cluster.run_to(min(self.cluster.now_ms + SLICE_MS, self.at_ms))
            if self.cluster.now_ms >= self.at_ms:
                return True
            if time.monotonic() >= end_s:
                return False

    @property
    def progress(self) -> ForkProgress:
        return ForkProgress(
            self.at_ms, round(self.cluster.now_ms / self.at_ms, 2) if self.at_ms else 1.0
        )


def undo_fork(shown: RunMoment) -> ForkBuilder:
    """The fork of this run just before the latest gesture up to this moment, without it.

    Raises ControlError if nothing was done.
    """
    if shown.branch.run.scenario.live:
        raise ControlError(LIVE_RUN_IS_UNIQUE)
    requests = shown.branch.adapter.requested_actions
    for position in reversed(range(len(requests))):
        request = requests[position]
        begins_gesture = request.requested_ms == request.gesture.at_ms
        if begins_gesture and not request.is_void and request.requested_ms <= shown.at_ms:
            gesture = shown.branch.gesture_at(position)
            first_ms = min(requests[place].action.at_ms for place in gesture.positions)
            # An action that is still scheduled is cancelled without going back in time.
            return ForkBuilder(shown.branch, min(first_ms, shown.at_ms), undone=gesture)
    raise ControlError("nothing has been done in this run yet")


class Forks:
    """The fork that a lab is making, if any, and the action that waits for the person's answer.

    Its owner does the locking.
    """

    def __init__(self) -> None:
        self.pending: PendingAction | None = None
        self.builder: ForkBuilder | None = None

    def begin(self, shown: RunMoment) -> None:
        """Begin a fork where the pending action was wanted, otherwise at the moment shown.

        ControlError while another one is being made.
        """
        self.require_none()
        pending = self.pending
        if pending:
            self.builder = ForkBuilder(pending.moment.branch, pending.moment.at_ms, pending.command)
        else:
            self.builder = ForkBuilder(shown.branch, shown.at_ms)
        self.pending = None

    def begin_undo(self, shown: RunMoment) -> None:
        """Begin the fork that takes back the latest gesture. Raises ControlError."""
        self.require_none()
        self.builder = undo_fork(shown)
        self.pending = None

    def forget_deleted(self, branches: list[Branch]) -> None:
        """Forget the pending action unless its run is one of these."""
        pending = self.pending
        if pending and pending.moment.branch not in branches:
            self.pending = None

    def require_none(self) -> None:
        """Raise ControlError while a fork is being made."""
        if self.builder is not None:
            raise ControlError("a fork is being created; wait for it, or stop it first")

    def advance(self, lock: RLock, add: Callable[[ForkBuilder], None]) -> None:
        """Replay some more of the fork's past, without holding the player's `lock`.

        When the fork is complete, `add` is called under the lock. Raises what a rule raises.
        """
        builder = self.builder
        if builder is None:
            return
        try:
            complete = builder.advance(FORK_SLICE_S)
        except Exception:
            with lock:
                self._finish(builder)
            raise
        if not complete:
            return
        with lock:
            if self._finish(builder):
                add(builder)  # with the lock, since nobody may delete its origin now

    def _finish(self, builder: ForkBuilder) -> bool:
        """Forget this fork, which is complete or failed; False if it was cancelled before."""
        if builder is not self.builder:
            return False
        self.builder = None
        return True

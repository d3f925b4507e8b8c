"""Refuses to continue a run after a step that was interrupted halfway.

Its servers may then be between two states. The guard is used only under the cluster's lock.
"""

from collections.abc import Callable
from math import ceil
from types import TracebackType
from typing import Literal

from raftcore.errors import (
    ControlError,
    CorruptLogError,
    CorruptSnapshotError,
    DiskFullError,
    DiskReadError,
    IncompleteStepError,
    RaftLabError,
    RuleError,
)
from raftcore.vocabulary.clock import Clock

FAILURES = (
    RuleError,
    IncompleteStepError,
    CorruptLogError,
    CorruptSnapshotError,
    DiskFullError,
    DiskReadError,
)
"""The errors that interrupt a step. Other RaftLabErrors refuse an action and change nothing."""


class StepGuard:
    """A context manager that encloses everything that changes the simulation.

    After an interrupted step, entering it raises IncompleteStepError.

    Args:
        explain: Takes an exception that interrupts a step, and returns the one to raise instead.

    Attributes:
        cause: The text of the error that has interrupted a step; "" if none has.
    """

    def __init__(self, clock: Clock, explain: Callable[[BaseException], BaseException]) -> None:
        self._clock = clock
        self._explain = explain
        self._state: Literal["idle", "in step", "closed"] = "idle"
        """This stays "in step" for good after any error other than a refused action."""
        self.cause = ""

    def close(self) -> None:
        """Refuse all further steps."""
        self._state = "closed"

    def __enter__(self) -> None:
        if self._state != "idle":
            if self._state == "closed":
                raise ControlError(
                    "this cluster is closed; fork() creates a run that continues from it"
                )
            raise IncompleteStepError(self._message())
        self._state = "in step"

    def __exit__(
        self,
        _kind: type[BaseException] | None,
        error: BaseException | None,
        _trace: TracebackType | None,
    ) -> None:
        if error is None or is_refusal(error):
            self._state = "idle"
            return
        cause = self._explain(error)
        self.cause = f"{type(cause).__name__}: {cause}" if str(cause) else type(cause).__name__
        if cause is not error:
            raise cause from None

    def _message(self) -> str:
        now_ms = self._clock.now_ms
        cause = self.cause or "a step is still running, and a rule can't act on its own run"
        before_ms = max(ceil(now_ms) - 1, 0)
        return (
            f"this run was interrupted halfway through a step at {now_ms:,g} ms ({cause}), and "
            f"can't continue. You can still look at it, and fork(at_ms={before_ms}) creates a run "
            "that continues from just before that step"
        )


def is_refusal(error: BaseException) -> bool:
    """Whether an error only means that an action was refused, so that nothing has changed."""
    if not isinstance(error, RaftLabError) or isinstance(error, FAILURES):
        return False
    return not error.is_mid_step

"""The base class of what a lab computes from a whole trace, and passes on to its forks."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Generic, Self, TypeVar

from raftcore._support.interrupts import Uninterrupted
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Event

CHECKPOINT_EVERY = 8_192
"""The number of events between two checkpoints of a reader."""

Checkpoint = TypeVar("Checkpoint")


class TraceReader(ABC, Generic[Checkpoint]):
    """Reads each event of a trace once. In a fork, it continues from a checkpoint of its parent.

    A checkpoint must not grow with the run, so it has the lengths of lists instead of copies.
    """

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._position = 0
        """The number of events that have been read."""
        self._checkpoints: list[Checkpoint] = []
        """One for every CHECKPOINT_EVERY events that have been read. Forks share them."""

    def inherit(self, parent: Self, shared: int) -> None:
        """Skip what `parent` has read of the first `shared` events. Call this before reading."""
        checkpoints = parent._checkpoints[: shared // CHECKPOINT_EVERY]
        if not checkpoints:
            return
        with Uninterrupted():
            self._checkpoints = checkpoints
            self._position = len(checkpoints) * CHECKPOINT_EVERY
            self._restore(parent, checkpoints[-1])

    def read_to(self, end: int) -> None:
        """Read the events before this position, which must be within the trace."""
        while self._position < end:
            next_checkpoint = (len(self._checkpoints) + 1) * CHECKPOINT_EVERY
            batch_end = min(end, next_checkpoint)
            events = self._trace[self._position : batch_end]
            with Uninterrupted():  # otherwise some events would be read twice
                self._absorb(events)
                self._position = batch_end
                if batch_end == next_checkpoint:
                    self._checkpoints.append(self._checkpoint())

    @abstractmethod
    def _absorb(self, batch: Sequence[Event]) -> None:
        """Read these events, the first of which is at `_position`."""

    @abstractmethod
    def _checkpoint(self) -> Checkpoint:
        """What `_restore` needs to return to the present state."""

    @abstractmethod
    def _restore(self, parent: Self, checkpoint: Checkpoint) -> None:
        """Take the state that `parent` had at this checkpoint, which is at `_position`."""

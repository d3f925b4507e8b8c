"""Tracks the situations that a run has reached.

A situation is something that tests should cover, such as a split vote. Once a situation has
occurred, it is no longer evaluated.
"""

from collections.abc import Container, Iterable

from raftcore.checks.coverage import SITUATIONS
from raftcore.checks.coverage.situation import CoverageState, Situation
from raftcore.checks.run_state import RunState


class CoverageTracker:
    """Tracks the situations of a run.

    The monitor evaluates the `pending` situations on each event, before it updates the run state.

    Attributes:
        first_seen: The trace position at which each situation first occurred, by name.
        pending: The situations that are still being looked for, by event type.
        state: The state that they are evaluated on.
    """

    __slots__ = ("first_seen", "pending", "state")

    def __init__(self, state: RunState) -> None:
        self.first_seen: dict[str, int] = {}
        self.pending: dict[type, tuple[Situation, ...]] = {}
        self.state = CoverageState(state)
        self._add_pending(situation for situation in SITUATIONS if situation.requires is None)

    def mark_seen(self, situation: Situation, position: int) -> None:
        """Record that a situation has occurred, and start looking for those that require it."""
        self.first_seen[situation.name] = position
        for event_type in situation.event_types:
            self.pending[event_type] = tuple(
                other for other in self.pending[event_type] if other is not situation
            )
            if not self.pending[event_type]:
                del self.pending[event_type]
        self._add_pending(other for other in SITUATIONS if other.requires is situation)

    def restrict_to(self, allowed_situations: Container[Situation]) -> None:
        """Stop looking for all situations except these."""
        for event_type, situations in self.pending.items():
            self.pending[event_type] = tuple(
                situation for situation in situations if situation in allowed_situations
            )

    def _add_pending(self, situations: Iterable[Situation]) -> None:
        for situation in situations:
            for event_type in situation.event_types:
                self.pending[event_type] = (*self.pending.get(event_type, ()), situation)

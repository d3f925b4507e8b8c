"""The base class of invariants."""

from typing import ClassVar

from raftcore.checks.coverage.situation import Situation
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.facts import Facts


class Invariant:
    """A property that holds at every event.

    Handlers (checks/dispatch.py) return a Violation, or None.

    A handler sees the run state as it was before the event.

    name, section: in the paper or the thesis. premise: the situation without which a run can't
    violate the property; until it has occurred, the property is not exercised (checks/vacuity.py).
    needs: the facts without which it is not checked. A single handler may need more.
    """

    name: ClassVar[str]
    section: ClassVar[str]
    premise: ClassVar[Situation]
    needs: ClassVar[Facts]

    def __init__(self, state: RunState) -> None:
        self.state = state
        self.servers = state.servers

    def violation(
        self,
        position: int,
        event: Event,
        sentence: str,
        servers: tuple[ServerId, ...],
        *earlier: int,
        index: Index | None = None,
    ) -> Violation:
        """The violation by the event at this position.

        earlier: positions of other events that show it, or NO_POSITION. index: see Violation.
        """
        evidence = (*sorted({other for other in earlier if 0 <= other < position}), position)
        return Violation(self.name, event.at_ms, sentence, servers, evidence, self.section, index)

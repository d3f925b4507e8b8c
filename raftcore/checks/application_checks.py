"""Tracks which checks of a user's application a run has exercised, and since when."""

from collections.abc import Sequence
from math import inf

from msgspec import Struct

from raftcore.checks.invariants.commands import CLIENT_PROGRAMS, DeterministicCommands
from raftcore.formats.scenario import Scenario
from raftcore.vocabulary.actions import StartWorkload
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.events import Acted, Called, Event, InvariantChecked


class ApplicationCheck(Struct, frozen=True):
    """A property that the user's code must keep, as opposed to one that Raft guarantees."""

    name: str
    is_exercised: bool


class ApplicationChecks:
    """Finds the position in the trace at which each check was first exercised.

    An invariant is exercised once it has been evaluated. The check that commands are deterministic
    is exercised once an entry's command has run a second time, so that results can be compared.
    """

    __slots__ = ("_first_positions", "_highest_called_index", "_names", "_programs_position")

    def __init__(self, scenario: Scenario) -> None:
        self._names = [invariant.rule for invariant in scenario.invariants]
        if scenario.commands:
            self._names.append(DeterministicCommands.name)
        self._first_positions: dict[str, int] = {}
        self._highest_called_index: Index = 0
        self._programs_position: float = inf
        """The trace position at which the first client program started; infinity until then."""

    def absorb(self, events: Sequence[Event], first_position: int) -> None:
        """Read the next events of the trace."""
        if self._programs_position == inf:
            self._programs_position = first_position + _start_of_programs(events)
        if len(self._first_positions) == len(self._names):
            return
        for position, event in enumerate(events, first_position):
            if type(event) is InvariantChecked:
                self._first_positions.setdefault(event.name, position)
            elif type(event) is Called:
                if event.index > self._highest_called_index:
                    self._highest_called_index = event.index
                else:
                    self._first_positions.setdefault(DeterministicCommands.name, position)

    def at(self, position: int) -> tuple[ApplicationCheck, ...]:
        """The state of each check after the first `position` events."""
        checks = tuple(
            ApplicationCheck(name, self._first_positions.get(name, inf) < position)
            for name in self._names
        )
        if self._programs_position < position:
            return (*checks, ApplicationCheck(CLIENT_PROGRAMS, is_exercised=True))
        return checks


def _start_of_programs(events: Sequence[Event]) -> float:
    """The position of the first of these events that starts client programs, or infinity."""
    for position, event in enumerate(events):
        if type(event) is Acted and type(event.action) is StartWorkload and event.action.programs:
            return position
    return inf

"""An index of the events of a few rare types, so that a fork need not search its past again."""

from bisect import bisect_left
from collections.abc import Sequence
from operator import itemgetter
from typing import TypeAlias

from raftcore.vocabulary.events import Event

EventTypes: TypeAlias = frozenset[type[Event]]


class Selection:
    """The events of these types in one trace, each of which is looked at once."""

    def __init__(self, types: EventTypes) -> None:
        self._types = types
        self._found: list[tuple[int, Event]] = []
        self._searched = 0
        """The position up to which `_found` is complete."""

    def between(self, events: Sequence[Event], start: int, end: int) -> list[Event]:
        """The selected ones of `events[start:end]`. `events` is the whole trace."""
        new_events = events[self._searched : end]
        # not extend: an interrupted call may have stored some of them already
        self._found[self._count_before(self._searched) :] = [
            (position, event)
            for position, event in enumerate(new_events, self._searched)
            if type(event) in self._types
        ]
        self._searched += len(new_events)
        found = self._found[self._count_before(start) : self._count_before(end)]
        return [event for _, event in found]

    def prefix(self, position: int) -> "Selection":
        """The selection for a trace that has the same events before this position."""
        prefix = Selection(self._types)
        prefix._searched = min(position, self._searched)
        prefix._found = self._found[: self._count_before(position)]
        return prefix

    def _count_before(self, position: int) -> int:
        return bisect_left(self._found, position, key=itemgetter(0))

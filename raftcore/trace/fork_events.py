"""The events of a fork of a long run: chunks that it shares with other runs, and then its own.

Copying the parent's list would take 60 MB for each Undo after an hour, and a reference to that list
would keep the parent's future alive. Other traces have a plain list, which is 5 to 10 % faster.
"""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import TypeAlias, overload

from raftcore.vocabulary.events import Event

CHUNK_LENGTH = 16_384

EventChunk: TypeAlias = tuple[Event, ...]
"""CHUNK_LENGTH consecutive events."""


class ForkEvents(Sequence[Event]):
    """The events in these chunks, followed by those in the list `own`, which may grow."""

    def __init__(self, chunks: Sequence[EventChunk], own: list[Event]) -> None:
        self._parts: list[Sequence[Event]] = [*chunks, own]
        self._shared = len(chunks) * CHUNK_LENGTH

    def __len__(self) -> int:
        return self._shared + len(self._parts[-1])

    def __iter__(self) -> Iterator[Event]:
        return chain.from_iterable(self._parts)

    @overload
    def __getitem__(self, position: int) -> Event: ...
    @overload
    def __getitem__(self, position: slice) -> list[Event]: ...
    def __getitem__(self, position: int | slice) -> Event | list[Event]:
        positions = range(len(self))
        if isinstance(position, slice):
            return self._slice(positions[position])
        part, offset = self._locate(positions[position])
        return part[offset]

    def _locate(self, position: int) -> tuple[Sequence[Event], int]:
        """The part that has this event, and its place there."""
        number = min(position, self._shared) // CHUNK_LENGTH
        return self._parts[number], position - number * CHUNK_LENGTH

    def _slice(self, positions: range) -> list[Event]:
        if positions.step != 1:
            return [self[position] for position in positions]
        events: list[Event] = []
        while missing := len(positions) - len(events):
            part, offset = self._locate(positions.start + len(events))
            events += part[offset : offset + missing]
        return events

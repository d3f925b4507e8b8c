"""Merges the trace files of a live cluster into one trace, in which no message arrives before it
was sent.
"""

from collections import deque
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from raftcore.live.trace_writer import decode_events
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.events import (
    Crashed,
    Event,
    Halted,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    Restarted,
)
from raftcore.vocabulary.reasons import Reason

LONGEST_WAIT_MS = 1_000
"""How long the arrival of a message waits for the record of its sending.

Then the sender records nothing, and the message is left out.
"""


class _File:
    """The events of one file that are not merged yet."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._offset = 0
        self._rest = b""  # of a line that is not complete yet
        self.events: deque[Event] = deque()

    def read_more(self) -> None:
        """Read what was appended since the last time. Raises FileError."""
        with self._path.open("rb") as file:
            file.seek(self._offset)
            data = file.read()
        *lines, rest = (self._rest + data).split(b"\n")
        header = 0 if self._offset else 1
        self.events += [*decode_events(lines[header:], self._path)]
        self._offset += len(data)
        self._rest = rest


class TraceMerger:
    """Reads the files `*.trace` of a folder, which grow.

    Events of one file keep their order. Among the next events of all files the earliest comes
    first, except that the arrival of a message waits for its sending. Where clocks disagree, the
    time of an event is corrected, so that it never decreases. Messages get new numbers.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._files: dict[Path, _File] = {}
        self._now_ms = 0.0
        self._sent = 0
        self._latest: dict[Address, int] = {}  # the number of each sender's latest message
        # By sender and target: the messages that may still arrive, by the sender's number. A
        # connection delivers in order.
        self._in_flight: dict[tuple[Address, Address], dict[int, MessageSent]] = {}
        self._down: set[ServerId] = set()

    def take(self, until_ms: float) -> Iterator[Event]:
        """The next events, up to this time.

        It must have passed, so that the files have all events before it.
        """
        for path in sorted(self._folder.glob("*.trace")):
            self._files.setdefault(path, _File(path)).read_more()
        while file := self._earliest(until_ms, awaits_sending=False) or self._earliest(
            until_ms - LONGEST_WAIT_MS, awaits_sending=True
        ):
            event = file.events.popleft()
            self._now_ms = max(self._now_ms, event.at_ms)
            yield from self._merged(
                event if event.at_ms == self._now_ms else replace(event, at_ms=self._now_ms)
            )

    def _earliest(self, until_ms: float, awaits_sending: bool) -> _File | None:
        """The file with the earliest next event. `awaits_sending` admits arrivals not yet sent."""
        earliest = None
        for file in self._files.values():
            if (
                file.events
                and file.events[0].at_ms <= until_ms
                and (awaits_sending or not self._awaits_sending(file.events[0]))
            ):
                earliest = file
                until_ms = file.events[0].at_ms
        return earliest

    def _awaits_sending(self, event: Event) -> bool:
        return isinstance(event, MessageDelivered) and event.id > self._latest.get(event.source, 0)

    def _merged(self, event: Event) -> Iterator[Event]:
        if isinstance(event, MessageSent):
            yield self._send(event)
        elif isinstance(event, MessageDelivered | MessageDropped):
            yield from self._end_flight(event)
        elif isinstance(event, Crashed | Halted):
            if event.server not in self._down:
                yield from self._end_server(event)
        elif isinstance(event, Restarted):
            if event.server not in self._down:  # something else has ended the process
                yield from self._end_server(Crashed(event.at_ms, event.server, power_loss=False))
            self._down.discard(event.server)
            yield event
        else:
            yield event

    def _end_server(self, event: Crashed | Halted) -> Iterator[Event]:
        """Yield a server's last event, and drop the messages that it has not received."""
        self._down.add(event.server)
        yield event
        for (_, target), flights in self._in_flight.items():
            if target == event.server:
                for lost in flights.values():
                    yield MessageDropped(
                        event.at_ms,
                        lost.id,
                        lost.source,
                        lost.target,
                        lost.message,
                        Reason.SERVER_DOWN,
                    )
                flights.clear()

    def _send(self, event: MessageSent) -> MessageSent:
        self._sent += 1
        self._latest[event.source] = event.id
        flight = replace(event, id=self._sent)
        self._in_flight.setdefault((event.source, event.target), {})[event.id] = flight
        return flight

    def _end_flight(self, event: MessageDelivered | MessageDropped) -> Iterator[Event]:
        """Yield a message's delivery or loss. A delivery drops earlier messages on its link."""
        flights = self._in_flight.get((event.source, event.target), {})
        flight = flights.pop(event.id, None)
        if flight is None:  # considered lost already
            return
        if isinstance(event, MessageDelivered):
            for number in [number for number in flights if number < event.id]:
                lost = flights.pop(number)
                yield MessageDropped(
                    event.at_ms, lost.id, lost.source, lost.target, lost.message, Reason.LOST
                )
        # one copy needs less memory
        yield replace(
            event, id=flight.id, source=flight.source, target=flight.target, message=flight.message
        )

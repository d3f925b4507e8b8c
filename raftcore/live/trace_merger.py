"""Merges the trace files of a live cluster into one trace in causal order."""

from collections import deque
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from raftcore.live.trace_writer import decode_events
from raftcore.vocabulary.basic_types import Address, ServerId, is_server_name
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

After this time, the sender is assumed not to record, and the message is left out.
"""


class _File:
    """The events of one file that are not merged yet."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._offset = 0
        self._partial_line = b""
        self.events: deque[Event] = deque()

    def read_more(self) -> None:
        """Read what was appended since the last time. Raises FileError."""
        with self._path.open("rb") as file:
            file.seek(self._offset)
            data = file.read()
        *lines, partial_line = (self._partial_line + data).split(b"\n")
        header_lines = 1 if self._offset == 0 else 0  # a file's first line is not an event
        self.events += [*decode_events(lines[header_lines:], self._path)]
        self._offset += len(data)
        self._partial_line = partial_line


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
        self._sent_count = 0
        self._last_sent_id: dict[Address, int] = {}
        """The number that each sender gave to its latest message."""
        self._in_flight: dict[tuple[Address, Address], dict[int, MessageSent]] = {}
        """For each source and target, the messages that may still arrive, by sender's number."""
        self._down_servers: set[ServerId] = set()

    def take(self, until_ms: float) -> Iterator[Event]:
        """Yield the next events, up to `until_ms`.

        That time must be in the past, so that the files have all the events before it.
        """
        for path in sorted(self._folder.glob("*.trace")):
            if path.stem == "clients" or is_server_name(path.stem):  # other programs trace too
                self._files.setdefault(path, _File(path)).read_more()
        while file := self._next_file(until_ms):
            event = file.events.popleft()
            self._now_ms = max(self._now_ms, event.at_ms)
            if event.at_ms != self._now_ms:
                event = replace(event, at_ms=self._now_ms)
            yield from self._merged(event)

    def _next_file(self, until_ms: float) -> _File | None:
        """The file whose event comes next. An arrival waits LONGEST_WAIT_MS for its sending."""
        if file := self._earliest(until_ms, allows_unsent=False):
            return file
        return self._earliest(until_ms - LONGEST_WAIT_MS, allows_unsent=True)

    def _earliest(self, until_ms: float, allows_unsent: bool) -> _File | None:
        """The file whose next event is the earliest, and not after `until_ms`; or None.

        Unless `allows_unsent`, a file is skipped if its next event is the arrival of a message
        whose sending has not been merged yet.
        """
        earliest_file = None
        earliest_ms = until_ms
        for file in self._files.values():
            if not file.events or file.events[0].at_ms > earliest_ms:
                continue
            if allows_unsent or not self._is_unsent_arrival(file.events[0]):
                earliest_file = file
                earliest_ms = file.events[0].at_ms
        return earliest_file

    def _is_unsent_arrival(self, event: Event) -> bool:
        if not isinstance(event, MessageDelivered):
            return False
        return event.id > self._last_sent_id.get(event.source, 0)

    def _merged(self, event: Event) -> Iterator[Event]:
        """Yield the events of the merged trace that stand for this event of one process."""
        if isinstance(event, MessageSent):
            yield self._send(event)
        elif isinstance(event, MessageDelivered | MessageDropped):
            yield from self._end_flight(event)
        elif isinstance(event, Crashed | Halted):
            if event.server not in self._down_servers:
                yield from self._end_server(event)
        elif isinstance(event, Restarted):
            # If the server is not down, its process was killed and nobody recorded that.
            if event.server not in self._down_servers:
                yield from self._end_server(Crashed(event.at_ms, event.server, power_loss=False))
            self._down_servers.discard(event.server)
            yield event
        else:
            yield event

    def _end_server(self, event: Crashed | Halted) -> Iterator[Event]:
        """Yield a server's last event, and drop the messages that it has not received."""
        self._down_servers.add(event.server)
        yield event
        for (_, target), flights in self._in_flight.items():
            if target == event.server:
                for lost_flight in flights.values():
                    yield MessageDropped(
                        event.at_ms,
                        lost_flight.id,
                        lost_flight.source,
                        lost_flight.target,
                        lost_flight.message,
                        Reason.SERVER_DOWN,
                    )
                flights.clear()

    def _send(self, event: MessageSent) -> MessageSent:
        self._sent_count += 1
        self._last_sent_id[event.source] = event.id
        flight = replace(event, id=self._sent_count)
        self._in_flight.setdefault((event.source, event.target), {})[event.id] = flight
        return flight

    def _end_flight(self, event: MessageDelivered | MessageDropped) -> Iterator[Event]:
        """Yield a message's delivery or loss. A delivery drops earlier messages on its link."""
        flights = self._in_flight.get((event.source, event.target), {})
        flight = flights.pop(event.id, None)
        if flight is None:  # the message was already reported as lost
            return
        if isinstance(event, MessageDelivered):
            # A connection keeps the order, so the messages sent before this one can't arrive now.
            earlier_numbers = [number for number in flights if number < event.id]
            for number in earlier_numbers:
                lost_flight = flights.pop(number)
                yield MessageDropped(
                    event.at_ms,
                    lost_flight.id,
                    lost_flight.source,
                    lost_flight.target,
                    lost_flight.message,
                    Reason.LOST,
                )
        # Share the sender's objects instead of the decoded copies, to save memory.
        yield replace(
            event, id=flight.id, source=flight.source, target=flight.target, message=flight.message
        )

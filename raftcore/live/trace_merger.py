"""Merges the trace files of a live cluster into one trace in causal order."""

from collections import deque
from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from raftcore.live.flights import Flights
from raftcore.live.trace_writer import decode_events
from raftcore.vocabulary.basic_types import is_server_name
from raftcore.vocabulary.events import Event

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
        self._flights = Flights()

    def take(self, until_ms: float) -> Iterator[Event]:
        """Yield the next events, up to `until_ms`.

        That time must be in the past, so that the files have all the events before it.
        """
        for path in sorted(self._folder.glob("*.trace")):
            if path.stem == "clients" or is_server_name(path.stem):  # other programs trace too
                self._files.setdefault(path, _File(path)).read_more()
        while file := self._next_file(until_ms):
            event = file.events.popleft()
            yield from self._drop_overdue(event.at_ms)
            self._now_ms = max(self._now_ms, event.at_ms)
            if event.at_ms != self._now_ms:
                event = replace(event, at_ms=self._now_ms)
            yield from self._flights.follow(event)
        yield from self._drop_overdue(until_ms)

    def finish(self) -> Iterator[Event]:
        """Yield the last events of a run that has ended, after all others were taken."""
        return self._flights.drop_last(self._now_ms)

    def _drop_overdue(self, until_ms: float) -> Iterator[Event]:
        for drop in self._flights.drop_overdue(until_ms):
            self._now_ms = drop.at_ms
            yield drop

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
            if allows_unsent or not self._flights.is_unsent_arrival(file.events[0]):
                earliest_file = file
                earliest_ms = file.events[0].at_ms
        return earliest_file

"""The sources of recordings other than clusters: traces in memory, and files."""

from contextlib import AbstractContextManager
from functools import cached_property
from typing import Protocol

import pyarrow as pa

from raftcore.recording.event_columns import CHUNK_EVENTS
from raftcore.recording.event_rows import EventRows
from raftcore.recording.file_trace import FileTrace
from raftcore.recording.parquet_file import Header
from raftcore.recording.validation import damage_as_file_error
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.events import Completed, Created, Invoked
from raftcore.vocabulary.scenario import Scenario


class Source(Protocol):
    """A run that can be recorded."""

    @property
    def trace(self) -> Trace: ...
    @property
    def scenario(self) -> Scenario: ...
    @property
    def server_ids(self) -> tuple[ServerId, ...]: ...
    @property
    def now_ms(self) -> float: ...


class InMemorySource:
    """A trace with its scenario."""

    def __init__(self, trace: Trace, scenario: Scenario) -> None:
        self.trace = trace
        self.scenario = scenario

    @property
    def now_ms(self) -> float:
        """The time of the last event."""
        return self.trace.end_ms

    @property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The initial servers and those that were created later."""
        created = (event.server for event in self.trace if type(event) is Created)
        return tuple(dict.fromkeys((*self.trace.server_ids, *created)))


class FileSource:
    """The run in a file.

    Events are decoded only when needed, since most tables need none. Raises FileError if they are
    invalid.
    """

    def __init__(self, table: pa.Table, header: Header, name: str) -> None:
        self._table = table
        self._name = name
        self.scenario = header.scenario
        self.now_ms = header.now_ms
        self._initial_ids = tuple(f"S{number}" for number in range(1, header.scenario.size + 1))

    @cached_property
    def trace(self) -> Trace:
        """All events."""
        with self.reading():
            trace = FileTrace(self._initial_ids, self._table, self.scenario.config)
            if not self.scenario.live:  # a client whose disk is full may lose its events
                _check_answers(self._table)
        return trace

    @cached_property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The initial servers and those that were created later."""
        with self.reading():
            created = (event.server for _, event in EventRows(self._table).events(Created))
            return tuple(dict.fromkeys((*self._initial_ids, *created)))

    def reading(self) -> AbstractContextManager[None]:
        """Turn errors in the columns into a FileError with the file's name."""
        return damage_as_file_error(self._name)


def _check_answers(table: pa.Table) -> None:
    """Raise KeyError if an answer belongs to no command that waits for one."""
    waiting = set[tuple[ClientId, int]]()
    for start in range(0, len(table), CHUNK_EVENTS):
        for _, event in EventRows(table.slice(start, CHUNK_EVENTS)).events(Invoked, Completed):
            change = waiting.add if type(event) is Invoked else waiting.remove
            change((event.client, event.sequence_num))

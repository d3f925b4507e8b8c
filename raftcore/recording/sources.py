"""The interface through which a recording reads a run, and its implementation for a file."""

from functools import cached_property
from typing import Protocol

import pyarrow as pa

from raftcore.formats.scenario import Scenario
from raftcore.recording.event_rows import EventRows
from raftcore.recording.file_trace import FileTrace
from raftcore.recording.parquet_file import Header
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Created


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


class FileSource:
    """The run in a file.

    Events are decoded only when needed, since most tables need none.
    """

    def __init__(self, table: pa.Table, header: Header) -> None:
        self._table = table
        self.scenario = header.scenario
        self.now_ms = header.now_ms
        self._initial_ids = tuple(f"S{number}" for number in range(1, header.scenario.size + 1))

    @cached_property
    def trace(self) -> Trace:
        return FileTrace(
            self._initial_ids,
            self._table,
            self.scenario.config,
            # An entry's fate is whether it will survive. The lab can tell that only if the run
            # starts with Raft's own rules, and the trace has all its events.
            has_fates=self.scenario.has_fates,
            rules=self.scenario.rules,
        )

    @cached_property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The initial servers and those that were created later."""
        created = (event.server for _, event in EventRows(self._table).events(Created))
        return tuple(dict.fromkeys((*self._initial_ids, *created)))

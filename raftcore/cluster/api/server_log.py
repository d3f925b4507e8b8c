"""A server's log as users see it: indexed from 1, with entries like the rows of `run.log`."""

import operator
from collections.abc import Iterator
from dataclasses import astuple, dataclass, fields
from typing import TYPE_CHECKING, Any, Self, SupportsIndex, overload

from raftcore._support.reprs import MAX_REPR_LENGTH, short_repr, summary
from raftcore._support.small_tables import html_table, text_table
from raftcore.arguments.public import public_class
from raftcore.arguments.read_only import ReadOnly
from raftcore.errors import EntryNotFound, WrongTypeError
from raftcore.statemachine.display_text import whole_command_text
from raftcore.statemachine.entry_fields import entry_fields
from raftcore.statemachine.sentence_text import shorten
from raftcore.trace.log_view import LogView
from raftcore.vocabulary.basic_types import ClientId, Index, Term
from raftcore.vocabulary.commands import StoreCommand

if TYPE_CHECKING:
    import pandas as pd

SHOWN_AT_EACH_END = 5
"""A long log displays this many of its first entries, and of its last."""

_COLUMNS = ("index", "term", "entry", "client")


# This is a dataclass because pandas turns a dataclass into a table row, so pd.DataFrame(log) works.
@public_class
@dataclass(frozen=True)
class LogEntry:
    """An entry of a log. Attributes that don't apply to it are None.

    Attributes:
        index: Its position in the log, counted from 1.
        term: The term of the leader that created it.
        command: The command as you would type it, such as "SET x 1".
        operation: "set", "get", "delete", "append", "cas", "call" for a command of your own,
            "no-op", "open session" or "configuration".
        key: The key of the command.
        value: The value that the command sets or appends.
        function: The name of a command of your own.
        arguments: The values that it was called with.
        configuration: The new members, written as in `run.log`.
        client: The client that sent the command.
        sequence_num: The client's number for the command; negative if it opens a session.
    """

    # The slots are written out: with `dataclass(slots=True)`, assigning an unknown attribute would
    # raise an obscure TypeError.
    __slots__ = (
        "arguments",
        "client",
        "command",
        "configuration",
        "function",
        "index",
        "key",
        "operation",
        "sequence_num",
        "term",
        "value",
    )

    index: Index
    term: Term
    command: str | None
    operation: str
    key: str | None
    value: Any
    function: str | None
    arguments: list[Any] | None
    configuration: str | None
    client: ClientId | None
    sequence_num: int | None

    def __repr__(self) -> str:
        if self.command:
            return summary(self, "index", "term", "command", "client")
        content = "configuration" if self.configuration else "operation"
        return summary(self, "index", "term", content)

    def __hash__(self) -> int:
        return hash((self.index, self.term))

    def __reduce__(self) -> tuple[type[Self], tuple[Any, ...]]:
        return type(self), astuple(self)


# This is assigned here because a frozen dataclass can't define __setattr__ in its body.
LogEntry.__setattr__ = ReadOnly.__setattr__  # type: ignore[assignment,method-assign]


@public_class
class ServerLog(ReadOnly):
    """A server's log at one moment. As in the paper, `log[1]` is the first entry.

    `log[-1]` is the last entry, and `log[2:5]` is a list of the entries 2, 3 and 4. A slice
    leaves out its end, so the committed entries are `log[: commit_index + 1]`. A snapshot
    replaces the first entries (§7), and `len` and iteration cover only the remaining ones.

    Two logs are equal if they end with the same index and term, and agree on all entries that both
    still hold. So it does not matter when each server took its snapshot.
    """

    __slots__ = ("_indexes", "_log")

    _log: LogView
    _indexes: range

    def __init__(self, log: LogView) -> None:
        object.__setattr__(self, "_log", log)
        object.__setattr__(self, "_indexes", range(log.base_index + 1, log.last_index + 1))

    def __reduce__(self) -> tuple[type[Self], tuple[LogView]]:
        return type(self), (self._log,)

    def __len__(self) -> int:
        return len(self._indexes)

    def __iter__(self) -> Iterator[LogEntry]:
        return map(self._entry, self._indexes)

    def __reversed__(self) -> Iterator[LogEntry]:
        return map(self._entry, reversed(self._indexes))

    def __contains__(self, entry: object) -> bool:
        if not isinstance(entry, LogEntry):
            raise WrongTypeError(
                f"a log contains entries, not {short_repr(entry)}; to find a command, search "
                "[entry.command for entry in log]"
            )
        return entry.index in self._indexes and self._entry(entry.index) == entry

    def __eq__(self, other: object) -> bool:
        if isinstance(other, list):
            return list(self) == other
        if not isinstance(other, ServerLog):
            return NotImplemented
        if self._log.end != other._log.end:
            return False
        base = max(self._log.base_index, other._log.base_index)
        own_suffix = self._log.compact(base, self._log.term_at(base))
        other_suffix = other._log.compact(base, other._log.term_at(base))
        return own_suffix == other_suffix

    def __hash__(self) -> int:
        return hash(self._log.end)

    @overload
    def __getitem__(self, index: SupportsIndex) -> LogEntry: ...
    @overload
    def __getitem__(self, index: slice) -> list[LogEntry]: ...
    def __getitem__(self, index: SupportsIndex | slice) -> LogEntry | list[LogEntry]:
        if isinstance(index, slice):
            start = None if index.start is None else self._position(index.start)
            stop = None if index.stop is None else self._position(index.stop)
            return list(map(self._entry, self._indexes[start : stop : index.step]))
        position = self._position(index)
        if not -len(self) <= position < len(self):
            raise EntryNotFound(f"there is no entry {index}; this log has {self._extent()}")
        return self._entry(self._indexes[position])

    def to_pandas(self) -> "pd.DataFrame":
        """Return a table with a row for each entry, and a column for each of its attributes."""
        import pandas as pd  # noqa: PLC0415  it is slow to import

        from raftcore.recording.value_columns import value_column  # noqa: PLC0415

        names = [field.name for field in fields(LogEntry)]
        rows = map(operator.attrgetter(*names), self)
        # Start with objects, since pandas would turn 1 into 1.0 in a column with missing values.
        table = pd.DataFrame(rows, columns=names, index=self._indexes, dtype=object)
        table["value"] = value_column(table["value"].tolist()).set_axis(table.index)
        return table.astype(dict.fromkeys(("index", "term", "sequence_num"), "Int64"))

    def __repr__(self) -> str:
        title = f"A log with {self._extent()}"
        return f"{title}\n{text_table(_COLUMNS, self._rows())}" if self else title

    def _repr_html_(self) -> str:
        return f"<p>A log with {self._extent()}</p>{html_table(_COLUMNS, self._rows())}"

    def _position(self, index: SupportsIndex) -> int:
        """Convert a log index to a position in `_indexes`. Negative ones count from the end."""
        if not hasattr(index, "__index__"):
            raise WrongTypeError(
                f"a log index is an integer, such as 1 or -1, not {short_repr(index)}"
            )
        number = operator.index(index)
        if number < 0:
            return number
        if number == 0:
            raise EntryNotFound(
                f"a log is indexed from 1, as in the paper; this one has {self._extent()}"
            )
        if number < self._indexes.start:
            raise EntryNotFound(f"entry {number} was compacted; this log has {self._extent()}")
        return number - self._indexes.start

    def _entry(self, index: Index) -> LogEntry:
        row = entry_fields(self._log[index])
        return LogEntry(
            index=index,
            term=row.term,
            command=row.command,
            operation=row.operation,
            key=row.key,
            value=row.value,
            function=row.function,
            arguments=row.arguments,
            configuration=row.configuration,
            client=row.client,
            sequence_num=row.sequence_num,
        )

    def _extent(self) -> str:
        """Which entries the log has, such as "entries 4 to 9 after a snapshot up to index 3"."""
        if not self:
            entries_text = "no entries"
        elif len(self) == 1:
            entries_text = f"entry {self._indexes[0]}"
        else:
            entries_text = f"entries {self._indexes[0]} to {self._indexes[-1]}"
        base = self._log.base_index
        return f"{entries_text} after a snapshot up to index {base}" if base else entries_text

    def _rows(self) -> list[tuple[object, ...]]:
        if len(self) <= 2 * SHOWN_AT_EACH_END:
            return list(map(self._row, self._indexes))
        first_rows = map(self._row, self._indexes[:SHOWN_AT_EACH_END])
        last_rows = map(self._row, self._indexes[-SHOWN_AT_EACH_END:])
        return [*first_rows, ("...",) * len(_COLUMNS), *last_rows]

    def _row(self, index: Index) -> tuple[object, ...]:
        entry = self._entry(index)
        command = self._log[index].command
        content = entry.command or entry.operation
        if isinstance(command, StoreCommand):
            content = whole_command_text(command)
        if entry.configuration:
            content += f" {entry.configuration}"
        return index, entry.term, shorten(content, MAX_REPR_LENGTH), entry.client or ""

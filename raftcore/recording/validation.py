"""Validates the columns of a file: required values, names, ranges of numbers, and the order of
time.

The fields in `rest` are validated when they are decoded.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from types import NoneType
from typing import Any, get_args, get_type_hints

import msgspec
import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from msgspec.structs import replace

from raftcore.recording.event_columns import (
    EVENT_TYPES,
    NUMERIC_COLUMNS,
    column_layout,
    dictionary_codes,
    slots,
)
from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import EVENTS
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import is_client_name, is_server_name
from raftcore.vocabulary.config import MAX_COUNT
from raftcore.vocabulary.errors import CommandError, ConfigError, FileError, RaftLabError
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.keywords import short_repr, shortened
from raftcore.vocabulary.messages import Message
from raftcore.vocabulary.scenario import Scenario, check_scenario

_BATCH_EVENTS = 1 << 17
_MOST_CREATED = 100  # a live cluster may have more servers than a simulated one
_MAY_BE_NEGATIVE = {"sequence_num"}  # negative in requests for a session
_OF_LOGS = ("index", "entries")
_WITH_ANY_INDEX = (ev.MessageSent, ev.ProgressChanged, ev.Committed, ev.AppendRefused)
_MESSAGES = frozenset(kind.__name__ for kind in get_args(Message))


def _is_address(word: str) -> bool:
    return is_server_name(word) or is_client_name(word)


_IS_VALID: Mapping[str, Callable[[str], bool]] = {
    "kind": EVENT_TYPES.__contains__,
    "server": is_server_name,
    "peer": is_server_name,
    "source": _is_address,
    "target": _is_address,
    "client": is_client_name,
    # also where an event does not use it: a long word would be copied for each row
    "what": EVENTS["what"].categories.__contains__,
}


@contextmanager
def damage_as_file_error(name: str) -> Iterator[None]:
    """Turn any error caused by the contents of a file into a FileError with the file's name."""
    try:
        yield
    except (
        msgspec.MsgspecError,
        LookupError,
        ValueError,
        TypeError,
        AttributeError,
        ArithmeticError,
        MemoryError,
        RecursionError,
    ) as error:
        if isinstance(error, RaftLabError):
            raise
        raise FileError(
            f"{name} is damaged: its events are inconsistent ({shortened(repr(error))})"
        ) from None


def check_columns(table: pa.Table, now_ms: float, name: str) -> None:
    """Raise FileError if these columns are invalid.

    now_ms: the end of the run. name: of the file, for errors.
    """
    for problem in _problems(table, now_ms):
        raise FileError(f"{name} is damaged: {problem}")


def scenario_of_events(table: pa.Table, checked: Scenario, name: str) -> Scenario:
    """The header's scenario with the actions among the events.

    Raises FileError if one is impossible. name: of the file, for errors.
    """
    with damage_as_file_error(name):
        scenario = replace(
            checked,
            actions=tuple(action for part in _parts(table) for action in EventRows(part).actions()),
        )
    if scenario.actions != checked.actions:
        try:
            check_scenario(scenario)
        except (ConfigError, CommandError) as error:
            raise FileError(f"{name} is a damaged recording: {shortened(error)}") from None
    return scenario


def _parts(table: pa.Table) -> Iterator[pa.Table]:
    """The table in parts. Copies of whole columns would take as much memory as the table."""
    return (
        pa.Table.from_batches([batch]) for batch in table.to_batches(_BATCH_EVENTS) if len(batch)
    )


def _problems(table: pa.Table, now_ms: float) -> Iterator[str]:
    # not for each batch: all batches share one dictionary, which may be long
    yield from _names(table)
    # a leader appended each entry, which takes at least one byte of `rest`
    before_ms, most_entries = 0.0, table.column("rest").nbytes
    created: set[str] = set()
    for part in _parts(table):
        for field in table.schema:
            if not field.nullable and part.column(field.name).null_count:
                yield f"an event has no {field.name}"
        at_ms = part.column("at_ms").to_numpy()
        yield from _times(at_ms, before_ms, now_ms)
        before_ms = at_ms[-1]
        yield from _numbers(part, most_entries)
        yield from _missing_values(part)
        yield from _what(part)
        rows = EventRows(part)
        names = rows.words("server")
        created.update(names[code] for code in rows.codes("server")[rows.where(ev.Created)])
        if len(created) > _MOST_CREATED:
            yield f"its events create more than {_MOST_CREATED} servers"


def _times(at_ms: Any, before_ms: float, now_ms: float) -> Iterator[str]:
    if not np.isfinite(at_ms).all() or not 0 <= at_ms[0] <= at_ms[-1] <= now_ms:
        yield f"an event is not between 0 and {now_ms:g} ms, the end of the run"
    if at_ms[0] < before_ms or (np.diff(at_ms) < 0).any():
        yield "its events are not in order of time"


def _names(table: pa.Table) -> Iterator[str]:
    for name, can_be in _IS_VALID.items():
        for chunk in table.column(name).chunks:
            # only then it matters which words the rows use
            if not all(can_be(word.as_py()) for word in chunk.dictionary):
                words = chunk.unique().drop_null().to_pylist()
                yield from (
                    f"the column {name} has the invalid value {short_repr(word)}"
                    for word in words
                    if not can_be(word)
                )


def _has_log_index(kinds: pa.ChunkedArray) -> pa.Array:
    """Which events have an index that a log must reach.

    In the others a custom rule may put any index.
    """
    codes, names = dictionary_codes(kinds)
    return pa.array(
        np.isin(
            codes,
            [
                code
                for code, name in enumerate(names)
                if EVENT_TYPES.get(name) not in _WITH_ANY_INDEX
            ],
        )
    )


def _numbers(table: pa.Table, most_entries: int) -> Iterator[str]:
    for name, dtype in NUMERIC_COLUMNS.items():
        values = table.column(name)
        if dtype is np.float64:
            if pc.any(pc.is_nan(values)).as_py():
                yield f"the column {name} has a value that is not a number"
            continue
        # skipping the missing values takes six times as long, and matters only if a slot is out of
        # range
        in_memory = slots(values)
        if in_memory.min() >= 0 and in_memory.max() <= (
            min(most_entries, MAX_COUNT) if name in _OF_LOGS else MAX_COUNT
        ):
            continue
        # None if all are missing
        least, most = (number or 0 for number in pc.min_max(values).as_py().values())
        if most > MAX_COUNT or least < (-MAX_COUNT if name in _MAY_BE_NEGATIVE else 0):
            yield f"the column {name} has impossible numbers, from {least:,} to {most:,}"
        if name in _OF_LOGS and most > most_entries:
            most = pc.max(values.filter(_has_log_index(table.column("kind")))).as_py() or 0
            if most > most_entries:
                yield f"the column {name} has impossible numbers, up to {most:,}"


def _missing_values(table: pa.Table) -> Iterator[str]:
    """Check the required columns of each event type.

    The masks stay bitmaps, which is several times faster than with NumPy's.
    """
    kinds = table.column("kind").chunk(0)
    missing = {column: table.column(column).chunk(0).is_null() for column in table.schema.names}
    for code in kinds.indices.unique():
        name, rows = kinds.dictionary[code.as_py()].as_py(), pc.equal(kinds.indices, code)
        for column in sorted(_needs(EVENT_TYPES[name])):
            if pc.and_(rows, missing[column]).true_count:
                yield f"a {name} has no value in the column {column}"


def _what(table: pa.Table) -> Iterator[str]:
    """Check the values of each event type in the column `what`."""
    for name, what, source in _distinct(table.select(["kind", "what", "source"])):
        allowed = _allowed_in_what(EVENT_TYPES[name])
        if what is not None and allowed and what not in allowed:
            yield f"a {name} has {short_repr(what)} in the column what"
        if name == "MessageSent" and what != "ClientRequest" and is_client_name(source):
            yield f"a {what} comes from {source}, and clients send only a ClientRequest"


def _distinct(table: pa.Table) -> Iterator[tuple[Any, ...]]:
    """The rows of this table, each once."""
    columns = table.group_by(table.schema.names, use_threads=False).aggregate([]).columns
    return zip(*(column.to_pylist() for column in columns), strict=True)


@cache
def _needs(kind: type[Event]) -> frozenset[str]:
    """The required columns of this event type."""
    types, layout = get_type_hints(kind), column_layout(kind)
    of_fields = (
        column for field, column in layout.columns.items() if NoneType not in get_args(types[field])
    )
    others = ("rest", "what") if kind is ev.MessageSent else ("rest",) if layout.rest else ()
    return frozenset((*of_fields, *others))


def _allowed_in_what(kind: type[Event]) -> frozenset[str]:
    """The valid values in the column `what`: those of an Enum, or the types of messages.

    Empty if this event type does not use it.
    """
    enums = column_layout(kind).enums.values()
    return (
        _MESSAGES
        if kind is ev.MessageSent
        else frozenset(value.value for enum in enums for value in enum)
    )

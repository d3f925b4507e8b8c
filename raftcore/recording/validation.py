"""Validates the names and the actions in a file, since they become part of pages and of code.

The checksum detects damage. A file that was forged with a valid checksum may give wrong tables or
raise any error, but it can't run code.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

import msgspec
import pyarrow as pa
from msgspec.structs import replace

from raftcore.recording.event_columns import (
    EVENT_TYPES,
)
from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import EVENTS
from raftcore.vocabulary.basic_types import is_client_name, is_server_name
from raftcore.vocabulary.errors import CommandError, ConfigError, FileError, RaftLabError
from raftcore.vocabulary.keywords import short_repr, shortened
from raftcore.vocabulary.scenario import Scenario, check_scenario

_BATCH_EVENTS = 1 << 17


def _is_address(word: str) -> bool:
    return is_server_name(word) or is_client_name(word)


_IS_VALID: Mapping[str, Callable[[str], bool]] = {
    "kind": EVENT_TYPES.__contains__,
    "server": is_server_name,
    "peer": is_server_name,
    "source": _is_address,
    "target": _is_address,
    "client": is_client_name,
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


def check_names(table: pa.Table, name: str) -> None:
    """Raise FileError if a column has an invalid name. name: of the file, for errors."""
    for column, is_valid in _IS_VALID.items():
        for chunk in table.column(column).chunks:
            if all(is_valid(word.as_py()) for word in chunk.dictionary):
                continue  # much faster than finding the words that the rows use
            for word in chunk.unique().drop_null().to_pylist():
                if not is_valid(word):
                    raise FileError(
                        f"{name} is damaged: the column {column} has the invalid value "
                        f"{short_repr(word)}"
                    )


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

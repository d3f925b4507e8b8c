"""Validates the names and the actions in a file, since they become part of pages and of code.

The checksum detects damage. A file that was forged with a valid checksum may give wrong tables or
raise any error, but it can't run code.
"""

from collections.abc import Callable, Iterator, Mapping

import pyarrow as pa
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.errors import (
    UNREADABLE,
    CommandError,
    ConfigError,
    FileError,
    describe_damage,
)
from raftcore.formats.scenario import Scenario, check_scenario
from raftcore.recording.event_columns import (
    EVENT_TYPES,
)
from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import EVENTS
from raftcore.vocabulary.basic_types import is_client_name, is_server_name

_BATCH_EVENTS = 1 << 17


def _is_address(word: str) -> bool:
    return is_server_name(word) or is_client_name(word)


_VALIDATOR_OF_COLUMN: Mapping[str, Callable[[str], bool]] = {
    "kind": EVENT_TYPES.__contains__,
    "server": is_server_name,
    "peer": is_server_name,
    "source": _is_address,
    "target": _is_address,
    "client": is_client_name,
    "what": EVENTS["what"].categories.__contains__,
}


def check_names(table: pa.Table, name: str) -> None:
    """Raise FileError if a column contains an invalid name."""
    for column, is_valid in _VALIDATOR_OF_COLUMN.items():
        for chunk in table.column(column).chunks:
            if all(is_valid(word.as_py()) for word in chunk.dictionary):
                continue  # much faster than finding the words that the rows use
            for word in chunk.unique().drop_null().to_pylist():
                if not is_valid(word):
                    raise FileError(
                        f"{name} is damaged: the column {column} has the invalid value "
                        f"{short_repr(word)}"
                    )


def check_actions(table: pa.Table, header_scenario: Scenario, name: str) -> None:
    """Raise FileError if the events contain an invalid action."""
    try:
        actions = tuple(action for part in _parts(table) for action in EventRows(part).actions())
        if actions != header_scenario.actions:
            check_scenario(replace(header_scenario, actions=actions))
    except (*UNREADABLE, ConfigError, CommandError) as error:
        raise FileError(f"{name} is a damaged recording: {describe_damage(error)}") from None


def _parts(table: pa.Table) -> Iterator[pa.Table]:
    """The table in parts. Copies of whole columns would take as much memory as the table."""
    return (
        pa.Table.from_batches([batch]) for batch in table.to_batches(_BATCH_EVENTS) if len(batch)
    )

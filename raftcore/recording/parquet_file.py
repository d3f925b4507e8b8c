"""The file format of recordings: Parquet, with the scenario and the violations as metadata.

A checksum detects damage before the data is read. A file that was forged to exhaust memory may do
so. Only the encodings of Parquet 1 are used (plain, dictionary, run-length), since not every reader
supports later ones.
"""

import sys
from collections.abc import Callable, Iterable, Iterator
from io import SEEK_END, BytesIO
from pathlib import Path
from tempfile import SpooledTemporaryFile
from typing import IO
from zlib import crc32

import msgspec
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
from msgspec import UNSET, Struct, UnsetType

from raftcore._support.interrupts import Uninterrupted
from raftcore._support.reprs import short_repr, shortened
from raftcore._version import __version__
from raftcore.arguments.paths import PARQUET
from raftcore.checks.reference_kv import expected_effect
from raftcore.checks.violation import Violation
from raftcore.errors import UNREADABLE, CommandError, ConfigError, FileError, describe_damage
from raftcore.formats.migrations.recordings import (
    OLDEST_VERSION,
    UNTYPED_EVENTS,
    advice_for_unreadable,
    migrate_recorded_scenario,
    warn_of_untyped_commands,
    with_recorded_snapshots,
)
from raftcore.formats.scenario import Scenario, as_in_file, check_scenario, listed_settings
from raftcore.recording.event_columns import SCHEMA, STRING_COLUMNS
from raftcore.recording.event_rows import EventRows
from raftcore.recording.validation import check_actions, check_names
from raftcore.vocabulary.commands import Append, Cas

FORMAT = "raftlab recording"
VERSION = 13

_HEADER = b"raftlab"
_CHECKSUM = b"raftlab_checksum"
_BLANK_CHECKSUM = b"0" * 8
"""Stands in for the checksum, a hexadecimal CRC-32, while that is computed."""

ROW_GROUP_EVENTS = 1 << 16
"""How many events are in memory as columns at one time while a file is written."""

ROW_GROUP_BYTES = 1 << 24
"""With large values, a row group ends at this size instead."""

READ_AT_ONCE_EVENTS = 1_500_000
"""A file with more events is read one row group at a time, and uses the system's allocator.

That is slower, but Arrow's own allocator keeps 40 % more memory than it needs.
"""

SPOOLED_BYTES = 1 << 24
"""A file that is larger than this is written to a temporary file, and not to memory.

That leaves memory for Parquet's writer, which needs ten times the header's size when it closes.
"""

_ZSTD_LEVELS = dict.fromkeys(SCHEMA.names, 6) | {"at_ms": 2, "id": 2, "until_ms": 15}
"""The compression level of each column.

Ascending numbers (`at_ms` and `id`) gain nothing from a high level. Similar times in `until_ms`
share only three bytes, and only a high level finds such short matches.
"""

_PYARROW_ERRORS = (
    pa.ArrowException,
    OSError,
    ValueError,
    TypeError,
    MemoryError,
    OverflowError,
)


_DTYPES = {pa.int64(): "Int64", pa.float64(): "float64", pa.binary(): "object"}
_EMPTY_FRAME = pd.DataFrame(
    {field.name: pd.Series(dtype=_DTYPES.get(field.type, "category")) for field in SCHEMA}
)
_SCHEMA_FOR_PANDAS = SCHEMA.with_metadata(
    pa.Schema.from_pandas(_EMPTY_FRAME, preserve_index=False).metadata
)
"""SCHEMA, with metadata that makes pandas read integer columns with missing values as Int64."""


class Header(Struct, frozen=True, kw_only=True):
    """The metadata of a run, stored as JSON under "raftlab".

    Attributes:
        made_with: The versions of the software that wrote the file.
        events: The number of events.
        violations: The run's violations, or None if it was not checked.
        is_solution: True in the file that a homework challenge has saved for its solution.
    """

    format: str = FORMAT
    version: int = VERSION
    made_with: dict[str, str]
    scenario: Scenario
    now_ms: float
    events: int
    violations: tuple[Violation, ...] | None = None
    is_solution: bool | UnsetType = UNSET


class _FormatAndVersion(Struct):
    format: str
    version: int


def versions() -> dict[str, str]:
    return {"raft-lab": __version__, "python": sys.version.split()[0], "pyarrow": pa.__version__}


def to_parquet(parts: Iterable[pa.Table], make_header: Callable[[], Header]) -> bytes:
    """Encode a recording as Parquet. `make_header` is called after the last part is written."""
    with Uninterrupted():  # pyarrow's writer loses an interrupt, or turns it into a ValueError
        return _file_bytes(_row_groups(parts), lambda: msgspec.json.encode(make_header()))


def _row_groups(parts: Iterable[pa.Table]) -> Iterator[pa.Table]:
    """These tables, combined until they reach ROW_GROUP_EVENTS or ROW_GROUP_BYTES."""
    group = []
    rows = 0
    size_bytes = 0
    for part in parts:
        group.append(part)
        rows += len(part)
        size_bytes += part.nbytes
        if rows >= ROW_GROUP_EVENTS or size_bytes >= ROW_GROUP_BYTES:
            yield pa.concat_tables(group).unify_dictionaries()
            group = []
            rows = 0
            size_bytes = 0
    if group:
        yield pa.concat_tables(group).unify_dictionaries()


def _file_bytes(tables: Iterable[pa.Table], make_header: Callable[[], bytes]) -> bytes:
    with SpooledTemporaryFile(SPOOLED_BYTES) as file:
        _write(file, tables, make_header)
        file.seek(0)
        return sealed(BytesIO(file.read()))


def _write(file: IO[bytes], tables: Iterable[pa.Table], make_header: Callable[[], bytes]) -> None:
    with pq.ParquetWriter(
        file,
        _SCHEMA_FOR_PANDAS,
        compression="zstd",
        compression_level=_ZSTD_LEVELS,
        use_dictionary=list(STRING_COLUMNS),
        data_page_version="1.0",
        write_statistics=False,  # nothing filters these files
    ) as writer:
        for table in tables:
            writer.write_table(table.cast(_SCHEMA_FOR_PANDAS))
        # metadata of the schema would be written twice
        writer.add_key_value_metadata({_HEADER: make_header(), _CHECKSUM: _BLANK_CHECKSUM})


def sealed(file: BytesIO) -> bytes:
    """Fill in the file's checksum, without copying its contents."""
    offset = _checksum_offset(file.getvalue())
    checksum = _checksum(file.getvalue(), offset)
    file.seek(offset)
    file.write(checksum)
    return file.getvalue()


def _checksum_offset(data: bytes) -> int:
    """The offset of the checksum in the metadata, or -1 if there is none."""
    key_offset = data.rfind(_CHECKSUM)
    # Thrift puts two bytes between a key and its value: the field's header, and the length.
    return key_offset + len(_CHECKSUM) + 2 if key_offset >= 0 else -1


def _checksum(data: bytes, offset: int) -> bytes:
    """The checksum of the whole file with _BLANK_CHECKSUM in place of the checksum."""
    view = memoryview(data)
    checksum = crc32(view[:offset])
    checksum = crc32(_BLANK_CHECKSUM, checksum)
    checksum = crc32(view[offset + len(_BLANK_CHECKSUM) :], checksum)
    return b"%08x" % checksum


def from_parquet(data: bytes, name: str) -> tuple[pa.Table, Header]:
    """Read a file's columns and header. Raises FileError, which calls the file `name`."""
    table, header = _read(data, name)
    check_names(table, name)
    check_actions(table, header.scenario, name)
    if header.version == OLDEST_VERSION:
        events = (event for _, event in EventRows(table).events(*UNTYPED_EVENTS))
        warn_of_untyped_commands(events, name, _effect)
    # The column `what` has the kind of each message.
    words = {word for chunk in table.column("what").chunks for word in chunk.dictionary.to_pylist()}
    scenario = with_recorded_snapshots(header.scenario, header.version, words)
    scenario = msgspec.structs.replace(scenario, config=as_in_file(scenario.config))
    return table, msgspec.structs.replace(header, scenario=scenario)


def _effect(command: Append | Cas, old_value: str | None) -> tuple[bool, str | None]:
    effect = expected_effect(command, old_value)
    return effect.ok, effect.after


def read_file(path: Path) -> bytes:
    """The contents of a file, once its ends show that it is a recording. Raises FileError."""
    with path.open("rb") as file:
        _check_ends(file, str(path))
        _check_footer(file, str(path))
        file.seek(0)
        return file.read()


def is_recording(path: Path) -> bool:
    """Whether the ends of this file are those of a recording. Raises OSError."""
    try:
        with path.open("rb") as file:
            _check_ends(file, str(path))
            _check_footer(file, str(path))
    except FileError:
        return False
    return True


def is_solution(path: Path) -> bool:
    """Whether there is a recording whose header has `is_solution`."""
    if not path.is_file():  # reading a pipe would block
        return False
    try:
        with path.open("rb") as file:
            _check_ends(file, str(path))
            return b'"is_solution":true' in _check_footer(file, str(path))
    except FileError, OSError:
        return False


def _check_ends(file: IO[bytes], name: str) -> None:
    if file.read(len(PARQUET)) != PARQUET:
        raise FileError(
            f"{name} is not a recording from this lab; recordings are Parquet files. For a "
            "scenario file, use Scenario.load"
        )
    size = file.seek(0, SEEK_END)
    file.seek(-len(PARQUET), SEEK_END)
    shortest_file_bytes = 12  # PARQUET, the length of the footer, and PARQUET again
    if size < shortest_file_bytes or file.read() != PARQUET:
        raise FileError(
            f"{name} is truncated: it ends after {size:,} bytes without the "
            f"{PARQUET.decode()} at the end of a Parquet file"
        )


def _check_footer(file: IO[bytes], name: str) -> bytes:
    """Return the footer. Refuse another program's file, which never names our header's key."""
    size = file.seek(0, SEEK_END)
    footer_end = file.seek(size - 8)  # before the footer's length and PARQUET
    footer_bytes = int.from_bytes(file.read(4), "little")
    if footer_bytes > footer_end:
        raise FileError(f"{name} is damaged: its footer is longer than the file")
    file.seek(footer_end - footer_bytes)
    footer = file.read(footer_bytes)
    if _HEADER not in footer:
        raise _not_ours(name)
    return footer


def _not_ours(name: str) -> FileError:
    return FileError(
        f"{name} is a Parquet file, but not a recording from this lab: its metadata has no "
        f"{_HEADER.decode()!r}"
    )


def _read(data: bytes, name: str) -> tuple[pa.Table, Header]:
    _check_ends(BytesIO(data), name)
    offset = _checksum_offset(data)
    is_intact = offset >= 0 and data[offset : offset + len(_BLANK_CHECKSUM)] == _checksum(
        data, offset
    )
    try:
        file = pq.ParquetFile(pa.BufferReader(data), thrift_string_size_limit=len(data))
        header = _read_header(file.metadata.metadata or {}, name, is_intact)
        _check_schema(file.schema_arrow, name)
        # The last column is the largest, so reading it first lowers the peak of memory.
        columns = {column: _read_column(file, column) for column in reversed(SCHEMA.names)}
        return pa.table(columns, schema=SCHEMA), header
    except FileError:
        raise
    except _PYARROW_ERRORS as error:
        raise FileError(
            f"{name} is damaged: {shortened(error) if is_intact else _WRONG_CHECKSUM}"
        ) from None


def _read_column(file: pq.ParquetFile, name: str) -> pa.ChunkedArray:
    """A column in one piece."""
    if file.metadata.num_rows <= READ_AT_ONCE_EVENTS:
        table = file.read([name], use_threads=False)
        pool = pa.default_memory_pool()
    else:
        groups = [
            file.read_row_group(number, [name], use_threads=False)
            for number in range(file.num_row_groups)
        ]
        table = pa.concat_tables(groups)
        pool = pa.system_memory_pool()
    table.validate(full=True)  # the reader checks neither UTF-8 nor the indexes into dictionaries
    return table.combine_chunks(pool).column(0)


_WRONG_CHECKSUM = "its checksum is wrong"


def _check_schema(schema: pa.Schema, name: str) -> None:
    if schema.remove_metadata() != SCHEMA:
        raise FileError(f"{name} is damaged: it does not have the columns of a recording")


def _read_header(metadata: dict[bytes, bytes], name: str, is_intact: bool) -> Header:
    if _HEADER not in metadata:
        raise _not_ours(name)
    header_json = metadata[_HEADER]
    try:
        kind = msgspec.json.decode(header_json, type=_FormatAndVersion)
        if not is_intact:
            raise FileError(f"{name} is damaged: {_WRONG_CHECKSUM}")
        _check_kind(kind, name)
        header = msgspec.json.decode(header_json, type=Header)
        scenario = migrate_recorded_scenario(
            header.scenario, listed_settings(header_json), header_json, kind.version, name
        )
        check_scenario(scenario)
    except (*UNREADABLE, ConfigError, CommandError) as error:
        cause = describe_damage(error) if is_intact else _WRONG_CHECKSUM
        raise FileError(f"{name} is a damaged recording: {cause}") from None
    return msgspec.structs.replace(header, scenario=scenario)


def _check_kind(kind: _FormatAndVersion, name: str) -> None:
    if kind.format != FORMAT:
        raise FileError(
            f"{name} has the format {short_repr(kind.format)}; a recording has {FORMAT!r}"
        )
    if kind.version > VERSION:
        raise FileError(
            f"{name} is a recording of version {short_repr(kind.version)}, "
            f"but this lab reads version {VERSION}; load it with a newer lab"
        )
    if kind.version < OLDEST_VERSION:
        advice = advice_for_unreadable(kind.version)
        raise FileError(
            f"{name} is a recording of version {short_repr(kind.version)}, "
            f"but this lab reads version {VERSION}; {advice}"
        )

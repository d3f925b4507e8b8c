"""Computes the unpacked size of a Parquet file from the headers of its pages, without unpacking them.

The sizes in the file's index can't be trusted, since a reader does not use them. And pyarrow aborts the process when it is asked for the
index entry of a damaged column. Index and headers are structs in Thrift's compact protocol; parquet.thrift in
github.com/apache/parquet-format has their fields.
"""

from collections.abc import Iterator
from io import SEEK_CUR, BytesIO
from typing import Any, NamedTuple, TypeAlias

from raftcore.recording.event_columns import SCHEMA

_TRUE, _FALSE, _I16, _I32, _I64, _BINARY, _LIST, _STRUCT = 1, 2, 4, 5, 6, 8, 9, 12
_BITS = {_I16: 16, _I32: 32, _I64: 64}
_LONG_LIST = 15  # its length follows
_MAX_DEPTH = 10

_Struct: TypeAlias = dict[tuple[int, int], Any]
"""The fields of a struct, by number and type."""

_FILE_ROWS, _ROW_GROUPS = (3, _I64), (4, _LIST)
_COLUMNS, _GROUP_ROWS = (1, _LIST), (3, _I64)
_COLUMN_METADATA = (3, _STRUCT)
_COLUMN_VALUES, _COLUMN_BYTES, _DATA_OFFSET, _DICTIONARY_OFFSET = (5, _I64), (7, _I64), (9, _I64), (11, _I64)
_PAGE_TYPE, _UNPACKED_BYTES, _PACKED_BYTES, _DATA_HEADER = (1, _I32), (2, _I32), (3, _I32), (5, _STRUCT)
_PAGE_VALUES, _ENCODING = (1, _I32), (2, _I32)

_DATA_PAGE, _DICTIONARY_PAGE = 0, 2
_PLAIN, _WITH_DICTIONARY = 0, (2, 8)
_MALFORMED = "its index or the header of a page is invalid"


class _Page(NamedTuple):
    """values: the number of rows; 0 for a dictionary."""

    unpacked_bytes: int
    values: int
    encoding: int


def unpacked_bytes(data: bytes) -> int:
    """An upper bound on the size of the values of all columns of a recording. Raises ValueError if the pages do not match the index."""
    file = BytesIO(data)
    file.seek(len(data) - 8 - int.from_bytes(data[-8:-4], "little"))
    try:
        index = _struct(file)
        if sum(group[_GROUP_ROWS] for group in index[_ROW_GROUPS]) != index[_FILE_ROWS]:
            raise ValueError("its row groups do not have the rows that its index lists")
        file.seek(0)
        return sum(_size_of_group(file, group) for group in index[_ROW_GROUPS])
    except (KeyError, TypeError):  # a field is missing, or negative
        raise ValueError(_MALFORMED) from None


def _size_of_group(file: BytesIO, group: _Struct) -> int:
    """Encodings other than the plain one can repeat a long value in each row. Only texts stay in their dictionary when they are read."""
    total = 0
    for name, chunk in zip(SCHEMA.names, group[_COLUMNS], strict=True):
        column = chunk[_COLUMN_METADATA]
        pages = list(_pages(file, column)) if column[_COLUMN_VALUES] else []
        if not sum(page.values for page in pages) == column[_COLUMN_VALUES] == group[_GROUP_ROWS]:
            raise ValueError("its pages do not have the rows that its index lists")
        harmless = (_PLAIN,) if name == "rest" else (_PLAIN, *_WITH_DICTIONARY)
        longest = max((page.unpacked_bytes for page in pages), default=0)
        total += sum(page.unpacked_bytes + (0 if page.encoding in harmless else page.values * longest) for page in pages)
    return total


def _pages(file: BytesIO, column: _Struct) -> Iterator[_Page]:
    """The pages of a column, which must come after those that were read before."""
    begin = min(column.get(_DICTIONARY_OFFSET) or column[_DATA_OFFSET], column[_DATA_OFFSET])
    if begin < file.tell():
        raise ValueError("its columns overlap")
    file.seek(begin)
    while file.tell() < begin + column[_COLUMN_BYTES]:
        header = _struct(file)
        file.seek(header[_PACKED_BYTES], SEEK_CUR)
        size = max(header[_UNPACKED_BYTES], header[_PACKED_BYTES])
        if header[_PAGE_TYPE] == _DATA_PAGE:
            yield _Page(size, header[_DATA_HEADER][_PAGE_VALUES], header[_DATA_HEADER][_ENCODING])
        elif header[_PAGE_TYPE] == _DICTIONARY_PAGE:
            yield _Page(size, 0, _PLAIN)
        else:
            raise ValueError(_MALFORMED)


# ---- Thrift


def _struct(file: BytesIO, depth: int = 0) -> _Struct:
    """A struct, without its booleans, texts and negative numbers."""
    fields: _Struct = {}
    number = 0
    while head := _byte(file):
        step, kind = divmod(head, 16)
        if not step:
            raise ValueError(_MALFORMED)
        number += step
        if kind not in (_TRUE, _FALSE) and (value := _value(file, kind, depth + 1)) is not None:
            fields[number, kind] = value
    return fields


def _value(file: BytesIO, kind: int, depth: int) -> Any:
    if kind in _BITS:
        number, is_negative = divmod(_varint(file, _BITS[kind]), 2)
        return None if is_negative else number
    if kind == _BINARY:
        file.seek(_varint(file, 32), SEEK_CUR)
        return None
    if kind not in (_STRUCT, _LIST) or depth > _MAX_DEPTH:
        raise ValueError(_MALFORMED)
    if kind == _STRUCT:
        return _struct(file, depth)
    length, item_kind = divmod(_byte(file), 16)
    return [_value(file, item_kind, depth + 1) for _ in range(_varint(file, 32) if length == _LONG_LIST else length)]


def _varint(file: BytesIO, bits: int) -> int:
    value = _byte(file)
    if value < 128:  # as most numbers
        return value
    value -= 128
    for shift in range(7, bits, 7):
        more, digit = divmod(_byte(file), 128)
        value |= digit << shift
        if not more and value.bit_length() <= bits:
            return value
    raise ValueError(_MALFORMED)


def _byte(file: BytesIO) -> int:
    found = file.read(1)
    if not found:
        raise ValueError(_MALFORMED)
    return found[0]

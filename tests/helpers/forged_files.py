"""Recordings that were changed on purpose."""

import json
from collections.abc import Callable
from io import BytesIO

import msgspec
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from raftcore.errors import FileError
from raftcore.recording import Recording
from raftcore.recording.event_columns import STRING_COLUMNS
from raftcore.recording.parquet_file import from_parquet, sealed


def refused(path, data: bytes) -> str:
    path.write_bytes(data)
    with pytest.raises(FileError) as caught:
        Recording.load(path)
    assert str(caught.value).startswith(str(path))
    return str(caught.value)


def forged(
    data: bytes, change: Callable[[pa.Table], pa.Table] = lambda table: table, **changes
) -> bytes:
    """The same file with other columns and another header, sealed as if the lab had
    written it so.
    """
    table, header = from_parquet(data, "good")
    said = json.dumps(json.loads(msgspec.json.encode(header)) | changes).encode()
    file = BytesIO()
    with pq.ParquetWriter(
        file,
        table.schema,
        compression="zstd",
        use_dictionary=list(STRING_COLUMNS),
        write_statistics=False,
    ) as writer:
        writer.write_table(change(table))
        writer.add_key_value_metadata({b"raftlab": said, b"raftlab_checksum": b"0" * 8})
    return sealed(file)


def with_column(name: str, *values: object) -> Callable[[pa.Table], pa.Table]:
    """Another value in the first rows of a column."""

    def change(table: pa.Table) -> pa.Table:
        field = table.schema.field(name)
        column = pa.array(
            [*values, *table.column(name).to_pylist()[len(values) :]][: len(table)], field.type
        )
        return table.set_column(table.schema.get_field_index(name), field, column)

    return change

"""Reads, writes and combines the Parquet files of a campaign.

pyarrow never gets a path, since it would take one such as "runs-12:30" for a URL.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

from raftcore._support.atomic_files import save_atomically
from raftcore._support.interrupts import Uninterrupted
from raftcore._support.reprs import shortened
from raftcore.errors import FileError


def write_parquet(file: Path, rows: pa.Table) -> None:
    """Replace one file atomically. Raises OSError."""

    def write(path: Path) -> None:
        with path.open("wb") as stream:
            pq.write_table(rows, stream)

    with Uninterrupted():  # pyarrow's writer loses interrupts
        save_atomically(file, write)


def read_parquet(file: Path) -> pa.Table:
    """The rows of one file. Raises FileError if it is damaged, and OSError."""
    with _damage_reported(file):
        return pq.ParquetFile(pa.BufferReader(file.read_bytes())).read()


def read_schema(file: Path) -> pa.Schema:
    """The columns and metadata of one file, without its rows. Raises like `read_parquet`."""
    with _damage_reported(file), file.open("rb") as stream:
        return pq.read_schema(stream)


@contextmanager
def _damage_reported(file: Path) -> Iterator[None]:
    try:
        yield
    except (pa.ArrowException, ValueError) as error:
        raise FileError(
            f"{file} is not a Parquet file, or it is damaged: {shortened(error)}"
        ) from None


def concat_tables(parts: Sequence[pa.Table]) -> pa.Table:
    """Concatenate tables. A column of integers and floats becomes float, even if that rounds."""
    common_schema = pa.unify_schemas([part.schema for part in parts], promote_options="permissive")
    cast_parts = (
        part.cast(pa.schema(map(common_schema.field, part.column_names)), safe=False)
        for part in parts
    )
    table = pa.concat_tables(cast_parts, promote_options="default")
    return table.replace_schema_metadata(common_schema.metadata)

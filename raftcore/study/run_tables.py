"""The tables of a campaign's runs, such as their elections, as Parquet files beside the rows."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

from raftcore._support.atomic_files import save_atomically
from raftcore._support.interrupts import Uninterrupted
from raftcore.recording.table_schemas import TABLES, rows_to_frame
from raftcore.study.trial import SEED, Row
from raftcore.vocabulary.errors import ConfigError, FileError
from raftcore.vocabulary.keywords import short_repr, shortened
from raftcore.vocabulary.validation import check_path

_FILE = "(file)"


def tables_folder(folder: Path) -> Path:
    """Where a campaign with this folder has its tables: `runs-tables` for `runs`.

    It is not inside, since Dask, polars and DuckDB treat all files there as rows of the campaign.
    """
    absolute = folder.resolve()
    return absolute.parent / f"{absolute.name}-tables"


def save_tables(folder: Path, file: str, runs: pa.Table, rows: Sequence[Row]) -> None:
    """Write the tables of these rows, one file for each.

    runs: their seeds and parameters, which become the first columns.
    """
    for name in {name: None for row in rows for name in row.tables}:
        tables = [row.tables.get(name) for row in rows]  # none of a run that an exception ended
        run_of_row = pd.RangeIndex(len(rows)).repeat(
            [0 if table is None else len(table) for table in tables]
        )
        all_rows = pa.concat_tables(table for table in tables if table is not None)
        columns = {
            column: part[column]
            for part in (runs.take(pa.array(run_of_row)), all_rows)
            for column in part.column_names
        }
        with_dtypes = pa.table(columns).replace_schema_metadata(all_rows.schema.metadata)
        target = tables_folder(folder) / name
        target.mkdir(parents=True, exist_ok=True)
        write_parquet(target / file, with_dtypes)


def write_parquet(file: Path, rows: pa.Table) -> None:
    """Replace one file atomically. Raises OSError."""
    with Uninterrupted():  # pyarrow's writer loses interrupts
        save_atomically(file, partial(pq.write_table, rows))


def read_parquet(file: Path) -> pa.Table:
    """The rows of one file. Raises FileError if it is damaged, and OSError."""
    try:
        return pq.read_table(file, partitioning=None)
    except (pa.ArrowException, ValueError) as error:
        raise FileError(
            f"{file} is not a Parquet file, or it is damaged: {shortened(error)}"
        ) from None


def concatenated(parts: Sequence[pa.Table]) -> pa.Table:
    """The rows of all parts.

    Whole numbers beside fractions become fractions, even those that are too large to stay exact.
    """
    common = pa.unify_schemas([part.schema for part in parts], promote_options="permissive")
    typed = (
        part.cast(pa.schema(map(common.field, part.column_names)), safe=False) for part in parts
    )
    return pa.concat_tables(typed, promote_options="default").replace_schema_metadata(
        common.metadata
    )


def read_table(path: str | Path, name: str) -> pd.DataFrame:
    """One table of all runs that `campaign(…, tables=[name], path=path)` has written, such as
    "elections".

    It has the columns of that table of a Recording, after those of the seed and the parameters, by
    which it is ordered. Runs that an exception ended have no rows. Raises ConfigError, FileError if
    there is no such table, and OSError.
    """
    if name not in [*TABLES]:
        raise ConfigError(
            f"there is no table {short_repr(name)}; a recording has {', '.join(TABLES)}"
        )
    folder = check_path(path)
    files = [
        file
        for file in sorted((tables_folder(folder) / name).glob("*.parquet"))
        if (folder / file.name).exists()  # otherwise its runs were deleted, or never written
    ]
    if not files:
        raise FileError(
            f"{path} has no table {name}; campaign(…, tables=[{name!r}], path=…) writes it"
        )
    parts = [read_parquet(file) for file in files]
    parts = [
        part.append_column(_FILE, pa.repeat(number, len(part))) for number, part in enumerate(parts)
    ]
    rows: pd.DataFrame = concatenated(parts).to_pandas()
    if rows.empty:  # Parquet keeps no categories without rows
        rows = rows.astype(rows_to_frame(TABLES[name], []).dtypes.to_dict())
    keys = [
        column
        for column in rows.columns.astype(str)
        if column not in TABLES[name] and column != _FILE
    ]
    # two campaigns in one folder may have made the same run
    is_first = rows[_FILE] == rows.groupby(keys, dropna=False)[_FILE].transform("first")
    return rows[is_first].drop(columns=_FILE).sort_values([*keys[1:], SEED], ignore_index=True)

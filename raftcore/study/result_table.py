"""The rows of a campaign, as compact columns in memory.

If the campaign has a path, they are also written to Parquet files, from which it can resume.

A point is one combination of the campaign's parameters, and a job is a point with a seed. The rows
are kept in parts: each part is an Arrow table, and is written to a file of its own.
"""

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from math import ceil
from pathlib import Path
from secrets import token_hex
from typing import Any, Self

import msgspec
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from raftcore._support.interrupts import Uninterrupted
from raftcore._support.reprs import short_repr
from raftcore._support.stopwatch import Stopwatch
from raftcore._version import __version__
from raftcore.errors import ConfigError, FileError
from raftcore.study.parameters import Value
from raftcore.study.part_files import concat_tables, read_parquet, read_schema, write_parquet
from raftcore.study.source_hashes import changed_file, file_sources, first_change
from raftcore.study.trial import FAILURE, OWN_COLUMNS, SCENARIO, SEED, Job, Row, nan_as_none

ROWS_PER_PART = 65_536
PART_S = 5.0
"""Wall-clock time after which rows are written, so that a crash loses few."""

SOURCES = b"raftlab campaign"
"""The metadata key under which a file has the hashes of the campaign's functions."""

RELEASE = b"raftlab release"
"""The metadata key of the version that wrote a file. Files up to 0.5.0 don't have it."""

DIGESTS = b"raftlab digests"
"""The metadata key under which a file has the digest of its first run of each point."""

SPREAD_REPEATS = 16
"""How many stored runs a campaign repeats before it resumes, besides one or two of each point."""

_POINT = "(point)"
"""A column that is only in memory: the number of the row's point among the parameters."""

_OTHER_POINT = -1
"""The point number of a row in a file whose parameters are not among those of this campaign."""

_KINDS = {bool: "booleans", float: "numbers", str: "texts"}

DTYPES = {
    pa.int64(): pd.Int64Dtype(),
    pa.bool_(): pd.BooleanDtype(),
    pa.string(): pd.api.types.pandas_dtype("str"),
}


class ResultTable:
    """Collects the rows of a campaign.

    Args:
        labels: The table cells of each point's parameters.
        path: The folder for the Parquet files, or None to keep the rows only in memory.
        sources: The hashes from `hash_sources`.

    Raises:
        ConfigError: A parameter has values of several kinds.
        FileError: The folder holds something other than this campaign.
    """

    def __init__(
        self, labels: Sequence[Mapping[str, Value]], path: Path | None, sources: Mapping[str, str]
    ) -> None:
        self._labels = labels
        self._path = path
        self._sources = sources
        self._measures: list[str] | None = None
        """The names of the measures, or None until a run has been measured."""
        self._kinds: dict[str, type] = {}
        for cells in labels:
            self._check_kinds("parameter", cells)
        self._rows: list[Row] = []
        self._parts: list[pa.Table] = []
        self._watch = Stopwatch()
        self._earlier_files: list[Path] = []
        self._types_in_files: pa.Schema | None = None
        if path is not None:
            path.mkdir(parents=True, exist_ok=True)
            self._earlier_files = sorted(path.glob("*.parquet"))
            self._parts = [self._read(file) for file in self._earlier_files]
            if change := changed_file(_sources_in(part.schema) for part in self._parts):
                raise _change_error(path, change)

    def _read(self, file: Path) -> pa.Table:
        sources = _sources_in(read_schema(file))
        if not sources:
            raise FileError(f"{file} was not written by a campaign; give this one a new path")
        part = read_parquet(file)
        _check_release(file, part)
        if change := first_change(sources, self._sources):
            raise _change_error(file, change)
        other_columns = {*OWN_COLUMNS, *self._parameters}
        if self._measures is None:
            self._measures = [name for name in part.column_names if name not in other_columns]
        if missing_columns := {*other_columns, *self._measures} - {*part.column_names}:
            raise FileError(
                f"{file} is damaged: it has no column {min(missing_columns)}; delete it, and its "
                "runs will be repeated"
            )
        for name in self._measures:
            # All values of a column have one type, so it is enough to check the first.
            for value in part.column(name).drop_null()[:1].to_pylist():
                self._check_kinds("measure", {name: value})
        return part.append_column(_POINT, pa.array(self._points_of(part), pa.int64()))

    def _points_of(self, part: pa.Table) -> list[int]:
        """The number of each row's point, or _OTHER_POINT."""
        if not self._parameters:
            return [0] * len(part)
        point_of = {tuple(cells.values()): number for number, cells in enumerate(self._labels)}
        columns = [part.column(name).to_pylist() for name in self._parameters]
        return [point_of.get(cells, _OTHER_POINT) for cells in zip(*columns, strict=True)]

    def _check_kinds(self, column_role: str, cells: Mapping[str, Value]) -> None:
        """Raise ConfigError if a value's type does not fit the earlier values in its column."""
        for name, value in cells.items():
            if value is not None:
                kind = float if type(value) is int else type(value)
                earlier_kind = self._kinds.setdefault(name, kind)
                if kind is not earlier_kind:
                    kinds = " and ".join(
                        sorted(_KINDS[value_type] for value_type in (kind, earlier_kind))
                    )
                    raise ConfigError(
                        f"the {column_role} {name} must have the same type in each run, "
                        f"but it has {kinds}"
                    )

    @property
    def _parameters(self) -> list[str]:
        return list(self._labels[0])

    def point_to_repeat(self) -> dict[str, Value] | None:
        """The cells of a stored point, if the folder has none of this campaign's; or else None."""
        if not self._parts or self._samples():
            return None
        first_rows = self._parts[0].select(self._parameters).slice(0, 1).to_pylist()
        return first_rows[0] if first_rows else None

    def require_same_rows(self, repeat: Callable[[Iterable[Job]], Iterable[Row]]) -> None:
        """Repeat a few stored runs. Raises FileError if one of them now goes differently."""
        samples = self._samples()
        for row in repeat(samples):
            cells, digest = samples[row.job]
            difference = _difference(cells, row, self._measures or ())
            if digest and digest != row.digest:
                difference = difference or "its settings, actions or messages differ"
            if difference:
                raise FileError(
                    f"{self._path} contains runs of another program. The run with "
                    f"{self._key(row.job)} was repeated, and {difference}. Undo the change, as of "
                    "a file or a library that the runs use, or give this campaign a new path. Runs "
                    "that depend on more than their seed, such as the clock, can't be resumed"
                )

    def _samples(self) -> dict[Job, tuple[dict[str, Value], str]]:
        """The stored cells and the digest, or "", of each run to repeat."""
        places: dict[Job, tuple[pa.Table, int]] = {}
        first_jobs: dict[tuple[int, bool], Job] = {}
        for part in self._parts:
            outcomes = zip(
                _jobs_of(part), pc.is_valid(part[FAILURE]).to_pylist(), _lost(part), strict=True
            )
            for position, (job, has_failed, was_lost) in enumerate(outcomes):
                if job.point != _OTHER_POINT and not was_lost:
                    places[job] = part, position
                    first_jobs.setdefault((job.point, has_failed), job)
        spread_jobs = list(places)[:: -max(ceil(len(places) / SPREAD_REPEATS), 1)]
        samples = {}
        for job in [*first_jobs.values(), *spread_jobs]:
            part, position = places[job]
            digests = json.loads(part.schema.metadata.get(DIGESTS, b"{}"))
            samples[job] = part.slice(position, 1).to_pylist()[0], digests.get(self._key(job), "")
        return samples

    def _key(self, job: Job) -> str:
        """Names a job in every campaign that has it."""
        settings = (f"{name}={value!r}" for name, value in sorted(self._labels[job.point].items()))
        return ", ".join([f"seed {job.seed}", *settings])

    def missing_jobs(self, seeds: Collection[int]) -> tuple[Iterator[Job], int]:
        """The jobs that are not in the table yet, and their number.

        All points of a seed come before the next seed. Runs lost with their worker are repeated.
        """
        self._remove_lost(seeds)
        finished_jobs = {job for part in self._parts for job in _jobs_of(part)}
        points = range(len(self._labels))
        finished_count = sum(
            job.point != _OTHER_POINT and job.seed in seeds for job in finished_jobs
        )
        all_jobs = (Job(point, seed) for seed in seeds for point in points)
        missing_jobs = (job for job in all_jobs if job not in finished_jobs)
        return missing_jobs, len(points) * len(seeds) - finished_count

    def _remove_lost(self, seeds: Collection[int]) -> None:
        """Remove the rows of runs that were lost with their worker, and will be tried again.

        Otherwise the files would have two rows for such a run.
        """
        for number, file in enumerate(self._earlier_files):
            part = self._parts[number]
            is_kept = [
                not (was_lost and job.point != _OTHER_POINT and job.seed in seeds)
                for was_lost, job in zip(_lost(part), _jobs_of(part), strict=True)
            ]
            if not all(is_kept):
                self._parts[number] = part.filter(is_kept)
                write_parquet(file, self._parts[number].drop_columns(_POINT))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        """Write the latest rows, and give all files the same column types.

        That includes the files of an earlier campaign that was killed.
        """
        with Uninterrupted():
            self.flush()  # even after an interrupt
            self._unify_files()

    def _unify_files(self) -> None:
        if self._path is not None:
            self._types_in_files = _unify_types(self._path)

    def add(self, row: Row) -> None:
        """Add a row.

        Raises ConfigError if it has different measures from the earlier rows, or different kinds of
        values.
        """
        if row.measures is not None:
            if self._measures is None:
                self._measures = list(row.measures)
            if row.measures.keys() != set(self._measures):
                new_names = ", ".join(row.measures) or "none"
                earlier_names = ", ".join(self._measures) or "none"
                raise ConfigError(
                    f"measure must return the same names for each run; seed {row.job.seed} has "
                    f"{new_names}, but other seeds have {earlier_names}"
                )
            self._check_kinds("measure", row.measures)
        self._rows.append(row)
        is_full = len(self._rows) >= ROWS_PER_PART
        is_time_to_save = self._path is not None and self._watch.seconds >= PART_S
        if (is_full or is_time_to_save) and self._measures is not None:
            self.flush()

    def flush(self) -> None:
        """Turn the latest rows into columns, and write them to a file.

        Nothing is written while no run has been measured, so a later campaign tries those runs
        again.
        """
        if not self._rows:
            return
        with Uninterrupted():  # otherwise rows that are already in a file would be written again
            part = self._to_columns(self._rows)
            if self._path is not None and self._measures is not None:
                # The name has a random part, since another campaign may write to this folder too.
                file = self._path / f"part-{len(self._parts):06}-{token_hex(4)}.parquet"
                write_parquet(file, part.drop_columns(_POINT))
            self._parts.append(part)
            self._rows = []
            self._watch = Stopwatch()
            # Other programs may read the folder before the campaign ends, so keep its types equal.
            if part.drop_columns(_POINT).schema != self._types_in_files:
                self._unify_files()

    def _to_columns(self, rows: Sequence[Row]) -> pa.Table:
        columns = {SEED: pa.array([row.job.seed for row in rows], pa.int64())}
        for name in self._parameters:
            columns[name] = _column(self._labels[row.job.point][name] for row in rows)
        for name in self._measures or ():
            columns[name] = _column(row.measures[name] if row.measures else None for row in rows)
        columns[FAILURE] = pa.array([row.failure for row in rows], pa.string())
        columns[SCENARIO] = pa.array([row.scenario for row in rows], pa.string())
        columns[_POINT] = pa.array([row.job.point for row in rows], pa.int64())
        first_rows = {row.job.point: row for row in reversed(rows) if row.failure is None}
        digests = {self._key(row.job): row.digest for row in first_rows.values()}
        files = file_sources(row.file_hashes for row in rows)
        metadata = {
            SOURCES: json.dumps({**self._sources, **files}),
            RELEASE: __version__,
            DIGESTS: json.dumps(digests),
        }
        return pa.table(columns).replace_schema_metadata(metadata)

    def frame(self, seeds: Collection[int]) -> pd.DataFrame:
        """The rows of these seeds, ordered by parameters, then by seed."""
        self.flush()
        table = concat_tables(self._parts).replace_schema_metadata()
        rows: pd.DataFrame = table.to_pandas(types_mapper=DTYPES.get)
        if self._earlier_files:
            is_requested = rows[SEED].isin(seeds) & (rows[_POINT] != _OTHER_POINT)
            rows = rows[is_requested].drop_duplicates([_POINT, SEED], keep="last")
        return rows.sort_values([_POINT, SEED], ignore_index=True).drop(columns=_POINT)


def _change_error(path: Path, change: str) -> FileError:
    return FileError(
        f"{path} contains runs with different functions or parameters, from before a change in "
        f"{change}; undo that change, or give this campaign a new path. pandas.read_parquet reads "
        "the old rows"
    )


def _sources_in(schema: pa.Schema) -> dict[str, str]:
    """The source hashes in a file's metadata; empty if it has none."""
    try:
        return msgspec.json.decode((schema.metadata or {}).get(SOURCES, b"{}"), type=dict[str, str])
    except ValueError:
        return {}


def _check_release(file: Path, part: pa.Table) -> None:
    """Raise FileError if another release wrote the file."""
    version = part.schema.metadata.get(RELEASE, b"").decode(errors="replace")
    if version != __version__:
        release = f"release {version}" if version else "an earlier release"
        raise FileError(
            f"{file} was written by {release} of the lab, whose runs and measures may differ; "
            "give this campaign a new path, or read the old rows with pandas.read_parquet"
        )


def _unify_types(folder: Path) -> pa.Schema:
    """Give all files the same column types, so that other tools can read them as one dataset.

    Returns these types. They differ if a measure has only integers, or no values, in some files.
    """
    files = sorted(folder.glob("*.parquet"))
    schemas = [read_schema(file) for file in files]
    common_schema = (
        pa.unify_schemas(schemas, promote_options="permissive") if schemas else pa.schema([])
    )
    for file, schema in zip(files, schemas, strict=True):
        if schema != common_schema:
            rows = read_parquet(file).select(common_schema.names).cast(common_schema, safe=False)
            write_parquet(file, rows.replace_schema_metadata(schema.metadata))
    return common_schema


def _jobs_of(part: pa.Table) -> Iterator[Job]:
    return map(Job, part[_POINT].to_pylist(), part[SEED].to_pylist(), strict=True)


def _lost(part: pa.Table) -> list[bool]:
    """Whether each run was lost with its worker: it failed, and no scenario reproduces that."""
    is_lost: list[bool] = pc.and_(
        pc.is_valid(part[FAILURE]), pc.is_null(part[SCENARIO])
    ).to_pylist()
    return is_lost


def _difference(cells: Mapping[str, Value], row: Row, measures: Iterable[str]) -> str:
    """How a repeated run differs from its stored cells, or ""."""
    # The text of a failure names files and cells, which may have moved.
    if (cells[FAILURE] is None) != (row.failure is None):
        return f"it now fails ({row.failure})" if row.failure else "it no longer fails"
    for name in measures:
        stored_value = nan_as_none(cells.get(name))
        value = nan_as_none((row.measures or {}).get(name))
        if type(stored_value) is float and type(value) is int:
            value = float(value)  # as in a column that has both
        if value != stored_value:
            return f"its {name} is now {short_repr(value)} instead of {short_repr(stored_value)}"
    return ""


def _column(values: Iterable[Value]) -> pa.Array:
    """The values as one column. Integers mixed with floats become floats."""
    cells: list[Any] = list(values)
    if float in map(type, cells):
        cells = [cell if cell is None else float(cell) for cell in cells]
    return pa.array(cells)

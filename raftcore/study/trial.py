"""One run of a campaign, in a worker process.

A run that fails becomes a row with the scenario that reproduces it.
"""

import warnings
from collections.abc import Callable, Collection, Mapping
from functools import partial
from hashlib import sha256
from math import isnan
from traceback import walk_tb
from typing import TypeAlias

from msgspec import Struct, msgpack
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import is_user_code, line_of, user_frame
from raftcore._support.stopwatch import Stopwatch
from raftcore.cluster.api.cluster import Cluster
from raftcore.errors import ConfigError, ControlError, RaftLabError, RuleError
from raftcore.study.parameters import Point, Value, arguments, check_value
from raftcore.study.read_files import noting_read_files
from raftcore.user_code.common.timeout import limited
from raftcore.workers import unpack

Run: TypeAlias = Callable[..., Cluster]
Measure: TypeAlias = Callable[[Cluster], Mapping[str, Value]]
RunWarning: TypeAlias = tuple[str, type[Warning]]

SEED = "seed"
FAILURE = "failure"
SCENARIO = "scenario"
OWN_COLUMNS = SEED, FAILURE, SCENARIO

MAX_FAILURE_LENGTH = 1_000
"""How many characters of an exception's message a row keeps."""


class Job(Struct, frozen=True):
    """One run: its seed, and the position of its point (its parameter values) in `Trial.points`."""

    point: int
    seed: int


class Row(Struct, frozen=True):
    """The result of a job.

    Attributes:
        measures: What the measures returned, or None after an exception.
        failure: The text of the exception or of the first violation, if there was one.
        scenario: The JSON of a scenario that reproduces the failure.
        warnings: The run's warnings, if it ran in a worker process.
        digest: A hash of the run's scenario, length and totals, which the measures may not show.
        file_hashes: A hash of each data file that the run has read, by the path that it used.
    """

    job: Job
    measures: dict[str, Value] | None = None
    failure: str | None = None
    scenario: str | None = None
    warnings: tuple[RunWarning, ...] = ()
    digest: str = ""
    file_hashes: dict[str, str] = {}


class Trial(Struct, frozen=True):
    """The work that a campaign does for each job. A run fails after `limit_s` of processor time."""

    run: Run
    measures: tuple[Measure, ...]
    points: tuple[Point, ...]
    limit_s: float

    def __call__(self, job: Job) -> Row:
        """Run a cluster, measure it, and close it.

        Raises ConfigError if `run` or `measure` returns the wrong kind of value.
        """
        with noting_read_files() as file_hashes:
            row = self._row(job)
        return replace(row, file_hashes=file_hashes)

    def _row(self, job: Job) -> Row:
        point = arguments(self.points[job.point])
        cluster: Cluster | None = None
        results: list[object] = []
        violation = None
        try:
            cluster = limited(partial(self.run, **point), self.limit_s, "the run")(job.seed)
            if isinstance(cluster, Cluster):  # otherwise, ConfigError is raised below
                results = [
                    limited(measure, self.limit_s, "the measure")(cluster)
                    for measure in self.measures
                ]
                violation = _first_violation(cluster)
        except Exception as error:  # noqa: BLE001  it becomes a row
            cluster = cluster or _cluster_in(error)  # if `run` raised, it returned no cluster
            return Row(job, failure=_describe(error), scenario=_scenario(cluster))
        finally:
            if isinstance(cluster, Cluster):
                cluster.close()
        if not isinstance(cluster, Cluster):
            raise ConfigError(
                f"run({job.seed}) must return the cluster it ran, but it returned "
                f"{short_repr(cluster)}"
            )
        return Row(
            job,
            _merged_cells(results, (*OWN_COLUMNS, *point)),
            violation,
            _scenario(cluster) if violation else None,
            digest=_digest(cluster),
        )


def _digest(cluster: Cluster) -> str:
    return sha256(msgpack.encode([cluster.scenario, cluster.now_ms, cluster.totals])).hexdigest()


def _merged_cells(results: list[object], other_columns: Collection[str]) -> dict[str, Value]:
    """The cells of all measures, which may share a name such as `new_terms`. Raises ConfigError."""
    cells: dict[str, Value] = {}
    for result in results:
        for name, value in _check_measures(result, other_columns).items():
            if name in cells and nan_as_none(cells[name]) != nan_as_none(value):
                raise ConfigError(
                    f"two measures return different values for {name}, {short_repr(cells[name])} "
                    f"and {short_repr(value)}; give one of these columns another name"
                )
            cells[name] = value
    return cells


def nan_as_none(value: Value) -> Value:
    """Both mean a missing value, but NaN does not even equal itself."""
    return None if isinstance(value, float) and isnan(value) else value


def _check_measures(measures: object, other_columns: Collection[str]) -> dict[str, Value]:
    """Convert the measures to table cells. Raises ConfigError if a name or a value is invalid."""
    if not isinstance(measures, Mapping) or not all(
        isinstance(name, str) and name not in other_columns for name in measures
    ):
        names = ", ".join(other_columns)
        expected_form = (
            f'a dictionary such as {{"downtime_ms": 170.5}}, with names other than {names}'
        )
        raise ConfigError(
            f"measure must return {expected_form}, but it returned {short_repr(measures)}"
        )
    return {
        name: check_value(f"the measure {name}", value, "return several columns instead")
        for name, value in measures.items()
    }


def _first_violation(cluster: Cluster) -> str | None:
    try:
        return next(map(str, cluster.violations), None)
    except ControlError:  # this cluster runs without checks
        return None
    except RuleError as error:  # an invariant was never checked
        return str(error)


def _describe(error: Exception) -> str:
    """The exception, and the line of the user's code that it came from, if there is one."""
    if isinstance(error, RuleError):
        return str(error)
    text = short_repr(error, MAX_FAILURE_LENGTH, str)
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    file = frame.tb_frame.f_code.co_filename
    place = f" ({line_of(file, frame.tb_lineno)})" if is_user_code(file) else ""
    message = f": {text}" if text else ""
    return f"{type(error).__name__}{message}{place}"


def _cluster_in(error: Exception) -> Cluster | None:
    """The cluster that a run was using when it failed: the innermost one in a variable."""
    values = (
        value for frame, _ in walk_tb(error.__traceback__) for value in frame.f_locals.values()
    )
    # A cluster whose constructor raised an error has no `now_ms`, and is of no use.
    clusters = [
        value for value in values if isinstance(value, Cluster) and hasattr(value, "now_ms")
    ]
    return clusters[-1] if clusters else None


def _scenario(cluster: Cluster | None) -> str | None:
    if cluster is None:
        return None
    try:
        return cluster.scenario.to_json()
    except RaftLabError:  # one of the cluster's actions is invalid
        return None


class BatchResult(Struct, frozen=True):
    """The rows of a batch, and the wall-clock time that it took."""

    rows: list[Row]
    seconds: float


def run_batch(packed_trial: bytes, jobs: tuple[Job, ...], _nonce: str) -> BatchResult:
    """Run these jobs with a packed Trial.

    `_nonce` must differ in each call. Dask answers a call that equals an earlier one with the
    earlier result, even if that was lost or cancelled.
    """
    trial = unpack(packed_trial)
    watch = Stopwatch()
    return BatchResult([trial(job) for job in jobs], watch.seconds)


def run_batch_in_worker(packed_trial: bytes, jobs: tuple[Job, ...], _nonce: str) -> BatchResult:
    """Like `run_batch`, but each row has its warnings, which aren't printed. Not thread-safe."""
    trial = unpack(packed_trial)
    watch = Stopwatch()
    return BatchResult([_row_with_warnings(trial, job) for job in jobs], watch.seconds)


def _row_with_warnings(trial: Trial, job: Job) -> Row:
    with warnings.catch_warnings(record=True) as caught:
        row = trial(job)
    run_warnings = [(str(warning.message), _built_in_base(warning.category)) for warning in caught]
    return replace(row, warnings=tuple(run_warnings))


def _built_in_base(category: type[Warning]) -> type[Warning]:
    """The nearest of Python's own categories, since a notebook's class can't be sent back."""
    bases = [base for base in category.__mro__ if issubclass(base, Warning)]
    return next(base for base in bases if base.__module__ == "builtins")

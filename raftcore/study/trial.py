"""One run of a campaign, in a worker process.

A run that fails becomes a row with the scenario that reproduces it.
"""

from collections.abc import Callable, Collection, Mapping
from functools import partial
from traceback import walk_tb
from typing import TypeAlias

from msgspec import Struct

from raftcore._support.reprs import short_repr, shortened
from raftcore._support.source_lines import is_user_code, line_of, user_frame
from raftcore._support.stopwatch import Stopwatch
from raftcore.cluster.cluster import Cluster
from raftcore.study.parameters import Point, Value, arguments, check_value
from raftcore.user_code.timeout import limited
from raftcore.vocabulary.errors import ConfigError, ControlError, RaftLabError, RuleError
from raftcore.workers import unpack

Run: TypeAlias = Callable[..., Cluster]
Measure: TypeAlias = Callable[[Cluster], Mapping[str, Value]]

SEED = "seed"
FAILURE = "failure"
SCENARIO = "scenario"
OWN_COLUMNS = SEED, FAILURE, SCENARIO


class Job(Struct, frozen=True):
    """One run: the number of its point among the parameters, and its seed."""

    point: int
    seed: int


class Row(Struct, frozen=True):
    """The result of a job.

    measures: None if an exception left none. failure: an exception or a violation.
    """

    job: Job
    measures: dict[str, Value] | None = None
    failure: str | None = None
    scenario: str | None = None


class Trial(Struct, frozen=True):
    """What a campaign does for each job.

    limit_s: processor time after which a run fails.
    """

    run: Run
    measure: Measure
    points: tuple[Point, ...]
    limit_s: float

    def __call__(self, job: Job) -> Row:
        """Run a cluster, measure it, and close it.

        Raises ConfigError if `run` or `measure` returns the wrong kind of value.
        """
        point = arguments(self.points[job.point])
        cluster: Cluster | None = None
        try:
            cluster = limited(partial(self.run, **point), self.limit_s, "the run")(job.seed)
            measured = (
                limited(self.measure, self.limit_s, "the measure")(cluster)
                if isinstance(cluster, Cluster)
                else {}
            )
            violation = _first_violation(cluster) if isinstance(cluster, Cluster) else None
        except Exception as error:  # noqa: BLE001  it becomes a row
            cluster = cluster or _cluster_in(error)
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
            _check_measures(measured, (*OWN_COLUMNS, *point)),
            violation,
            _scenario(cluster) if violation else None,
        )


def _check_measures(measured: object, others: Collection[str]) -> dict[str, Value]:
    """The measures as cells. others: the names of all other columns. Raises ConfigError."""
    if not isinstance(measured, Mapping) or not all(
        isinstance(name, str) and name not in others for name in measured
    ):
        names = ", ".join(others)
        right = f'a dictionary such as {{"downtime_ms": 170.5}}, with names other than {names}'
        raise ConfigError(f"measure must return {right}, but it returned {short_repr(measured)}")
    return {
        name: check_value(f"the measure {name}", value, "return several columns instead")
        for name, value in measured.items()
    }


def _first_violation(cluster: Cluster) -> str | None:
    try:
        return next(map(str, cluster.violations), None)
    except ControlError:  # nothing is checked
        return None


def _describe(error: Exception) -> str:
    """The exception, and the line of the user's code that it came from, if there is one."""
    if isinstance(error, RuleError):
        return str(error)
    text = shortened(error)
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    file = frame.tb_frame.f_code.co_filename
    place = f" ({line_of(file, frame.tb_lineno)})" if is_user_code(file) else ""
    return f"{type(error).__name__}{f': {text}' if text else ''}{place}"


def _cluster_in(error: Exception) -> Cluster | None:
    """The cluster that a run was using when it failed: the innermost one in a variable."""
    values = (
        value for frame, _ in walk_tb(error.__traceback__) for value in frame.f_locals.values()
    )
    # none that its arguments prevented
    found = [value for value in values if isinstance(value, Cluster) and hasattr(value, "now_ms")]
    return found[-1] if found else None


def _scenario(cluster: Cluster | None) -> str | None:
    if cluster is None:
        return None
    try:
        return cluster.scenario.to_json()
    except RaftLabError:  # an action that was given to it is invalid
        return None


class BatchResult(Struct, frozen=True):
    """The rows of a batch, and the wall-clock time that it took."""

    rows: list[Row]
    seconds: float


def run_batch(packed: bytes, jobs: tuple[Job, ...], _unique: str) -> BatchResult:
    """Run these jobs with a packed Trial.

    _unique: differs in each call. Dask answers a call that equals an earlier one with that one's
    result, even if it was lost or cancelled.
    """
    trial = unpack(packed)
    watch = Stopwatch()
    return BatchResult([trial(job) for job in jobs], watch.seconds)

"""Runs and checks whole clusters in which every server uses the solution, with faults.

The solution is a student's function for one rule of Raft. A situation is something that a run
should exercise, such as a split vote.
"""

from contextlib import suppress

from msgspec import Struct

from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.invariants.indexes import MonotonicCommit, MonotonicMatch
from raftcore.cluster.api.cluster import Cluster
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.grading_run import GradingRun
from raftcore.course.grading.solution import Solution
from raftcore.course.grading.suitable_rules import SUITABLE
from raftcore.errors import ConditionNotReached, RuleError
from raftcore.fuzz import Counterexample
from raftcore.fuzz.failure import Failure, violation_of_exception
from raftcore.fuzz.runner import LINEARIZABILITY, run_seed
from raftcore.vocabulary.extension_messages import InstallSnapshot

SAFETY_PROPERTIES = frozenset({LINEARIZABILITY, *(invariant.name for invariant in INVARIANTS)})

INDEX_PROPERTIES = frozenset({MonotonicCommit.name, MonotonicMatch.name})

FIRST_SEED = 1_000
"""The seed of the first run. It is above the seeds that recorded_calls.py uses."""

RANDOM_RUNS = (12, 100)
"""The minimum and maximum number of clusters to run. The minimum is exceeded only while an expected
situation has not been reached.
"""

EXPECTED_SITUATIONS: tuple[str, ...] = (
    "vote granted",
    "contested election",
    "split vote",
    "leader elected",
    "leader elected after a commit",
    "two leaders at once",
    "entry committed",
    "entry of an earlier term committed",
    "truncation",
)
"""Situations that the runs always reach with Raft's own rules."""


class ClusterRuns(Struct, frozen=True):
    """The result of all runs.

    Attributes:
        failed: The seed and the failure of the first run that failed.
        mistake: What went wrong, in a sentence; "" if nothing did.
        not_reached: The expected situations that no run reached.
        count: The number of runs, if none failed.
    """

    failed: tuple[int, Failure] | None = None
    mistake: str = ""
    not_reached: tuple[str, ...] = ()
    count: int = 0

    @property
    def is_unsafe(self) -> bool:
        """Whether a run broke a safety property, and did not just stall or end with an error."""
        if self.failed is None:
            return False
        violation = self.failed[1].violation
        if violation.property in INDEX_PROPERTIES:
            # Lowering an index only repeats work. Deleting or misapplying entries is unsafe.
            return bool(violation.entries)
        return violation.property in SAFETY_PROPERTIES


def run_clusters(exercise: Exercise, solution: Solution) -> ClusterRuns:
    """Run clusters with fixed seeds, up to the first failure."""
    min_runs, max_runs = RANDOM_RUNS
    count = 0
    missing_situations = EXPECTED_SITUATIONS
    if exercise.config.pre_vote:  # it makes split votes rare
        missing_situations = tuple(name for name in missing_situations if name != "split vote")
    while count < (max_runs if missing_situations else min_runs):
        seed = FIRST_SEED + count
        try:
            run_result = run_seed(
                seed,
                solution.rules,
                exercise.faults,
                config=exercise.config,
                checks=True,
                run_type=GradingRun,
                ignored=SUITABLE[exercise.rule].ignored_properties,
            )
        except RuleError as error:
            # Drop the prefix that names the run, such as "seed 1000: ".
            _, _, mistake = solution.own_words(error).partition(": ")
            return ClusterRuns(mistake=mistake)
        if run_result.failure:
            return ClusterRuns(
                (seed, run_result.failure), solution.own_words(run_result.failure.violation)
            )
        missing_situations = tuple(
            name for name in missing_situations if name not in run_result.situations
        )
        count += 1
    return ClusterRuns(not_reached=missing_situations, count=count)


def fails_plain_run(exercise: Exercise, solution: Solution) -> bool:
    """Whether a run with an election, a few writes and a read raises, or ends without a leader.

    A run without a leader counts as failed, since it can't reach an error that would come later.
    If the exercise has snapshots, one follower misses the writes, so that it needs a snapshot.
    """
    cluster = Cluster(3, 0, exercise.config, solution.rules, checks=False)
    try:
        cluster.run_for(1_000)
        leader, follower = _leader_and_follower(cluster)
        if exercise.config.snapshot_every:
            cluster.crash(follower)
        _write_and_read(cluster, leader)
        if exercise.config.snapshot_every:
            cluster.restart(follower)
        cluster.run_for(500)
    except RuleError:
        return True
    return cluster.leader is None


def run_that_stops(exercise: Exercise, solution: Solution) -> Counterexample | None:
    """A run that ends at the function's first error, or None if the run has no error.

    An error is a call that does not return, raises an exception, or returns the wrong type. One
    follower is cut off long enough to need a snapshot, if the exercise has snapshots. Then that
    happens again, and a restart makes it lose all chunks before the last.
    """
    cluster = Cluster(3, 0, exercise.config, solution.rules, checks=False)
    try:
        cluster.run_for(1_000)
        leader, follower = _leader_and_follower(cluster)
        cluster.isolate(follower)
        _write_and_read(cluster, leader)
        cluster.heal()
        cluster.run_for(2_000)
        if exercise.config.snapshot_every:
            _restart_before_last_chunk(cluster)
    except RuleError as error:
        actions = len(cluster.scenario.actions)
        return Counterexample(
            0, cluster.scenario, violation_of_exception(cluster, error), actions, solution.rules
        )
    return None


def _restart_before_last_chunk(cluster: Cluster) -> None:
    def is_last_chunk_sent() -> bool:
        messages = (flight.message for flight in cluster.view.messages.values())
        return any(type(chunk) is InstallSnapshot and chunk.done for chunk in messages)

    leader, follower = _leader_and_follower(cluster)
    cluster.crash(follower)
    _write_and_read(cluster, leader)
    cluster.restart(follower)
    with suppress(ConditionNotReached):  # the function may never ask for the last chunk
        cluster.run_until(is_last_chunk_sent, 2_000)
        cluster.crash(follower)
        cluster.restart(follower)
        cluster.run_for(1_000)


def _leader_and_follower(cluster: Cluster) -> tuple[str, str]:
    leader = cluster.leader or "S1"  # the function may prevent elections
    return leader, next(name for name in cluster.server_ids if name != leader)


def _write_and_read(cluster: Cluster, leader: str) -> None:
    for number in range(6):
        cluster.submit(f"SET x {number}", through=leader)
        cluster.run_for(100)
    cluster.submit("GET x", through=leader)

"""Properties whose premise never occurred are reported as not exercised."""

import pytest
from helpers.trace_builder import TraceBuilder

from raftcore import Cluster, Rules
from raftcore.checks.coverage import SITUATIONS
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.checks.vacuity import exercised
from raftcore.errors import ControlError, RuleError
from raftcore.fuzz import FaultMix, hunt
from raftcore.fuzz.runner import run_seed


def test_the_premise_of_each_property_is_a_situation() -> None:
    assert {invariant.premise for invariant in (*INVARIANTS, *STATE_INVARIANTS)} <= set(SITUATIONS)


def test_a_property_is_exercised_once_its_premise_has_occurred() -> None:
    trace = TraceBuilder()
    assert names(trace) == set()
    trace.elect("S1", 1, by="S2")
    # the trace has no VoteGranted
    assert {"Election Safety", "Vote Once"} & names(trace) == {"Election Safety"}
    trace = TraceBuilder()
    trace.lead()
    assert "Committed Is Durable" in names(trace)
    assert "Leader Completeness" not in names(trace)
    trace.elect("S2", 2, by="S3")
    assert "Leader Completeness" in names(trace)
    assert "Joint Quorum" not in names(trace)


def names(trace: TraceBuilder) -> set[str]:
    return set(exercised(INVARIANTS, trace.monitor.coverage.first_seen))


def test_a_single_server_exercises_few_properties() -> None:
    cluster = Cluster(1)
    cluster.run_for(2_000)
    cluster.client("C1").set("x", 1)
    properties = set(exercised(INVARIANTS, cluster.situations))
    assert {"Election Safety", "Client Integrity", "Terms Ordered"} <= properties
    assert (
        not {
            "Log Matching",
            "Vote Once",
            "Monotonic Match",
            "State Machine Safety",
            "Leader Completeness",
        }
        & properties
    )


def test_a_cluster_without_checks_has_no_situations() -> None:
    with pytest.raises(ControlError, match="this cluster has no checks"):
        _ = Cluster(3, checks=False).situations
    assert Cluster(3).situations.keys() == {"timer set"}


# ---- random runs and hunts


def test_liveness_is_checked_only_where_raft_guarantees_it() -> None:
    results = [
        run_seed(seed, faults=FaultMix.only(["bit_flips", "crashes"]), size=3) for seed in range(8)
    ]
    checked = ["Convergence" in result.properties for result in results]
    assert {True, False} == set(checked)  # where bits rotted in too many logs, nothing is promised
    assert all(
        "Answered" not in result.properties
        for result, was in zip(results, checked, strict=True)
        if not was
    )


def never(*_: object) -> None:
    raise ZeroDivisionError


def test_a_run_that_fails_early_exercises_no_liveness() -> None:
    result = run_seed(0, rules=Rules(start_leading=never))
    assert result.failure
    assert not {"Convergence", "Answered", "Linearizability"} & set(result.properties)
    assert "election started" in result.situations
    assert "leader elected" not in result.situations


def words_of(**given: object) -> list[str]:
    words: list[str] = []
    assert hunt(on_progress=words.append, cores=1, **given) is None  # type: ignore[arg-type]
    return words


def test_hunt_reports_the_properties_that_no_run_has_exercised() -> None:
    words = words_of(seeds=4, size=1, faults="commands")
    assert words[:-1] == [f"seed {seed}: no violation" for seed in range(4)]
    said, _, idle, _ = words[-1].splitlines()
    assert said == "4 runs: no violation"
    idle = idle.removeprefix("not exercised: ")
    assert {"Log Matching", "Joint Quorum", "Lease Excludes Election"} <= set(idle.split(", "))


def test_hunt_for_one_property_reports_how_many_runs_have_exercised_it() -> None:
    words: list[str] = []
    with pytest.raises(RuleError, match="no run exercised Joint Quorum"):
        hunt(
            seeds=3,
            size=3,
            faults="commands",
            wanted="Joint Quorum",
            cores=1,
            on_progress=words.append,
        )
    assert words[:-1] == [f"seed {seed}: Joint Quorum was not exercised" for seed in range(3)]
    assert words[-1] == "3 runs: no violation of Joint Quorum; exercised in 0"
    assert words_of(seeds=[7], size=3, wanted="Election Safety") == [
        "seed 7: no violation",
        "1 run: no violation of Election Safety; exercised in 1",
    ]

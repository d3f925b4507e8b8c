"""Long random runs of correct Raft, and hunts that keep going after a failure."""

from itertools import pairwise
from typing import Any

import pytest
from helpers.random_runs import random_runs
from helpers.seeds import seeds

from raftcore import Config
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.liveness.convergence import why_not_converged
from raftcore.errors import ConfigError
from raftcore.fuzz import FaultMix, hunt, runner
from raftcore.fuzz.liveness import liveness_after_heal
from raftcore.fuzz.liveness.liveness_after_heal import why_not_live_after_heal
from raftcore.fuzz.reports.run_statistics import RunStatistics
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.vocabulary.events import MessageDropped
from raftcore.vocabulary.reasons import Reason


@pytest.mark.slow
def test_raft_holds_in_random_runs_in_which_everything_happens() -> None:
    """Runs in which nothing happens would find nothing."""
    result = random_runs(seeds(150, weekly=300))
    assert not [f"seed {seed}: {failure.violation}" for seed, failure in result.failed]
    assert not result.undecided
    rare = {"Figure 8, overwritten", "disk full"}  # test_situations.py triggers them
    assert {name for name, runs in result.situations.items() if runs < 10} <= rare
    assert not [name for name, runs in result.properties.items() if runs < 10]


@pytest.mark.slow
def test_run_is_deterministic_and_converges_after_a_heal() -> None:
    one, other = RandomRun(5), RandomRun(5)
    for run in (one, other):
        run.run_faults()
        assert why_not_live_after_heal(run.cluster) is None
    assert one.cluster.trace.to_bytes() == other.cluster.trace.to_bytes()
    one.cluster.run_for(500)  # followers learn that the last probe is committed
    assert why_not_converged(one.cluster.view) == ""
    assert all(earlier.at_ms <= later.at_ms for earlier, later in pairwise(one.cluster.trace))
    assert all(
        isinstance(event.reason, Reason)
        for event in one.cluster.trace
        if isinstance(event, MessageDropped)
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 6, 8])
def test_disruption_by_removed_servers_is_no_violation_without_leader_guard(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Thesis 4.2.3."""
    unguarded = Config()
    assert run_seed(seed, config=unguarded).verdict == "no violation"
    monkeypatch.setattr(liveness_after_heal, "has_disruptive_server", lambda *_: False)
    assert run_seed(seed, config=unguarded).verdict != "no violation", (
        "this run has no disruptive server"
    )


def test_fault_mix_limits_the_actions() -> None:
    run = RandomRun(1, faults=FaultMix.only(["crashes"]))
    run.run_faults()
    kinds = {type(action).__name__ for action in run.cluster.scenario.actions}
    assert kinds == {"Submit", "Crash", "Restart"}


def test_a_hunt_that_keeps_going_counts_all_failures() -> None:
    messages: list[str] = []
    rules = PLANTED_BUGS["2"].rules
    failing = [seed for seed in range(12) if run_seed(seed, rules, run_type=GuidedRun).failure]
    assert len(failing) > 1
    found = hunt(rules, seeds=12, cores=1, on_progress=messages.append, keep_going=True)
    assert found
    assert found.seed in failing
    assert messages[-1].startswith(f"12 runs: {len(failing)} failed")
    assert f"seed {failing[0]}\n" in messages[-1]


def test_undecided_runs_are_counted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runner, "MAX_CHECK_STEPS", 1)
    counts = RunStatistics()
    for seed in (8, 11):
        counts.add(seed, run_seed(seed))
    assert (counts.undecided, counts.failed) == (2, [])
    assert "2 undecided" in counts.summary(None)


@pytest.mark.parametrize("seeds", [0, "12", ["x"]])
def test_invalid_seeds_are_refused(seeds: Any) -> None:
    with pytest.raises(ConfigError, match="must be a number of seeds"):
        hunt(seeds=seeds)


def test_a_leadership_that_a_sole_voter_lost_before_its_sync_does_not_count() -> None:
    """S1 leads term 30 in memory only, restarts in term 13, and commits in term 14."""
    assert run_seed(496_296).failure is None

"""Hunts restart servers at once, so that what a server has forgotten still matters."""

from random import Random

import pytest
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, PRODUCTION, Cluster, Rules
from raftcore.consensus.extensions import stickiness
from raftcore.fuzz import FaultMix, hunt
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.guided_run import RestartingRun, run_type_of
from raftcore.fuzz.runs.quick_restarts import QuickRestarts
from raftcore.user_code.rulebook import Rulebook


def forget_leader_in_restart(me, request):
    """The mistake of tikv#15035: a server votes right after a restart."""
    has_heard_nobody = me.first_round == 0 and not me.leader_state
    return False if has_heard_nobody else stickiness.hears_leader(me, request)


FORGETS_LEADER = Rules(hears_leader=forget_leader_in_restart)


class ForgetsVote(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.voted_for = None


def violated_by_restarts(rules, config, size: int) -> set[str]:
    """The properties that quick restarts violate in 12 clusters without other faults."""
    violated = set()
    for seed in range(12):
        cluster = Cluster(size, seed, config, rules, checks="full")
        cluster.run_until_elected()
        cluster.run_for(200)
        QuickRestarts(cluster, Random(seed)).apply(FaultMix())
        violated.update(violation.property for violation in cluster.violations)
    return violated


@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize(
    "wrong, right, config, expected",
    [
        (FORGETS_LEADER, None, PRODUCTION, "Lease Excludes Election"),
        (Rulebook(node=ForgetsVote), Rulebook(node=PlainRaft), FIGURE_2, "Election Safety"),
    ],
    ids=["leader", "vote"],
)
def test_a_rival_wins_by_what_a_restart_forgets(wrong, right, config, expected: str, size: int):
    assert expected in violated_by_restarts(wrong, config, size)
    assert not violated_by_restarts(right, config, size)


@pytest.mark.parametrize("first_seed", [0, 1_000_000, 2_000_000, 3_000_000])
def test_a_few_runs_find_a_vote_right_after_a_restart(first_seed: int):
    seeds = range(first_seed, first_seed + 30)
    results = (run_seed(seed, FORGETS_LEADER, run_type=run_type_of(seed)) for seed in seeds)
    assert any(result.verdict == "Lease Excludes Election" for result in results)


@pytest.mark.slow
def test_a_default_hunt_shrinks_a_vote_right_after_a_restart():
    found = hunt(FORGETS_LEADER, seeds=30, cores=1)
    assert found
    assert found.violation.property == "Lease Excludes Election"
    assert "Restart" in {type(action).__name__ for action in found.scenario.actions}


@pytest.mark.parametrize(
    "kinds, expected",
    [(["crashes"], False), (["partitions"], False), (["crashes", "partitions"], True)],
)
def test_quick_restarts_need_both_kinds_of_faults(kinds: list[str], expected: bool):
    assert RestartingRun(0, faults=FaultMix.only(kinds), size=3).has_quick_restarts is expected

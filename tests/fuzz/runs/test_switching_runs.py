"""Hunts switch Raft's extensions, unless the user has chosen the settings."""

import pytest
from helpers.samples import sample

from raftcore import PRODUCTION, Cluster
from raftcore.actions import SetConfig
from raftcore.fuzz import FaultMix, why_not_live
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.vocabulary.actions import SWITCHES, given_fields

WITH_SWITCHES = FaultMix(switches=6, bit_flips=0)


def switched_names(run):
    run.run_faults()
    changes = (action for action in run.cluster.scenario.actions if type(action) is SetConfig)
    return {name for change in changes for name in given_fields(change, SWITCHES)}


def test_drawn_runs_switch_every_extension():
    runs = (RandomRun(seed, checks=False) for seed in range(80))
    switching_runs = [run for run in runs if run._mix.switches]
    assert 4 <= len(switching_runs) <= 20
    assert set().union(*map(switched_names, switching_runs)) == set(SWITCHES)


def test_a_given_config_is_switched_only_on_request():
    assert not any(RandomRun(seed, config=PRODUCTION)._mix.switches for seed in range(80))
    assert switched_names(RandomRun(1, config=PRODUCTION, faults=FaultMix.only(["switches"])))


@pytest.mark.parametrize("seed", sample(range(200), every=20))
def test_raft_stays_safe_and_live(seed):
    assert run_seed(seed, faults=WITH_SWITCHES).failure is None


def test_a_check_of_liveness_keeps_the_extensions_in_force():
    cluster = Cluster(size=3)
    cluster.set_config(pre_vote=True, loss=0.5)
    assert why_not_live(cluster) is None
    assert (cluster.config.pre_vote, cluster.config.loss) == (True, 0)

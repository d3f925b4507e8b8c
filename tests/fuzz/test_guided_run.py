"""The runs of a hunt follow the replaced rules, and keep to what the user has chosen."""

from collections import Counter
from random import Random

import pytest
from helpers.plain_raft import PlainRaft

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.checks.liveness.eligible_leaders import guarantees_leader, has_reliable_network
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz import FaultMix
from raftcore.fuzz.abstract_states import abstract_states
from raftcore.fuzz.focus import ENDINGS, FOCUSES, draw_focused
from raftcore.fuzz.guided_run import GuidedRun
from raftcore.fuzz.runner import run_seed
from raftcore.vocabulary.custom_rule import SERVER_CLASS


def test_each_rule_belongs_to_a_focus_and_a_focus_names_only_what_exists():
    rules = {rule for focus in FOCUSES.values() for rule in focus.rules}
    assert rules == {*Rules.__struct_fields__, SERVER_CLASS}
    kinds = {kind for focus in FOCUSES.values() for kind in (*focus.faults, *focus.endings)}
    assert set(ENDINGS) <= kinds - {""} <= set(FaultMix.__struct_fields__)


def test_runs_prefer_the_faults_that_reach_a_replaced_rule():
    def with_transfers(custom: list[str]) -> int:
        return sum(draw_focused(Random(seed), custom, ())[2].transfers > 0 for seed in range(200))

    assert with_transfers(["answer_timeout_now"]) > 170
    assert 10 < with_transfers(["answer_install_snapshot"]) < 70


def test_raft_promises_a_leader_with_each_configuration_that_is_drawn():
    for seed in range(500):
        _, config, mix = draw_focused(Random(seed), (), ())
        assert has_reliable_network(config)
        assert guarantees_leader(config) or not (mix.partial_partitions or mix.promotions)


def actions_of(seeds: int, **chosen: object) -> Counter[str]:
    kinds: Counter[str] = Counter()
    for seed in range(seeds):
        run = GuidedRun(seed, checks=False, **chosen)  # type: ignore[arg-type]
        run.run()
        kinds.update(type(action).__name__ for action in run.cluster.scenario.actions)
    return kinds


def test_a_run_has_only_the_kinds_of_faults_that_were_chosen():
    assert set(actions_of(8, faults=FaultMix.only(["crashes"]))) == {"Submit", "Crash", "Restart"}


@pytest.mark.slow
@pytest.mark.parametrize("chosen", [{"config": FIGURE_2}, {"rules": Rulebook(node=PlainRaft)}])
def test_no_run_asks_for_an_extension_that_the_cluster_lacks(chosen: dict[str, object]):
    assert not actions_of(25, **chosen).keys() & {"ChangeMembership", "TransferLeadership"}


@pytest.mark.slow
@pytest.mark.parametrize("rules", [None, Rulebook(node=PlainRaft)])
def test_correct_raft_raises_no_alarm(rules: Rulebook | None):
    for seed in range(40):
        assert run_seed(seed, rules, run_type=GuidedRun).failure is None


def test_abstract_states_tell_relations_apart_and_neither_names_nor_lengths():
    def states(**logs: str) -> set[object]:
        return set(abstract_states(Cluster(2, logs=logs, term=3).view))

    assert states(S1="1 1", S2="1") == states(S1="1 2", S2="1 2 3 3")
    assert states(S1="1 1", S2="1") != states(S1="1 1", S2="2") != states(S1="1", S2="1")

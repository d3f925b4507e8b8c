"""The runs of a hunt follow the replaced rules, and keep to what the user has chosen."""

from collections import Counter
from random import Random

import pytest
from helpers.samples import sample
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, Rules
from raftcore.explain.eligible_leaders import guarantees_leader, has_reliable_network
from raftcore.fuzz import FaultMix, hunt
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.focus import ENDINGS, FOCUSES, LEADER_PROTECTIONS, draw_focused
from raftcore.fuzz.runs.guided_run import GuidedRun, run_type_of
from raftcore.user_code.rulebook import Rulebook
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


@pytest.mark.parametrize("rule", ["start_pre_vote", "answer_timeout_now", "take_snapshot"])
def test_no_focus_starves_a_combination_of_switches_or_a_size(rule: str):
    rules = Rulebook.of(Rules(**{rule: lambda *_: None}))
    drawn = [run_type_of(seed)._draw(seed, Random(seed), rules, ()) for seed in range(1_000)]
    switches = Counter(
        tuple(getattr(config, name) for name in LEADER_PROTECTIONS) for _, config, _ in drawn
    )
    sizes = Counter(size for size, _, _ in drawn)
    assert (len(switches), set(sizes)) == (8, {1, 2, 3, 4, 5, 7})
    assert min(*switches.values(), *sizes.values()) >= 15


def test_a_hunt_finds_a_mistake_that_needs_a_configuration_outside_the_focus():
    def start_pre_vote(me):
        assert me.config.check_quorum or me.config.leader_guard
        Rules().start_pre_vote(me)

    def has_pre_vote_alone(seed: int) -> bool:
        config = run_type_of(seed)(seed, rules, checks=False).cluster.config
        return config.pre_vote and not (config.check_quorum or config.leader_guard)

    rules = Rules(start_pre_vote=start_pre_vote)
    found = hunt(rules, seeds=filter(has_pre_vote_alone, range(100)), cores=1)
    assert found
    assert "AssertionError" in found.violation.sentence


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
    for seed in sample(range(40), every=5):
        assert run_seed(seed, rules, run_type=run_type_of(seed)).failure is None

"""Custom rules that leave the election timer expired."""

import pytest

from raftcore import FIGURE_2, Cluster, Config, Rules
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.fuzz.runner import run_seed
from raftcore.modelcheck import Bounds, explore

SENTENCE = r".*timer expired.*me.reset_election_timer\(\) .*line \d+ of .*test_timer_check.py\)$"


def forgetful(name: str) -> Rules:
    def mine(me: NodeState) -> None:
        deadline_ms = me.deadline_ms
        getattr(Rules(), name)(me)
        me.deadline_ms = deadline_ms

    return Rules(**{name: mine})


def start_and_expire(me: NodeState) -> None:
    election.start_election(me)
    me.deadline_ms = me.now_ms


@pytest.mark.parametrize("name, pre_vote", [("start_election", False), ("start_pre_vote", True)])
def test_a_forgotten_timer_is_reported_at_the_first_timeout(name: str, pre_vote: bool) -> None:
    cluster = Cluster(
        3,
        config=Config(pre_vote=pre_vote, check_quorum=True, leader_guard=True),
        rules=forgetful(name),
    )
    with pytest.raises(RuleError, match=rf"^the rule {name} \(mine\) {SENTENCE}"):
        cluster.run_for(300)


def test_a_random_run_names_the_timer() -> None:
    assert (
        run_seed(0, forgetful("start_election"), config=FIGURE_2).verdict
        == "Election timer not reset"
    )


@pytest.mark.parametrize(
    "rules",
    [forgetful("start_election"), Rules(start_election=start_and_expire)],
    ids=["forgotten", "expired"],
)
def test_the_model_checker_names_the_timer(rules: Rules) -> None:
    with pytest.raises(RuleError, match=SENTENCE):
        explore(Bounds(size=2, terms=1, commands=0, rules=rules))


@pytest.mark.parametrize("name, pre_vote", [("start_election", False), ("start_pre_vote", True)])
def test_a_sole_voter_needs_no_new_timeout(name: str, pre_vote: bool) -> None:
    cluster = Cluster(
        1,
        config=Config(pre_vote=pre_vote, check_quorum=True, leader_guard=True),
        rules=forgetful(name),
    )
    cluster.run_for(1_000)
    assert cluster.leader == "S1"


def test_a_timer_that_the_next_pre_vote_resets_is_no_error() -> None:
    cluster = Cluster(
        3,
        config=Config(pre_vote=True, check_quorum=True, leader_guard=True),
        rules=Rules(start_election=start_and_expire),
    )
    cluster.run_for(1_000)
    assert cluster.leader

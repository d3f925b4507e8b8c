"""Without a majority, an explanation counts the remaining voters and names the simplest repair."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Rules
from raftcore.explain import why_no_leader, why_pending
from raftcore.vocabulary.quorum import is_quorum


@pytest.mark.parametrize("size, remaining", [(2, "1 of 2"), (3, "1 of 3"), (5, "2 of 5")])
def test_the_remaining_voters_are_counted(size: int, remaining: str) -> None:
    cluster = Cluster(size=size, seed=1)
    cluster.crash(*cluster.server_ids[size // 2 :])
    assert why_no_leader(cluster.view) == Mentions(f"{remaining} … majority")


def test_a_single_server_leaves_no_voters_to_count() -> None:
    cluster = Cluster(size=1, seed=1)
    cluster.crash("S1")
    assert "0 of 1" not in why_no_leader(cluster.view)


def needs_s1(configuration, agreeing) -> bool:
    return "S1" in agreeing and is_quorum(configuration, agreeing)


@pytest.mark.parametrize("rules, is_counted", [(Rules(), True), (Rules(is_quorum=needs_s1), False)])
def test_a_side_is_counted_only_if_majorities_decide(rules: Rules, *, is_counted: bool) -> None:
    cluster = Cluster(size=5, seed=1, rules=rules)
    cluster.time_out("S1")
    cluster.run_until_converged()
    cluster.partition({"S1", "S2", "S3"}, {"S4", "S5", "C1"})
    write = cluster.submit("SET x 1", through="S4")
    cluster.run_for(100)
    assert ("2 of 5" in why_pending(cluster.view, write)) == is_counted


@pytest.mark.parametrize("halted, crashed", [("S2", "S3"), ("S3", "S2")])
def test_a_restart_is_preferred_to_the_repair_of_a_disk(halted: str, crashed: str) -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.crash(crashed)
    cluster.set_disk(halted, sync_fails=True)
    cluster.run_until(lambda: cluster.view.servers[halted].halted)
    answer = why_no_leader(cluster.view)
    assert f"restart {crashed}" in answer.replace("Restart", "restart")
    assert "repair" not in answer.lower()

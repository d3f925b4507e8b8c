"""What lab 04 says about its clusters."""

from itertools import combinations

import pytest
from helpers.notebooks import cluster_of, code_cells, run_cell

from raftcore import PRODUCTION, Cluster, Role
from raftcore.cluster.cluster import run_until_view
from raftcore.vocabulary.events import RoleChanged

LAB = "04_partitions.ipynb"


def leaders(cluster: Cluster) -> list[str]:
    """Who has won an election, in order."""
    return [
        it.server for it in cluster.trace if isinstance(it, RoleChanged) and it.role is Role.LEADER
    ]


def stores(cluster: Cluster) -> list[str | None]:
    """The value of x in each server."""
    return [server.encoded_store.get("x") for server in cluster.view.servers.values()]


def with_production(number: int) -> Cluster:
    """The cluster of this cell with PRODUCTION in place of FIGURE_2."""
    code = code_cells(LAB)[number - 1]
    assert code.count("FIGURE_2") == 2
    return run_cell(code.replace("FIGURE_2", "PRODUCTION"))


def test_the_minority_leader_answers_nobody_and_its_client_succeeds_later():
    cluster = cluster_of(LAB, 1)
    assert {server.id for server in cluster.view.leaders} == {"S2", "S5"}
    cluster.run_for(150)
    assert set(cluster.view.pending) == {"C1"}
    assert stores(cluster) == [None, None, "2", "2", "2"]
    cluster.heal()
    cluster.run_for(600)
    assert not cluster.view.pending
    assert stores(cluster) == ["1"] * 5


def test_any_link_between_the_islands_is_enough():
    islands = {"S1": 1, "S2": 1, "S3": 2, "S4": 2, "S5": 3}
    start = cluster_of(LAB, 2)
    alone = start.fork()
    alone.run_for(3_000)
    assert alone.view.pending
    for one, other in combinations(islands, 2):
        if islands[one] != islands[other]:
            cluster = start.fork()
            cluster.mend(one, other)
            run_until_view(
                cluster,
                lambda view: not view.pending,
                limit_ms=200 if "S2" in (one, other) else 3_000,
            )


def test_a_leader_that_hears_nobody_blocks_figure_2_but_not_check_quorum():
    cluster = cluster_of(LAB, 3)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending
    cluster = with_production(3)
    cluster.run_for(2_000)
    assert len(leaders(cluster)) == 2
    assert not cluster.view.pending


def test_a_leader_that_hears_nobody_blocks_a_plain_cluster_too():
    cluster = run_cell(code_cells(LAB)[2].replace(", config=FIGURE_2", ""))
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending


def test_a_broken_link_deposes_leaders_until_the_server_between_leads():
    cluster = cluster_of(LAB, 4)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2", "S1", "S3"]
    lost = cluster.recording.elections[lambda table: table["winner"].isna()]
    # S3 refuses, and S1 steps down
    assert list(zip(lost["term"], lost["candidates"], strict=True)) == [(3, "S2")]
    cluster = with_production(4)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]


def test_entries_of_an_earlier_term_are_refused_unless_the_rule_is_missing():
    cluster = cluster_of(LAB, 5)
    cluster.run_for(100)
    assert stores(cluster) == ["2"] * 5
    assert not cluster.violations
    cluster = cluster_of(LAB, 6)
    committed = cluster.view.servers["S5"].commit_index
    cluster.run_for(50)
    assert cluster.violations
    assert all(
        cluster.view.servers[name].log.last_index < committed for name in ("S2", "S3", "S4", "S5")
    )


@pytest.mark.parametrize("size, commits", [(5, True), (7, False)])
def test_a_circle_of_five_can_commit_but_not_one_of_seven(size: int, commits: bool):
    cluster = Cluster(size=size, config=PRODUCTION)
    cluster.run_for(500)
    for (place, one), (later, other) in combinations(enumerate(cluster.server_ids), 2):
        if later - place not in (1, size - 1):
            cluster.cut(one, other)
    cluster.run_for(2_000)
    assert (cluster.leader is not None) == commits

"""Each recipe leads to what its sentence says."""

from typing import Any

import pytest
from helpers.raft_network import terms_of

from raftcore import Cluster, Config, Role
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import Reason
from raftcore.recipes import RECIPES
from raftcore.staging import by_hand
from raftcore.vocabulary.events import (
    AppendRefused,
    Applied,
    Completed,
    Crashed,
    RoleChanged,
    SnapshotInstalled,
    VoteCounted,
    VoteDenied,
)


def played(make: str, ms: float) -> tuple[Cluster, int]:
    """The cluster of this recipe, some time after the moment at which to start watching, and the
    position of that moment in its trace.
    """
    cluster = RECIPES[make].cluster()
    begin = len(cluster.trace)
    cluster.run_for(ms)
    return cluster, begin


def leaders(cluster: Cluster, begin: int) -> list[tuple[str, int]]:
    """Who has won an election since then, and for which term."""
    return [
        (it.server, it.term)
        for it in cluster.trace[begin:]
        if isinstance(it, RoleChanged) and it.role is Role.LEADER
    ]


def logs(cluster: Cluster) -> list[str]:
    return [
        terms_of(server.log[index] for index in range(1, server.log.last_index + 1))
        for server in cluster.view.servers.values()
    ]


def stores(cluster: Cluster) -> list[str | None]:
    """The value of x at each running server."""
    return [
        server.encoded_store.get("x") for server in cluster.view.servers.values() if server.alive
    ]


# ---- elections


def test_leader_crash() -> None:
    cluster, begin = played("Leader crash", 200)
    assert leaders(cluster, begin) == [("S2", 2)]
    assert stores(cluster) == ["1"] * 4


def test_split_vote() -> None:
    cluster, begin = played("Split vote", 600)
    counted = [
        (it.server, it.voter)
        for it in cluster.trace[begin:]
        if isinstance(it, VoteCounted) and it.term == 2
    ]
    assert sorted(counted) == [("S2", "S2"), ("S2", "S5"), ("S3", "S3"), ("S3", "S4")]
    assert [term for _, term in leaders(cluster, begin)] == [3]


def test_disruptive_server() -> None:
    cluster, begin = played("Disruptive server", 600)
    assert cluster.leader not in ("S1", "S5", None)
    assert Reason.LOG_BEHIND in {
        it.reason
        for it in cluster.trace[begin:]
        if isinstance(it, VoteDenied) and it.candidate == "S5"
    }


def test_pre_vote() -> None:
    cluster, begin = played("Pre-vote", 2_000)
    assert not [it for it in cluster.trace if isinstance(it, RoleChanged) and it.term > 1]
    assert leaders(cluster, begin) == []
    assert cluster.view.servers["S5"].leader == "S1"
    assert stores(cluster) == ["1"] * 5


# ---- partitions


def test_minority_leader() -> None:
    cluster, _ = played("Minority leader", 1_000)
    assert {(it.id, it.current_term) for it in cluster.view.leaders} == {("S1", 1), ("S5", 2)}
    assert stores(cluster) == ["0", "0", "2", "2", "2"]
    cluster.heal()
    cluster.run_for(200)
    assert [it.id for it in cluster.view.leaders] == ["S5"]


def test_one_way_partition() -> None:
    cluster, begin = played("One-way partition", 150)
    assert (cluster.leader, cluster.view.pending["C1"].sequence_num) == ("S1", 2)
    cluster.run_for(600)
    first = next(it for it in cluster.trace[begin:] if isinstance(it, RoleChanged))
    assert (first.server, first.role, first.term) == ("S1", Role.FOLLOWER, 1)
    assert leaders(cluster, begin) == [("S3", 2)]
    assert not cluster.view.pending


def test_flapping_link() -> None:
    cluster, begin = played("Flapping link", 4_000)
    assert len(leaders(cluster, begin)) >= 4
    assert not [it for it in cluster.trace if isinstance(it, Crashed)]


def test_late_entries() -> None:
    cluster, begin = played("Late entries", 100)
    refused = [
        (it.server, it.leader, it.term, it.reason)
        for it in cluster.trace[begin:]
        if isinstance(it, AppendRefused)
    ]
    assert sorted(refused) == [
        (server, "S1", 1, Reason.STALE_TERM) for server in ("S2", "S3", "S4", "S5")
    ]
    assert stores(cluster) == ["2"] * 5


# ---- replication


def test_slow_follower() -> None:
    cluster, _ = played("Slow follower", 350)
    servers = cluster.view.servers
    assert servers["S5"].synced_index < servers["S1"].commit_index == 8
    cluster.run_for(200)
    assert stores(cluster) == ["5"] * 5


def test_figure_7() -> None:
    cluster = RECIPES["Figure 7"].cluster()
    assert logs(cluster) == [
        "1 1 1 4 4 5 5 6 6 6",
        "1 1 1 4 4 5 5 6 6",
        "1 1 1 4",
        "1 1 1 4 4 5 5 6 6 6 6",
        "1 1 1 4 4 5 5 6 6 6 7 7",
        "1 1 1 4 4 4 4",
        "1 1 1 2 2 2 3 3 3 3 3",
    ]
    cluster.run_for(400)
    assert leaders(cluster, 0) == [("S1", 8)]
    assert logs(cluster) == ["1 1 1 4 4 5 5 6 6 6 8"] * 7


def test_figure_8() -> None:
    cluster = RECIPES["Figure 8"].cluster()
    assert logs(cluster) == ["1 2 4", "1 2", "1 2", "1", "1 3"]
    cluster.run_for(300)
    assert logs(cluster) == ["1 2 4", "1 3 5", "1 3 5", "1 3 5", "1 3 5"]
    cluster.restart("S1")
    cluster.run_for(300)
    assert logs(cluster) == ["1 3 5"] * 5
    assert cluster.violations == ()


def test_snapshot_for_a_follower() -> None:
    cluster, begin = played("Snapshot for a follower", 300)
    assert [it.server for it in cluster.trace[begin:] if isinstance(it, SnapshotInstalled)] == [
        "S3"
    ]
    assert cluster.view.servers["S3"].encoded_store == cluster.view.servers["S1"].encoded_store


# ---- clients


def test_lost_answer() -> None:
    cluster, begin = played("Lost answer", 300)
    assert {
        it.repeated for it in cluster.trace[begin:] if isinstance(it, Applied) and it.server == "S1"
    } == {True}
    assert stores(cluster) == ["ab"] * 3
    assert not cluster.view.pending


def test_stale_lease_read() -> None:
    cluster, begin = played("Stale lease read", 100)
    answer = next(it for it in cluster.trace[begin:] if isinstance(it, Completed))
    assert (answer.client, answer.value) == ("C1", "1")
    assert stores(cluster) == ["1", "2", "2"]
    assert begin > next(
        place
        for place, it in enumerate(cluster.trace)
        if isinstance(it, Applied) and it.new_value == "2"
    )


# ---- membership


def test_partition_in_a_joint_change() -> None:
    cluster, _ = played("Partition in a joint change", 2_000)
    assert cluster.leader is None
    assert {server.commit_index for server in cluster.view.servers.values()} == {2}
    cluster.heal()
    cluster.run_for(2_000)
    assert (cluster.view.configuration.voters, cluster.view.configuration.is_joint) == (
        ("S3", "S4", "S5"),
        False,
    )


# ---- disks


def test_full_disk() -> None:
    cluster, _ = played("Full disk", 600)
    assert "full" in cluster.view.servers["S1"].halted
    assert stores(cluster) == ["2", "2"]


def test_power_failure() -> None:
    cluster, begin = played("Power failure", 0)
    assert [server.log.last_index for server in cluster.view.servers.values()] == [
        4,
        3,
        3,
    ]  # 3: x = 1
    run_until_view(cluster, lambda view: view.leader and view.servers[view.leader].encoded_store)
    assert "1" in stores(cluster)
    assert leaders(cluster, begin) == [("S3", 2)]


def test_disk_that_loses_writes() -> None:
    cluster, begin = played("Disk that loses writes", 200)
    assert leaders(cluster, begin) == [("S3", 2)]
    assert stores(cluster) == [None, None]
    assert "Leader Completeness" in {it.property for it in cluster.violations}


# ---- all


@pytest.mark.parametrize("name", RECIPES)
def test_a_recipe_is_an_ordinary_run_that_its_code_repeats(name: str) -> None:
    cluster, _ = played(name, 700)
    cell: dict[str, Any] = {}
    exec(cluster.as_code(), cell)
    assert (
        cell["cluster"].trace.to_bytes()
        == cluster.trace.to_bytes()
        == played(name, 700)[0].trace.to_bytes()
    )


def test_each_recipe_has_a_test_of_its_own_and_a_sentence_with_its_source() -> None:
    for recipe in RECIPES.values():
        assert f"test_{recipe.cluster.__name__}" in globals()
        assert recipe.watch.endswith(").")


def test_by_hand_nothing_happens_until_someone_acts() -> None:
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1"}, senders=["S1"])
    before = len(cluster.trace)
    cluster.run_for(60_000)
    assert len(cluster.trace) == before
    cluster.time_out("S1")
    cluster.run_for(60_000)
    assert [sent.target for sent in cluster.view.messages.values()] == ["S2", "S3"]
    cluster.release_message(min(cluster.view.messages))
    cluster.run_for(50)
    assert [server.id for server in cluster.view.leaders] == ["S1"]


@pytest.mark.parametrize("name", [name for name in RECIPES if name.startswith("Figure")])
def test_a_figure_of_the_paper_uses_the_papers_raft_and_needs_one_election(name: str) -> None:
    cluster = RECIPES[name].cluster()
    assert cluster.config == Config()
    cluster.run_for(1_000)
    assert len(cluster.recording.elections) == 1
    assert "(a)" not in RECIPES[name].watch  # the screen has only the names S1, S2 and so on

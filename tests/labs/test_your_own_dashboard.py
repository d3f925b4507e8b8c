"""What lab 15 says about its dashboard."""

from collections.abc import Iterator
from typing import Any

import pytest
from helpers.notebooks import code_cells
from helpers.open_labs import close_labs
from helpers.waiting import wait_until

from raftcore import Cluster

CELLS = code_cells("15_your_own_dashboard.ipynb")


def run_cell_with(text: str, names: dict[str, Any]) -> None:
    (cell,) = (code for code in CELLS if text in code)
    exec(cell, names)


@pytest.fixture
def names() -> Iterator[dict[str, Any]]:
    """The names of the dashboard, which is paused."""
    names: dict[str, Any] = {}
    run_cell_with("def crash_or_restart", names)
    names["bar"].playing = False
    yield names
    close_labs()


def click(names: dict[str, Any], *labels: str) -> None:
    for label in labels:
        names["actions"][label](None)
        names["cluster"].run_for(1_000)


def behind(cluster: Cluster) -> set[str]:
    """The servers with a lower commit index than the leader's, or with none."""
    leaders_index = cluster.servers[cluster.leader].commit_index
    return {name for name, it in cluster.servers.items() if it.commit_index != leaders_index}


def test_a_server_that_is_crashed_or_in_the_minority_falls_behind_and_catches_up(names):
    cluster = names["cluster"]
    click(names, "Submit", "Crash or restart", "Submit")
    assert behind(cluster) == {names["first"]}
    click(names, "Crash or restart")
    assert not behind(cluster)
    click(names, "Partition", "Submit")
    assert behind(cluster) == {"S1", "S2"}
    click(names, "Heal")
    assert not behind(cluster)


def test_the_measure_shows_the_follower_that_was_cut_off(names):
    run_cell_with("def commit_lag", names)
    run_cell_with("cluster.isolate(follower)", names)
    plot = names["LivePlot"](names["cluster"], names["commit_lag"])
    assert plot.data.drop(columns="at_ms").max().idxmax() == names["follower"]


def test_the_measure_works_while_a_server_is_down(names):
    run_cell_with("def commit_lag", names)
    click(names, "Crash or restart")
    lags = names["commit_lag"](names["cluster"])
    assert set(lags) == set(names["cluster"].server_ids) - {names["first"]}


def test_time_stops_when_the_next_leader_has_been_elected(names):
    run_cell_with("def pause_after_election", names)
    names["crash_or_restart"](names["first"])
    names["playing"].value = True
    wait_until(lambda: not names["bar"].playing)
    assert names["cluster"].leader not in (None, names["first"])


@pytest.mark.parametrize("pre_vote", [False, True])
def test_the_term_of_an_isolated_follower_grows_only_without_pre_vote(pre_vote):
    cluster = Cluster(size=5, seed=7, pre_vote=pre_vote)
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.run_for(100)
    cluster.isolate(follower)
    cluster.run_for(1_000)
    assert (cluster.servers[follower].term > cluster.servers[leader].term) != pre_vote

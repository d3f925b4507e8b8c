"""What lab 11 says about its runs."""

from typing import Any

import pytest
from helpers.notebooks import code_cells, names_after

LAB = "11_recorded_runs.ipynb"


@pytest.fixture(scope="module")
def names(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """The names of a kernel that has run all cells."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("lab"))
        return names_after("\n".join(code_cells(LAB)))


@pytest.mark.slow
def test_the_cut_is_short_for_the_cluster_and_long_for_two_clients(names):
    run = names["run"]
    crash, cut = run.outages["duration_ms"][1:]
    assert (round(crash), round(cut)) == (243, 183)
    slowest = run.operations.nlargest(3, "latency_ms")
    assert list(slowest["client"]) == ["C2", "C1", "C2"]
    assert [latency_ms > 2_000 for latency_ms in slowest["latency_ms"]] == [True, True, False]
    assert list(slowest["attempts"]) == [9, 9, 1], "the third only waited behind the first"
    assert round(run.operations["latency_ms"].median(), -1) == 60


@pytest.mark.slow
def test_the_old_leader_loses_three_commands_that_were_sent_five_times(names):
    lost = names["run"].log.query("removed_by == 'conflict'")
    assert (set(lost["server"]), list(lost["client"])) == ({"S3"}, ["C2", "C3", "C1", "C1", "C2"])
    assert set(names["run"].operations["outcome"]) == {"ok"}


def test_a_command_of_a_busy_cluster_costs_fewer_messages(names):
    costs = names["costs"]
    assert costs == sorted(costs, reverse=True)
    assert costs[0] > 2 * costs[-1]


def test_the_slowest_server_decides_if_the_leader_waits_for_all(names):
    assert names["slow"].leader == "S2"
    assert names["slow"].violations == ()
    assert sorted(names["latency_ms"])[15] > 200


def test_the_repeated_run_is_the_same(names):
    assert names["diff"](names["again"], names["loaded"]) is None


def test_followers_commit_about_a_heartbeat_later(names):
    log = names["run"].log.merge(names["run"].elections[["term", "winner"]], on="term")
    delay_ms = (
        (log["committed_at_ms"] - log["proposed_at_ms"])
        .groupby(log["server"] == log["winner"])
        .median()
    )
    assert delay_ms[False] - delay_ms[True] == pytest.approx(50, abs=10)

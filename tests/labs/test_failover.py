"""What lab 03 says about its clusters."""

from itertools import pairwise

import pytest
from helpers.notebooks import cluster_of, code_cells, run_cell

from raftcore import Cluster
from raftcore.cluster.cluster import run_until_view
from raftcore.vocabulary.events import Completed, Event, MessageDropped, MessageSent, RoleChanged
from raftcore.vocabulary.messages import ClientRequest

LAB = "03_failover.ipynb"


def stores(cluster: Cluster) -> list[str | None]:
    """The value of x in each running server."""
    return [
        server.encoded_store.get("x") for server in cluster.view.servers.values() if server.alive
    ]


def waits(printed: str) -> list[float]:
    """The numbers before "ms"."""
    words = printed.split()
    return [float(number) for number, unit in pairwise(words) if unit == "ms"]


def latest(cluster: Cluster, kind: type[Event]) -> float:
    return max(it.at_ms for it in cluster.trace if isinstance(it, kind))


def test_a_follower_tells_the_client_who_leads():
    cluster = cluster_of(LAB, 1)
    crashed_ms = cluster.now_ms
    cluster.run_for(500)
    asked = [
        it.target
        for it in cluster.trace
        if isinstance(it, MessageSent | MessageDropped) and isinstance(it.message, ClientRequest)
    ]
    assert asked[-4:] == ["S1", "S1", "S5", "S3"]  # sent to S1, and lost
    assert 150 < cluster.recording.elections["started_at_ms"].iloc[-1] - crashed_ms < 250
    assert (
        latest(cluster, RoleChanged)
        < crashed_ms + 300
        < latest(cluster, Completed)
        < crashed_ms + 420
    )


def test_the_client_notices_two_of_five_restarts(capsys):
    cluster_of(LAB, 2)
    assert [wait > 300 for wait in waits(capsys.readouterr().out)] == [
        False,
        True,
        False,
        False,
        True,
    ]


def test_the_client_hardly_notices_a_transfer(capsys):
    cluster_of(LAB, 3)
    _, transfer, *others = waits(capsys.readouterr().out)
    assert max(others) < 100 < transfer < 180


@pytest.mark.parametrize("sessions, value", [("False", "abb"), ("True", "ab")])
def test_a_command_is_carried_out_twice_only_without_sessions(sessions: str, value: str):
    cluster = run_cell(
        code_cells(LAB)[3].replace("client_sessions=False", f"client_sessions={sessions}")
    )
    assert stores(cluster) == ["ab"] * 4
    cluster.run_for(1_000)
    assert stores(cluster) == [value] * 4
    assert bool(cluster.violations) == (value == "abb"), "the lab stops, as the text says"


def test_the_second_copy_does_not_change_the_sessions_latest_command():
    cluster = run_cell(code_cells(LAB)[3].replace("sessions=False", "sessions=True"))
    cluster.run_until(lambda cluster: cluster.leader)
    leader = cluster.leader
    assert leader
    assert cluster.view.pending
    [before] = cluster.view.servers[leader].sessions.values()
    run_until_view(cluster, lambda view: not view.pending)
    [after] = cluster.view.servers[leader].sessions.values()
    assert before.sequence_num == after.sequence_num == 2


def test_a_restarted_server_has_its_log_and_an_empty_store():
    cluster = cluster_of(LAB, 5)
    cluster.restart("S5")
    assert (cluster.view.servers["S5"].log.last_index, stores(cluster)[4]) == (2, None)
    cluster.run_for(150)
    assert stores(cluster) == ["4"] * 5
    for server in cluster.server_ids:
        cluster.crash(server)
    for server in cluster.server_ids:
        cluster.restart(server)
    assert stores(cluster) == [None] * 5
    cluster.run_for(1_000)
    assert stores(cluster) == ["4"] * 5


def test_without_heartbeats_leaders_come_and_go_but_nothing_is_violated(capsys):
    cluster = cluster_of(LAB, 6)
    assert max(waits(capsys.readouterr().out)[1:]) > 150
    assert cluster.recording.elections["winner"].count() > 5
    assert not cluster.violations

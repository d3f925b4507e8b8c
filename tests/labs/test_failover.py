"""What lab 03 says about its clusters."""

from itertools import pairwise

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, run_cell
from helpers.student import on_any_machine

from raftcore import Cluster
from raftcore.vocabulary.commands import Append
from raftcore.vocabulary.events import Completed, Event, MessageDropped, MessageSent, RoleChanged
from raftcore.vocabulary.messages import AppendEntriesReply, ClientReply, ClientRequest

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
    assert 150 < cluster.recording.elections["from_ms"].iloc[-1] - crashed_ms < 250
    assert (
        latest(cluster, RoleChanged)
        < crashed_ms + 300
        < latest(cluster, Completed)
        < crashed_ms + 420
    )
    election_ms = latest(cluster, RoleChanged) - cluster.recording.elections["from_ms"].iloc[-1]
    assert election_ms == pytest.approx(30, abs=2)
    assert latest(cluster, Completed) - crashed_ms == pytest.approx(400, abs=20)


def test_the_steps_tell_how_the_client_finds_the_new_leader():
    sentences = Reader(LAB, "How did it find the new one?").follow()
    assert " ".join(sentences) == Mentions(
        "S3 … leads term 2 … C1 … no answer from S1 … S5 … tells C1 to ask S3 … answers C1"
    )
    assert sentences[-1] == Mentions("C1 … SET x 2")


def test_the_client_notices_two_of_five_restarts(capsys):
    cluster = cluster_of(LAB, 2)
    assert list(cluster.recording.elections["winner"])[:2] == ["S2", "S5"]
    assert [wait > 300 for wait in waits(capsys.readouterr().out)] == [
        False,
        True,
        False,
        False,
        True,
    ]


def test_the_client_hardly_notices_a_transfer(capsys):
    cluster_of(LAB, 3)
    transfer, other = waits(capsys.readouterr().out)
    assert other == pytest.approx(60, abs=12)
    assert transfer == pytest.approx(160, abs=5)


def test_the_steps_tell_the_transfer():
    sentences = Reader(LAB, "Does any timer run out?").follow()
    assert " ".join(sentences) == Mentions("TimeoutNow … S1 … candidate … S1 leads term 2")
    assert "timer" not in " ".join(sentences)


def test_after_a_transfer_a_follower_names_the_new_leader():
    sent = [event for event in cluster_of(LAB, 3).trace if isinstance(event, MessageSent)]
    replies = [
        (event.source, event.message.leader_id)
        for event in sent
        if isinstance(event.message, ClientReply) and event.message.sequence_num == 2
    ]
    assert replies == [("S2", None), ("S5", "S1"), ("S1", None)]


def test_a_command_takes_60_ms_and_a_transfer_less_than_half_as_long_as_a_crash(capsys):
    cluster_of(LAB, 2)
    first, crash, third, fourth, _ = waits(capsys.readouterr().out)
    assert [first, third, fourth] == pytest.approx([60] * 3, abs=10)
    cluster_of(LAB, 3)
    assert 0.4 < waits(capsys.readouterr().out)[0] / crash < 0.5


@on_any_machine
def test_a_repeated_command_is_carried_out_twice_only_without_sessions(slice_ms: float):
    reader = Reader(LAB, "The lab stops by itself", slice_ms)
    assert "ab" not in reader.values("x")
    assert reader.follow("is lost")[-1] == Mentions("reply to C1 is lost")
    assert reader.follow("by itself") == [Mentions("Client Integrity … APPEND x b … twice")]
    assert reader.leaders == {"S4": 2}
    assert reader.values("x") == ["ab", None, "ab", "abb", "ab"]

    reader.follow()
    [leader] = reader.leaders
    assert reader.view.servers[leader].log[6].command == Append("x", "b")
    assert 6 in reader.view.entry_history.skipped
    [session] = reader.view.servers[leader].sessions.values()
    assert session.sequence_num == 2
    assert reader.values("x") == ["ab", None, "ab", "ab", "ab"]


def test_a_restarted_server_has_its_log_and_an_empty_store():
    cluster = cluster_of(LAB, 5)
    cluster.restart("S5")
    assert (cluster.view.servers["S5"].log.last_index, stores(cluster)[4]) == (2, None)
    restarted = cluster.view.servers["S5"]
    assert (restarted.commit_index, restarted.last_applied) == (0, 0)
    cluster.run_for(150)
    assert stores(cluster) == ["4"] * 5
    for server in cluster.server_ids:
        cluster.crash(server)
    for server in cluster.server_ids:
        cluster.restart(server)
    assert stores(cluster) == [None] * 5
    cluster.run_for(1_000)
    assert stores(cluster) == ["4"] * 5


def test_the_steps_tell_how_a_restarted_server_catches_up():
    reader = Reader(LAB, "has the values")
    reader.follow("**Restart**")
    assert (reader.logs["S5"], reader.values("x")[4]) == ("1 1", None)
    assert " ".join(reader.follow()) == Mentions(
        "S5 refuses … lacks … S5 … 3–5 … committed … applies entries 1–5"
    )
    assert reader.values("x") == ["4"] * 5


def test_a_restarted_follower_learns_the_commit_index_from_the_message_that_it_accepts():
    cluster = cluster_of(LAB, 5)
    cluster.restart("S5")

    def replies() -> list[bool]:
        return [
            sent.message.success
            for sent in cluster.view.messages.values()
            if sent.source == "S5" and isinstance(sent.message, AppendEntriesReply)
        ]

    cluster.run_until(lambda: len(replies()) > 0)
    assert (replies(), cluster.servers["S5"].commit_index) == ([False], 0)
    cluster.run_until(lambda: any(replies()))
    assert cluster.servers["S5"].commit_index == 5


def test_with_heartbeats_no_command_of_part_5_is_slow(capsys):
    run_cell(experiment(LAB, 6).replace("start_heartbeat=stay_silent", ""))
    assert waits(capsys.readouterr().out) == pytest.approx([60] * 8, abs=20)


def test_without_heartbeats_leaders_come_and_go_but_nothing_is_violated(capsys):
    cluster = cluster_of(LAB, 6)
    assert max(waits(capsys.readouterr().out)) > 150
    assert cluster.recording.elections["winner"].count() > 5
    assert not cluster.violations


def test_without_heartbeats_the_steps_replace_a_healthy_leader():
    reader = Reader(LAB, "Did it crash?")
    assert not reader.leaders
    reader.follow("there is a leader")
    [leader] = reader.leaders
    assert reader.follow()[-1] == Mentions(f"{leader} … term … steps down")
    assert all(server.alive for server in reader.view.servers.values())

"""A server with a failing disk, a long pause, or a snapshot in place of its log."""

from collections.abc import Callable
from typing import Any

import pytest
from helpers.mentions import Mentions
from helpers.raft_network import FIGURE_2_CONFIG
from helpers.single_server import SYNC_MS, SingleServer, granted
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.errors import ControlError
from raftcore.server import MAX_INBOX
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import Applied, MessageDropped, SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason


def test_messages_to_a_paused_server_wait_up_to_a_limit() -> None:
    stage = SingleServer()
    stage.server.pause()
    for number in range(MAX_INBOX + 50):
        stage.receive(RequestVoteReply(0, f"S{number}", vote_granted=False))
    assert len(stage.server.inbox) == MAX_INBOX


def test_messages_beyond_that_limit_are_reported_as_dropped(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("raftcore.server.MAX_INBOX", 5)
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    paused = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.pause(paused)
    cluster.run_for(1_000)
    before = len(cluster.trace)
    told = [event for event in cluster.trace[before - 200 :] if isinstance(event, MessageDropped)]

    assert {(event.target, event.reason) for event in told} == {(paused, Reason.SERVER_FULL)}
    cluster.resume(paused)
    cluster.run_for(1_000)
    assert not [event for event in cluster.trace[before:] if isinstance(event, MessageDropped)]
    assert cluster.view.servers[paused].leader == cluster.leader


@pytest.mark.parametrize(
    "act",
    [
        lambda cluster, name: cluster.remove_server(name),
        lambda cluster, name: cluster.transfer_leadership(name),
        lambda cluster, _: cluster.change_membership(
            cluster.server_ids[:2], learners=cluster.server_ids[2:]
        ),
    ],
    ids=["removal", "transfer", "change"],
)
def test_full_leader_refuses_requests(
    act: Callable[[Cluster, str], object], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftcore.server.MAX_INBOX", 5)
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    leader = cluster.leader or ""
    other = next(name for name in cluster.server_ids if name != leader)
    cluster.set_disk(leader, sync_ms=500)
    for number in range(8):
        cluster.submit("SET x 1", client=f"C{number + 1}", through=leader)
    cluster.run_for(100)
    before = cluster.scenario
    with pytest.raises(
        ControlError,
        match=f"{leader}.*disk.*inbox is full",
    ):
        act(cluster, other)
    assert cluster.scenario == before
    cluster.run_for(2_000)
    act(cluster, other)


def test_timer_of_a_full_server_does_not_expire(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftcore.server.MAX_INBOX", 2)
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    follower = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.set_disk(follower, sync_ms=2_000)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    with pytest.raises(ControlError, match=f"{follower} .*its disk"):
        cluster.time_out(follower)


def test_failed_sync_halts_the_server_before_it_replies() -> None:
    stage = SingleServer()
    stage.disk.set_state(DiskState(SYNC_MS, sync_fails=True))
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(10_000)
    assert stage.sent == []
    assert not stage.server.alive
    assert [("failed to sync" in reason) for reason in stage.halted] == [True]


def test_full_disk_halts_the_server_before_it_replies() -> None:
    stage = SingleServer()
    stage.disk.set_state(DiskState(SYNC_MS, capacity_bytes=3))
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(10_000)
    assert stage.sent == []
    assert "disk is full" in stage.halted[0]


@pytest.mark.parametrize("keeps_events", [True, False])
def test_server_halts_when_its_snapshot_needs_a_lost_entry(keeps_events: bool) -> None:
    """S3 leads without the committed entries, as it can after disks were wiped (§5.4.3)."""
    stage = SingleServer(sync_ms=0, keeps_events=keeps_events)
    stage.receive(AppendEntries(1, "S2", 0, 0, tuple(log_of("1 1 1")), 3))
    stage.receive(AppendEntries(2, "S3", 0, 0, tuple(log_of("2")), 0))
    stage.run_to(1)
    assert stage.server.alive
    stage.server.compact()
    assert not stage.server.alive
    assert stage.halted == [Mentions("index 1 … 3")]
    assert stage.on_disk()[1] == list(log_of("2"))


def test_server_takes_snapshots_and_restarts_from_them() -> None:
    stage = SingleServer(config=replace(FIGURE_2_CONFIG, snapshot_every=3))
    stage.lead()
    stage.receive(*(ClientRequest("C1", number, Set("x", str(number))) for number in (1, 2, 3)))
    stage.run_to(270)
    stage.receive(AppendEntriesReply(1, "S2", True, 4))
    stage.run_to(280)
    assert stage.server.node.state.snapshot_index == 4
    stage.crash()
    stage.start()
    assert (stage.server.applied_index, dict(stage.server._machine.kv_store)) == (4, {"x": "3"})
    assert stage.server.node.state.commit_index == 4


@pytest.mark.parametrize(
    "keys, every, snapshot_index",
    [(1, 1_000, 41), (5, 1_000, 41), (7, 1_000, 31), (45, 1_000, 0), (1, 0, 0)],
)
def test_a_snapshot_is_taken_when_the_values_in_the_log_far_exceed_the_store(
    monkeypatch: pytest.MonkeyPatch, keys: int, every: int, snapshot_index: int
) -> None:
    monkeypatch.setattr("raftcore.consensus.extensions.snapshots.MIN_LOG_BYTES", 1_000)
    stage = SingleServer(size=1, sync_ms=0, config=replace(FIGURE_2_CONFIG, snapshot_every=every))
    stage.lead()
    for number in range(45):
        stage.receive(ClientRequest("C1", number, Set(f"k{number % keys}", "v" * 100)))
    assert stage.server.applied_index == 46
    assert stage.server.node.state.snapshot_index == snapshot_index


# ---- recovery


def test_unsynced_vote_is_sent_again_after_recovery_has_synced_it() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(2)
    stage.kill()
    stage.run_to(20)
    stage.start()
    stage.receive(RequestVote(1, "S3", 0, 0), RequestVote(1, "S2", 0, 0))
    stage.run_to(24.9)
    assert stage.sent == []
    stage.run_to(25)
    refused = RequestVoteReply(1, "S1", vote_granted=False, reason=Reason.ALREADY_VOTED)
    assert stage.sent == [(25.0, "S3", refused), (25.0, "S2", granted(1))]
    stage.crash()
    assert stage.on_disk()[0] == HardState(1, "S2")


def test_recovery_rewrites_what_a_failed_sync_lost_before_acknowledging_it() -> None:
    stage = SingleServer()
    entry = log_of("1")[0]
    stage.disk.set_state(DiskState(SYNC_MS, sync_fails=True))
    stage.receive(AppendEntries(1, "S2", 0, 0, (entry,), 0))
    stage.run_to(10)
    assert not stage.server.alive
    stage.disk.set_state(DiskState(SYNC_MS))
    stage.start()
    stage.receive(AppendEntries(1, "S2", 1, 1, (), 0))
    stage.run_to(14.9)
    assert stage.sent == []
    stage.run_to(15)
    assert stage.sent == [(15.0, "S2", AppendEntriesReply(1, "S1", True, 1))]
    stage.crash()
    assert stage.on_disk() == (HardState(1, None), [entry])


def test_recovered_log_counts_as_saved_only_after_a_sync() -> None:
    stage = SingleServer()
    stage.receive(AppendEntries(1, "S2", 0, 0, tuple(log_of("1 1")), 0))
    stage.run_to(2)
    stage.kill()
    stage.start()
    assert stage.server.node.state.synced_index == 0
    stage.run_to(6.9)
    assert stage.server.node.state.synced_index == 0
    stage.run_to(7)
    assert stage.server.node.state.synced_index == 2


def test_restarted_server_keeps_its_term_and_vote() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    name = next(name for name in cluster.server_ids if name != cluster.leader)
    before = cluster.view.servers[name]
    for power_loss in (False, True):
        cluster.crash(name, power_loss=power_loss)
        cluster.restart(name)
        after = cluster.view.servers[name]
        assert (after.current_term, after.voted_for) == (before.current_term, before.voted_for)
        assert after.current_term > 0
        state = cluster._world.servers[name].node.state
        assert (state.current_term, state.voted_for) == (before.current_term, before.voted_for)


# ---- replacing a halted server


@pytest.mark.parametrize(
    "fault", [{"sync_fails": True}, {"capacity_bytes": 0}, {"reads_fail": True}], ids=str
)
def test_server_with_a_repaired_disk_restarts_and_catches_up(fault: dict[str, Any]) -> None:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(1_000)
    name = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.set_disk(name, **fault)
    if "reads_fail" in fault:
        cluster.crash(name)
        cluster.restart(name)
    cluster.client("C1").set("x", 1)
    cluster.run_for(300)
    assert cluster.view.servers[name].halted
    cluster.set_disk(name, sync_fails=False, capacity_bytes=None, reads_fail=False)
    cluster.restart(name)
    cluster.run_for(500)
    assert cluster.view.servers[name].commit_index == max(
        server.commit_index for server in cluster.view.servers.values()
    )
    assert not cluster.violations


def test_damaged_server_can_be_replaced_as_its_message_says() -> None:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(1_000)
    cluster.client("C1").set("x", 1)
    name = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.flip_bit(name)
    cluster.crash(name)
    cluster.restart(name)
    assert cluster.view.servers[name].halted == Mentions("remove … cluster … add")
    cluster.remove_server(name)
    cluster.run_for(500)
    new = cluster.add_server()
    cluster.run_for(2_000)
    assert set(cluster.view.servers[new].configuration.voters) == {*cluster.server_ids} - {name}
    assert cluster.client("C1").get("x") == 1
    assert not cluster.violations


def test_read_that_waits_for_the_disk_sees_a_snapshot_installed_meanwhile() -> None:
    """Thesis 6.4: the read must see everything committed when it arrived.

    All messages here wait for the same sync.
    """
    stage = SingleServer(config=replace(FIGURE_2_CONFIG, leader_guard=True, max_clock_drift=0.0))
    stage.lead()
    leader_state = stage.server.node.state.leader_state
    assert leader_state
    stage.receive(AppendEntriesReply(1, "S2", True, 1, round=leader_state.round))
    stage.receive(ClientRequest("C1", 1, Set("x", "1")))
    stage.run_to(stage.clock.now_ms + 2 * SYNC_MS)
    stage.receive(ClientRequest("C2", 1, Set("y", "1")))
    image = StateMachine(1.0)
    image.apply_all(1, (Entry(1), Entry(1, Set("x", "1")), Entry(2)))
    stage.receive(
        ClientRequest("C3", 1, Set("z", "1")),
        AppendEntriesReply(1, "S2", True, 2, round=leader_state.round),
        ClientRequest("C4", 1, Get("x", ReadMode.LEASE)),
        InstallSnapshot(
            2, "S2", 3, 2, Configuration(stage.members), 0, image.snapshot_data(), done=True
        ),
    )
    stage.take_sent()
    stage.run_to(stage.clock.now_ms + 3 * SYNC_MS)
    answers = [
        (target, message.value)
        for _, target, message in stage.sent
        if isinstance(message, ClientReply)
    ]
    assert answers == [("C4", "1")]
    installed = next(
        at for at, event in enumerate(stage.events) if isinstance(event, SnapshotInstalled)
    )
    assert not any(isinstance(event, Applied) for event in stage.events[installed:]), (
        "the snapshot has these entries"
    )

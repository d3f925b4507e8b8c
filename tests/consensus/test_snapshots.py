"""Snapshots, rule by rule (§7, Figure 13): which entries a leader keeps, and the exact replies of a
follower.
"""

from copy import copy

import pytest
from helpers.raft_network import network_led_by_s1
from helpers.snapshots import DATA, REPEATED_CHUNKS, VOTERS, chunks, s3_lags

from raftcore.consensus.extensions.snapshots import (
    MIN_LOG_BYTES,
    answer_install_snapshot,
    needed_by_followers,
    take_snapshot,
    update_catching_up,
)
from raftcore.consensus.node_io import DeadlineReached, SnapshotReady
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.messages import AppendEntriesReply, Entry, RequestVote
from raftcore.vocabulary.persistent_state import HardState, Snapshot

TEN_IN_FLIGHT = Config(max_entries_per_message=2, max_messages_in_flight=5, snapshot_chunk_bytes=10)
THREE_CHUNKS = b"25 bytes are three chunks"


def state_with_entries_70_to_100() -> NodeState:
    base = Snapshot(69, 1, VOTERS, THREE_CHUNKS)
    me = NodeState("S1", VOTERS, TEN_IN_FLIGHT, lambda: 0.5, HardState(1), base, [Entry(1)] * 31)
    me.commit_index = me.last_applied = 100
    return me


@pytest.mark.parametrize(
    "progress, needed, catching_up",
    [
        # behind by more than three chunks' time
        (Progress(101, match_index=69, catching_up=True), [], False),
        (Progress(101, match_index=70, catching_up=True), [70], True),
        (Progress(101, match_index=89, catching_up=True), [89], True),
        (Progress(101, match_index=90, catching_up=True), [90], False),  # the rest is in flight
        (Progress(101, match_index=80), [], False),
        (Progress(101, snapshot=Snapshot(75, 1, VOTERS, DATA)), [75], False),
    ],
)
def test_follower_that_catches_up_by_snapshot_needs_the_entries_after_it(
    progress: Progress, needed: list[int], catching_up: bool
) -> None:
    me = state_with_entries_70_to_100()
    progress = copy(progress)  # mutation testing runs a test again with the same parameters
    me.progress = {"S2": progress}
    assert needed_by_followers(me, 100) == needed
    update_catching_up(me, 100)
    assert progress.catching_up is catching_up


@pytest.mark.parametrize("match_index, base_index", [(75, 75), (95, 90)])
def test_new_snapshot_keeps_the_entries_that_followers_need(
    match_index: int, base_index: int
) -> None:
    me = state_with_entries_70_to_100()
    me.progress = {"S2": Progress(101, match_index=match_index, catching_up=True)}
    take_snapshot(me, 100, THREE_CHUNKS)
    assert (me.log.base_index, me.snapshot) == (base_index, Snapshot(100, 1, VOTERS, THREE_CHUNKS))


def test_a_follower_that_is_down_keeps_only_so_many_bytes_in_the_log() -> None:
    entries = [Entry(1, Set("x", "v" * (MIN_LOG_BYTES // 16)))] * 100
    me = NodeState("S1", VOTERS, Config(), lambda: 0.5, HardState(1), None, entries)
    me.commit_index = me.last_applied = 100
    me.progress = {"S2": Progress(101, snapshot=Snapshot(5, 1, VOTERS, DATA))}
    take_snapshot(me, 100, DATA)
    assert me.log.base_index == 100 - 16


def test_the_byte_limit_counts_backward_from_the_snapshot() -> None:
    me = state_with_entries_70_to_100()
    large = Entry(1, Set("x", "v" * (MIN_LOG_BYTES // 2)))
    for entry in (large, large, large, Entry(1), large):
        me.log.append(entry)
    me.commit_index = me.last_applied = 104
    take_snapshot(me, 104, DATA)
    assert me.log.base_index == 101


def test_new_snapshot_discards_at_least_half_of_its_entries() -> None:
    me = state_with_entries_70_to_100()
    take_snapshot(me, 79, DATA)
    assert me.log.base_index == 74


def test_second_snapshot_of_an_index_is_ignored() -> None:
    network = s3_lags()
    network.step("S1", SnapshotReady(10, b"other"))
    assert network.snapshots["S1"] == Snapshot(10, 1, VOTERS, DATA)


@pytest.mark.parametrize("restarts", [False, True])
def test_snapshot_is_saved_once(restarts: bool) -> None:
    network = s3_lags()
    if restarts:
        network.restart("S1")
    network.advance_ms(300)
    assert network.step("S1", RequestVote(2, "S2", 10, 1)).save == [HardState(2, "S2")]


def test_last_chunk_may_be_full() -> None:
    network = s3_lags(Config(snapshot_every=0, snapshot_chunk_bytes=5))
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 5, installed=False))
    assert chunks(network) == [(0, b"01234", False), (5, b"56789", True)]


@pytest.mark.parametrize("waited_ms, sent", [(299.0, b"0123"), (300.0, b"newe")])
def test_newer_snapshot_replaces_one_that_has_not_been_answered_for_an_election_timeout(
    waited_ms: float, sent: bytes
) -> None:
    """Earlier, the follower may be about to answer, and would do so for a snapshot that the leader
    has replaced, each time.
    """
    network = s3_lags(REPEATED_CHUNKS)
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.propose("S1", "new", heard_by="S2")
    network.compact("S1", b"newer data")
    network.take_messages()
    network.now_ms += waited_ms
    network.step("S1", DeadlineReached())
    assert chunks(network) == [(0, sent, False)]


def test_reply_to_a_chunk_answers_its_round() -> None:
    network = network_led_by_s1()
    leader_state = network.state("S1").leader_state
    assert leader_state
    leader_state.answered.clear()
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 0, installed=False, round=1))
    assert leader_state.answered == {"S3": 1}


@pytest.mark.parametrize(
    "index, done, reply",
    [
        # it has everything already
        (100, True, InstallSnapshotReply(1, "S1", 100, 0, installed=True, round=7)),
        (120, True, InstallSnapshotReply(1, "S1", 120, 0, installed=True, round=7)),
        (120, False, InstallSnapshotReply(1, "S1", 120, len(DATA), installed=False, round=7)),
    ],
)
def test_follower_answers_the_round_of_a_chunk(
    index: int, done: bool, reply: InstallSnapshotReply
) -> None:
    me = state_with_entries_70_to_100()
    assert (
        answer_install_snapshot(
            me, InstallSnapshot(1, "S2", index, 1, VOTERS, 0, DATA, done, round=7)
        )
        == reply
    )
    assert (me.leader_id, me.leader_round, me.first_round) == ("S2", 7, 7)
    assert me.synced_index == (0 if reply.last_included_index == 120 and done else 100), (
        "a replaced log is not on the disk yet"
    )

"""Overload protection, message by message. S1 leads, and can send 1,000 bytes per heartbeat."""

from copy import deepcopy

import pytest
from helpers.raft_network import STANDARD_RULES, RaftNetwork, network_led_by_s1, three_of

from raftcore import Config, ReadMode, Rules
from raftcore.consensus import NodeState, Reason, replication
from raftcore.consensus.extensions.overload import overtakes_data
from raftcore.consensus.node_io import DeadlineReached, Stimulus
from raftcore.vocabulary.basic_types import REPLICATE
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientRequest,
    Entry,
    Message,
    RequestVote,
)

LIMITED = Config(bandwidth_mbps=0.16, heartbeat_ms=50, snapshot_every=0, snapshot_chunk_bytes=4)


def step(network: RaftNetwork, stimulus: Stimulus, follower: str = "S2") -> list:
    """What the leader sends to the follower in response."""
    network.messages.clear()
    network.step("S1", stimulus)
    return network.take_messages(follower)


def heartbeats(network: RaftNetwork, follower: str = "S2") -> list:
    return step(network, DeadlineReached(), follower)


def deliver(network: RaftNetwork, message: Message, follower: str = "S2") -> list:
    """What the leader sends once the follower has answered this message."""
    return step(network, network.request(follower, message), follower)


def write(sequence_num: int, client: str = "C1") -> ClientRequest:
    return ClientRequest(client, sequence_num, Set("x", "1"))


def elect_again(network: RaftNetwork, heard_by: str) -> None:
    network.restart("S1")
    network.elect("S1", heard_by)


# ---- heartbeats overtake data


@pytest.mark.parametrize(
    "message, overtakes",
    [
        (AppendEntries(1, "S1", 0, 0, (), 0), True),
        (AppendEntries(1, "S1", 1, 1, (), 0), False),
        (AppendEntries(1, "S1", 0, 0, (Entry(1),), 0), False),
        (InstallSnapshot(1, "S1", 1, 1, Configuration(), 0, b"", False), False),
        (RequestVote(1, "S1", 0, 0), True),
    ],
)
def test_only_messages_that_name_no_data_overtake_it(message: Message, overtakes: bool) -> None:
    assert overtakes_data(message) == overtakes


def test_a_bare_heartbeat_is_added_only_while_data_is_in_flight() -> None:
    network = network_led_by_s1(config=LIMITED)
    (idle,) = heartbeats(network)
    step(network, write(1))
    assert heartbeats(network) == [
        AppendEntries(1, "S1", 0, 0, (), 0, idle.round + 1),
        AppendEntries(1, "S1", 2, 1, (), 1, idle.round + 1),
    ]


@pytest.mark.parametrize("success", [True, False])
def test_a_bare_reply_confirms_a_read_but_says_nothing_about_the_log(success: bool) -> None:
    network = network_led_by_s1(config=LIMITED)
    network.propose("S1", "slow")
    progress = deepcopy(network.state("S1").progress)
    network.read("S1")
    bare, _ = network.take_messages("S2")
    assert not step(network, AppendEntriesReply(1, "S2", success, round=bare.round))
    assert len(network.served_reads) == 1
    assert network.state("S1").progress == progress


@pytest.mark.parametrize("mode", [ReadMode.READ_INDEX, ReadMode.LEASE])
@pytest.mark.parametrize(
    "reply",
    [
        AppendEntriesReply(1, "S2", True, round=50),
        AppendEntriesReply(1, "S2", True, 1, round=50),
        AppendEntriesReply(2, "S2", False, reason=Reason.STALE_TERM),
        AppendEntriesReply(2, "S2", False, reason=Reason.STALE_TERM, round=50),
        AppendEntriesReply(2, "S9", True, round=50),
        InstallSnapshotReply(1, "S2", 1, round=50),
    ],
)
def test_a_stale_or_foreign_reply_confirms_no_read_or_lease(reply: Message, mode: ReadMode) -> None:
    network = network_led_by_s1(config=LIMITED)
    elect_again(network, "S2 S3")
    network.advance_ms(1_000)
    network.read("S1", mode)
    me = network.state("S1")
    beliefs = deepcopy((me.progress, me.leader_state))
    network.step("S1", reply)
    assert not network.served_reads
    assert (me.progress, me.leader_state) == beliefs


def test_a_follower_that_omits_rounds_gets_only_ordinary_heartbeats() -> None:
    network = network_led_by_s1(config=LIMITED)
    step(network, write(1))
    step(network, AppendEntriesReply(1, "S2", True, 1))
    assert [message.prev_log_index for message in heartbeats(network)] == [2]
    assert [message.prev_log_index for message in heartbeats(network, "S3")] == [0, 2]


@pytest.mark.parametrize(
    "follower, waits", [("S2", False), ("S4", False), ("S5", True), ("S6", False)]
)
def test_only_a_new_voter_that_lags_prolongs_a_change(follower: str, waits: bool) -> None:
    network = three_of(6, LIMITED)
    network.propose("S1", "missed by S2", heard_by="S3")
    network.change_membership("S1", "S1 S2 S3 S4 S5", learners="S6", heard_by="S3")
    leader_state = network.state("S1").leader_state
    target_index = leader_state.change.target_index
    step(network, AppendEntriesReply(1, "S4", True, target_index, round=leader_state.round))
    network.advance_ms(10_000)
    step(network, AppendEntriesReply(1, follower, True, round=leader_state.round))
    heartbeats(network)
    assert (leader_state.change is not None) == waits


# ---- retries are not appended


@pytest.mark.parametrize(
    "requests, entry_count",
    [
        ([write(1), write(1)], 1),
        ([write(1), write(2), write(2)], 2),
        ([write(2), write(1)], 2),
        ([write(1), write(1, "C2"), write(1), write(1, "C2")], 2),
    ],
)
def test_each_waiting_request_is_appended_once(requests: list, entry_count: int) -> None:
    network = network_led_by_s1(config=LIMITED)
    for request in requests:
        network.step("S1", request)
    assert network.state("S1").log.last_index == 1 + entry_count
    assert not network.take_messages("C1")


def test_a_retry_of_a_committed_request_is_appended_so_that_it_is_answered() -> None:
    network = network_led_by_s1(config=LIMITED)
    (append,) = step(network, write(1))
    deliver(network, append)
    step(network, write(1))
    assert network.terms("S1") == "1 1 1"


def test_a_retry_is_appended_in_a_later_term() -> None:
    network = network_led_by_s1(config=LIMITED)
    step(network, write(1))
    elect_again(network, "S2")
    step(network, write(1))
    assert network.terms("S1") == "1 1 2 2"


@pytest.mark.parametrize("server", ["S1", "S2"])
def test_a_refused_request_is_refused_again(server: str) -> None:
    network = network_led_by_s1(config=LIMITED)
    step(network, write(1))
    network.transfer("S1", "S3")
    for _ in range(2):
        assert not network.request(server, write(1, "C2")).ok


# ---- data is sent about once


def start_snapshot(data: bytes) -> tuple[RaftNetwork, InstallSnapshot]:
    """S2 needs a snapshot, whose first chunk is in flight."""
    network = network_led_by_s1(config=LIMITED)
    network.propose("S1", "missed", heard_by="S3")
    network.advance_ms(1_000)
    network.compact("S1", data)
    elect_again(network, "S3")
    (chunk,) = deliver(network, heartbeats(network)[-1])
    return network, chunk


@pytest.mark.parametrize("data", [b"0123", b"0123456789"])
def test_a_chunk_is_repeated_only_after_a_later_message_has_arrived(data: bytes) -> None:
    network, chunk = start_snapshot(data)
    for _ in range(2):
        bare, ordered = heartbeats(network)
        if chunk.done:
            assert ordered == AppendEntries(2, "S1", 2, 1, (), 3, bare.round)
        else:
            assert (ordered.offset, ordered.data) == (4, b"")
        assert not deliver(network, bare)
    deliver(network, ordered)
    assert heartbeats(network)[-1].data == b"0123"
    assert not getattr(heartbeats(network)[-1], "data", b"")


@pytest.mark.parametrize("has_first_chunk, data", [(False, b"late"), (True, b"4567")])
def test_a_newer_snapshot_replaces_only_one_of_which_nothing_arrived(
    has_first_chunk: bool, data: bytes
) -> None:
    network, chunk = start_snapshot(b"0123456789")
    if has_first_chunk:
        deliver(network, chunk)
    network.compact("S1", b"latest")
    deliver(network, heartbeats(network)[-1])
    assert heartbeats(network)[-1].data == data


@pytest.mark.parametrize("losses", [1, 2])
def test_the_first_entries_are_repeated_once_for_each_loss(losses: int) -> None:
    network = RaftNetwork(3, STANDARD_RULES, config=LIMITED)
    network.elect("S1", heard_by="S3")
    for _ in range(losses):
        bare, ordered = heartbeats(network)
        _, later = heartbeats(network)
        assert ordered == AppendEntries(1, "S1", 1, 1, (), 1, bare.round)
        assert not deliver(network, bare)
        (append,) = deliver(network, ordered)
        assert (append.prev_log_index, len(append.entries)) == (0, 1)
        assert not deliver(network, later)


def rewind_next_index(me: NodeState, reply: AppendEntriesReply) -> None:
    replication.handle_append_entries_reply(me, reply)
    progress = me.progress[reply.follower_id]
    if progress.next_index > progress.match_index + 1:
        progress.probe_from(progress.match_index + 1)


@pytest.mark.parametrize("count", [1, 2, 3, 4])
def test_a_rule_that_rewinds_next_index_repeats_nothing_in_flight(count: int) -> None:
    rules = Rules(handle_append_entries_reply=rewind_next_index)
    network = network_led_by_s1(config=LIMITED, rules=rules)
    appends = [step(network, write(number + 1))[0] for number in range(count)]
    assert not deliver(network, appends[0])
    progress = network.state("S1").progress["S2"]
    assert (progress.state, progress.next_index) == (REPLICATE, count + 2)
    assert list(progress.in_flight) == list(range(3, count + 2))


@pytest.mark.parametrize("success", [True, False])
def test_a_leader_whose_rule_steps_down_at_a_reply_sends_nothing_more(success: bool) -> None:
    network = network_led_by_s1(config=LIMITED)
    (append,) = step(network, write(1))
    network.nodes["S1"].rules = Rules(handle_append_entries_reply=lambda me, _: me.step_down())
    reply = AppendEntriesReply(1, "S2", success, 2, prev_log_index=1, round=append.round)
    assert not step(network, reply)
    assert not network.is_leader("S1")
    assert network.commit("S1") == 1


@pytest.mark.parametrize(
    "value_bytes, knows_match, asks_first",
    [(1_000, False, False), (1_001, False, True), (1_001, True, False)],
)
@pytest.mark.parametrize("compacts", [False, True])
def test_a_slow_batch_waits_until_it_is_known_to_fit(
    value_bytes: int, knows_match: bool, asks_first: bool, compacts: bool
) -> None:
    network = network_led_by_s1(config=LIMITED)
    if compacts:
        network.compact("S1")
    entry = network.propose("S1", "x" * value_bytes, heard_by="S3")
    if not knows_match:
        elect_again(network, "S3")
    _, ordered = heartbeats(network)
    (probe,) = deliver(network, ordered)
    if asks_first:
        assert probe == AppendEntries(2, "S1", 1, 1, (), 3, ordered.round)
        assert not deliver(network, ordered), "a duplicate refusal"
        assert [message.prev_log_index for message in heartbeats(network)] == [0, 1]
        (probe,) = deliver(network, probe)
    assert probe.entries[0] == entry

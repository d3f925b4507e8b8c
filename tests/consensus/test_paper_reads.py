"""Reads that bypass the log (thesis ch. 6, §8)."""

import pytest
from helpers.raft_network import STANDARD_RULES, WITHOUT_SNAPSHOTS, RaftNetwork, network_led_by_s1

from raftcore.consensus.node_io import DeadlineReached, ProposalBatch, Saved
from raftcore.consensus.rule_table import Rules
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

READ_INDEX, LEASE, STALE = ReadMode.READ_INDEX, ReadMode.LEASE, ReadMode.STALE


def answers(network: RaftNetwork) -> list[ClientReply]:
    """Removes and returns the messages to clients."""
    return [message for message in network.take_messages("C1") if isinstance(message, ClientReply)]


def ack(network: RaftNetwork, name: str, round_number: int, success: bool = True) -> None:
    """A server answers a message of that round."""
    match_index = network.state("S1").progress[name].match_index
    network.step("S1", AppendEntriesReply(1, name, success, match_index, round=round_number))


def round_of(network: RaftNetwork) -> int:
    leader_state = network.state("S1").leader_state
    assert leader_state
    return leader_state.round


# ---- ReadIndex


def test_read_waits_for_a_majority_to_answer_a_later_round() -> None:
    """Thesis 6.4, step 3."""
    network = network_led_by_s1(5)
    network.advance_ms(10)
    before = round_of(network)
    read = network.read("S1")
    heartbeats = [
        message for message in network.take_messages() if isinstance(message, AppendEntries)
    ]
    assert [message.round for message in heartbeats] == [before + 1] * 4
    ack(network, "S2", before + 1)
    assert network.served_reads == []
    ack(network, "S3", before + 1)

    assert network.served_reads == [("S1", read, 1)]


def test_replies_to_earlier_rounds_confirm_no_read() -> None:
    """Thesis 6.4: they may have been sent before another leader was elected."""
    network = network_led_by_s1(5)
    network.advance_ms(10)
    before = round_of(network)
    network.read("S1")
    for name in ("S2", "S3", "S4", "S5"):
        ack(network, name, before)

    assert network.served_reads == []


def test_repeated_reply_to_a_round_counts_once() -> None:
    """Thesis 6.4 with §5.2."""
    network = network_led_by_s1(5)
    network.read("S1")
    for _ in range(4):
        ack(network, "S2", round_of(network))

    assert network.served_reads == []


def test_refusal_in_the_leaders_term_confirms_the_round() -> None:
    """Thesis 6.4: the follower knows of no later leader, whatever its log."""
    network = network_led_by_s1()
    read = network.read("S1")
    ack(network, "S2", round_of(network), success=False)

    assert network.served_reads == [("S1", read, 1)]


def test_read_does_not_use_a_round_that_was_already_answered() -> None:
    """Thesis 6.4: not even one of the same instant.

    S2 answered before the read arrived, and may follow another leader now.
    """
    network = network_led_by_s1(5, Config(snapshot_every=0, check_quorum=True))
    network.advance_ms(10)
    network.read("S1")
    asked = round_of(network)
    ack(network, "S2", asked)
    network.elect("S3", heard_by="S2 S5")
    network.propose("S3", "new", heard_by="S2 S5")
    assert network.commit("S3") == 3
    late = network.read("S1")
    ack(network, "S4", asked)

    assert late not in [number for _, number, _ in network.served_reads]


def test_reads_in_a_batch_share_one_round_and_need_no_entry() -> None:
    """Thesis 6.4: reads may be batched."""
    network = network_led_by_s1()
    network.advance_ms(10)
    before, entries = round_of(network), network.state("S1").log.last_index
    network.step(
        "S1",
        ProposalBatch(
            tuple(ClientRequest("C1", number, Get("x", READ_INDEX)) for number in (1, 2, 3))
        ),
    )
    assert round_of(network) == before + 1
    network.deliver_between("S1", "S2")

    assert [number for _, number, _ in network.served_reads] == [1, 2, 3]
    assert network.state("S1").log.last_index == entries


def test_deposed_leader_refuses_its_waiting_reads() -> None:
    """Thesis 6.4: a read changes nothing, so clients can retry at once."""
    network = network_led_by_s1()
    read = network.read("S1")
    network.take_messages()
    network.step("S1", AppendEntriesReply(9, "S2", False))

    assert answers(network) == [ClientReply("C1", read, "S1", ok=False, reason=Reason.NOT_LEADER)]
    assert network.served_reads == []


def test_leader_without_a_majority_answers_no_read() -> None:
    """Thesis 6.4, 6.2: it steps down instead."""
    network = network_led_by_s1(5)
    read = network.read("S1")
    for _ in range(4):
        network.advance_ms(100)
        network.messages = [letter for letter in network.messages if letter[1] in ("S2", "C1")]
        network.step("S1", DeadlineReached())
        network.messages = [letter for letter in network.messages if letter[1] in ("S2", "C1")]

    assert network.served_reads == []
    assert [answer.sequence_num for answer in answers(network)] == [read]


def test_read_before_the_first_commit_does_not_wait_for_a_heartbeat() -> None:
    """Thesis 6.4, step 1: its round starts as soon as the leader's no-op is committed."""
    network = RaftNetwork(3, STANDARD_RULES)
    network.step("S1", DeadlineReached())
    network.take_messages()
    network.step("S1", RequestVoteReply(1, "S2", vote_granted=True))
    read = network.read("S1")
    network.deliver_between(*network.members)

    assert network.served_reads == [("S1", read, 1)]


def test_read_still_waits_if_a_wrong_rule_commits_an_entry_of_an_earlier_term() -> None:
    """Thesis 6.4, step 1: only a commit in its own term tells the leader all that is committed."""
    network = RaftNetwork(3, logs={"S1": "1 1"}, term=1)
    network.elect("S1", heard_by="S2")
    read = network.read("S1")
    network.nodes["S1"].rules = Rules(advance_commit_index=lambda me: me.commit_to(1))
    network.heartbeat("S1", heard_by="S2")
    assert network.commit("S1") == 1
    assert network.served_reads == []

    network.nodes["S1"].rules = STANDARD_RULES
    network.propose("S1", "new", heard_by="S2")
    assert network.served_reads == [("S1", read, 3)]


def test_learners_do_not_confirm_reads() -> None:
    """Thesis 6.4 with 4.2.1."""
    network = network_led_by_s1(
        5, configuration=Configuration(("S1", "S2", "S3"), learners=("S4", "S5"))
    )
    read = network.read("S1")
    for name in ("S4", "S5"):
        ack(network, name, round_of(network))
    assert network.served_reads == []
    ack(network, "S2", round_of(network))

    assert network.served_reads == [("S1", read, 1)]


def test_single_server_answers_reads_at_once() -> None:
    """Thesis 6.4."""
    network = network_led_by_s1(1)
    read = network.read("S1")

    assert network.served_reads == [("S1", read, 1)]


# ---- leases


@pytest.mark.parametrize(
    "waited_ms, at_once", [(0, True), (136, True), (150 / 1.1, False), (137, False)]
)
def test_lease_lasts_for_the_shortest_timeout_less_clock_drift(
    waited_ms: float, at_once: bool
) -> None:
    """Thesis 6.4.1: from when the round was sent that a majority answered; 150 / 1.1 is 136.4."""
    network = network_led_by_s1()
    network.advance_ms(waited_ms)
    read = network.read("S1", LEASE)

    assert (network.served_reads == [("S1", read, 1)]) is at_once


def test_lease_needs_leader_stickiness() -> None:
    """Thesis 6.4.1 with 4.2.3: without it a disruptive server could win at once."""
    network = network_led_by_s1(
        config=Config(snapshot_every=0, pre_vote=True, check_quorum=True, leader_guard=False)
    )
    network.read("S1", LEASE)

    assert network.served_reads == []


def test_leadership_transfer_ends_the_lease() -> None:
    """Thesis 6.4.1, 3.10: the target's election waits for no timeout, and the end of the transfer
    does not restore the lease.
    """
    network = network_led_by_s1()
    network.transfer("S1", "S2")
    network.messages.clear()
    network.read("S1", LEASE)
    for _ in range(4):
        network.advance_ms(100)
        network.heartbeat("S1", heard_by="S3")
    assert network.is_leader("S1")
    leader_state = network.state("S1").leader_state
    assert leader_state
    assert leader_state.transfer is None
    network.served_reads.clear()
    network.read("S1", LEASE)

    assert network.served_reads == []


def test_new_and_deposed_leaders_have_no_lease() -> None:
    """Thesis 6.4.1."""
    network = RaftNetwork(3, STANDARD_RULES, config=WITHOUT_SNAPSHOTS)
    network.advance_ms(300)
    network.campaign("S1")
    network.step("S1", PreVoteReply(0, 1, "S2", vote_granted=True, asked_ms=network.now_ms))
    network.step("S1", RequestVoteReply(1, "S2", vote_granted=True))
    assert network.is_leader("S1")
    network.step("S1", AppendEntriesReply(1, "S2", True, 1, round=0))
    assert network.commit("S1") == 1
    network.messages.clear()
    network.read("S1", LEASE)
    assert network.served_reads == []
    network.deliver_between("S1", "S2")
    network.step("S1", AppendEntriesReply(2, "S2", False))
    network.messages.clear()
    network.read("S1", LEASE)

    assert [answer.reason for answer in answers(network)] == [Reason.NOT_LEADER]


@pytest.mark.parametrize("rate, lasts_ms", [(2, 68), (0.5, 272)])
def test_lease_is_measured_by_the_leaders_clock(rate: float, lasts_ms: float) -> None:
    """Thesis 6.4.1: so a clock that is slower than allowed breaks it."""
    network = network_led_by_s1()
    network.state("S1").set_clock_rate(rate, network.now_ms)
    network.heartbeat("S1", heard_by="S2")
    network.advance_ms(lasts_ms)
    network.read("S1", LEASE)
    assert len(network.served_reads) == 1
    network.advance_ms(1)
    network.read("S1", LEASE)

    assert len(network.served_reads) == 1


AT_THE_EDGE = [(0.9091, 1.0, False), (0.9090, 1.0, True), (1.0, 1.1, False), (1.0, 1.101, True)]


@pytest.mark.parametrize("leaders_rate, voters_rate, old_value", AT_THE_EDGE)
def test_lease_is_safe_exactly_up_to_max_clock_drift(
    leaders_rate: float, voters_rate: float, old_value: bool
) -> None:
    """Thesis 6.4.1: with a drift of a tenth, a lease is safe at rates of 1/1.1 and 1.1, and unsafe
    just beyond.
    """
    network = network_led_by_s1()
    for name, rate in (("S1", leaders_rate), ("S2", voters_rate), ("S3", voters_rate)):
        network.state(name).set_clock_rate(rate, network.now_ms)
    network.heartbeat("S1", heard_by="S2 S3")
    network.advance_ms(150 / voters_rate + 0.001)  # their leader stickiness has just ended
    network.elect("S2", heard_by="S3")
    network.propose("S2", "new", heard_by="S3")
    assert network.commit("S2") == 3
    network.read("S1", LEASE)

    assert bool(network.served_reads) is old_value


# ---- other reads


@pytest.mark.parametrize("mode", [READ_INDEX, LEASE, ReadMode.LOG])
def test_follower_answers_only_stale_reads_and_names_the_leader(mode: ReadMode) -> None:
    """§8."""
    network = network_led_by_s1()
    read = network.read("S2", mode)

    assert answers(network) == [
        ClientReply("C1", read, "S2", ok=False, leader_id="S1", reason=Reason.NOT_LEADER)
    ]
    assert network.served_reads == []


def test_log_read_is_an_ordinary_entry() -> None:
    """§8, thesis 6.4."""
    network = network_led_by_s1()
    network.step("S1", ClientRequest("C1", 1, Get("x", ReadMode.LOG)))
    network.deliver_between("S1", "S2")

    assert network.applied["S1"][-1].command == Get("x", ReadMode.LOG)
    assert network.served_reads == []


def test_read_does_not_wait_for_the_leaders_disk() -> None:
    """Thesis 6.4: a read index is known to be committed, whatever the leader's disk does."""
    network = network_led_by_s1()
    network.nodes["S1"].step(ClientRequest("C1", 7, Set("x", "1")), network.now_ms)
    read = network.read("S1")
    ack(network, "S2", round_of(network))
    assert network.served_reads == [("S1", read, 1)]
    network.step("S1", Saved())

    assert network.commit("S1") == 1

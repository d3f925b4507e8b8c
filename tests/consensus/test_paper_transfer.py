"""Leadership transfer (thesis 3.10)."""

import pytest
from helpers.raft_network import RaftNetwork, network_led_by_s1

from raftcore.consensus.extensions.transfer import why_no_transfer
from raftcore.consensus.leader_state import LeaderTransfer
from raftcore.consensus.node_io import DeadlineReached, ProposeTransfer
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import TransferEnded, TransferStarted
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientRequest,
    RequestVote,
)
from raftcore.vocabulary.reasons import Reason


def ends(network: RaftNetwork) -> list[bool]:
    """How each transfer ended."""
    return [event.done for event in network.events_of(TransferEnded)]


def let_time_out(network: RaftNetwork, heard_by: str) -> None:
    """Let the longest election timeout pass, with heartbeats to these servers."""
    for _ in range(3):
        network.advance_ms(100)
        network.heartbeat("S1", heard_by)


def test_up_to_date_target_is_elected_at_once() -> None:
    """3.10, 4.2.3: leader stickiness does not apply to an election that the leader asked for."""
    network = network_led_by_s1(5)
    network.transfer("S1", "S3")
    assert network.messages == [("S1", "S3", TimeoutNow(1, "S1", round=2, answered=2))]
    network.deliver_between(*network.members)

    assert network.is_leader("S3")
    assert network.state("S3").current_term == 2
    assert network.state("S1").leader_id == "S3"
    assert ends(network) == [True]


def test_transfer_is_cancelled_after_an_election_timeout() -> None:
    """3.10: the target may be down or cut off."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.advance_ms(100)
    network.heartbeat("S1", heard_by="S2")
    network.advance_ms(199)
    network.heartbeat("S1", heard_by="S2")
    assert ends(network) == []
    network.advance_ms(1)
    network.heartbeat("S1", heard_by="S2")

    assert ends(network) == [False]
    assert network.is_leader("S1")
    network.propose("S1", "new", heard_by="S2")
    assert network.commit("S1") == 2


def test_cancelled_transfer_can_be_requested_again() -> None:
    """3.10."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    assert "already" in why_no_transfer(network.state("S1"), "S3")
    let_time_out(network, heard_by="S2")
    network.transfer("S1", "S2")
    network.deliver_between("S1", "S2", "S3")

    assert network.is_leader("S2")
    assert ends(network) == [False, True]


def test_transfer_to_another_target_replaces_the_current_one() -> None:
    """3.10; etcd's raft does the same."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.take_messages()
    network.advance_ms(290)
    network.transfer("S1", "S2")

    assert network.messages == [("S1", "S2", TimeoutNow(1, "S1", round=3, answered=2))], (
        "a new round: the call to S3 is void"
    )
    assert [(event.target, event.done) for event in network.events_of(TransferEnded)] == [
        ("S3", False)
    ]
    assert network.state("S1").leader_state.transfer == LeaderTransfer(
        "S2", network.now_ms + 300
    ), "it has a whole election timeout again"
    network.deliver_between(*network.members)
    assert network.is_leader("S2")
    assert ends(network) == [False, True]


def test_repeated_target_changes_nothing() -> None:
    """A request may wait for the disk while another one is accepted."""
    network = network_led_by_s1(
        4, configuration=Configuration(("S1", "S2", "S3"), learners=("S4",))
    )
    network.transfer("S1", "S3")
    under_way = network.state("S1").leader_state.transfer
    network.transfer("S1", "S3")
    network.transfer("S1", "S4")

    assert network.state("S1").leader_state.transfer is under_way
    assert [(event.target, event.done) for event in network.events_of(TransferEnded)] == [
        ("S4", False)
    ]
    network.transfer("S1", "S1")
    network.transfer("S1", "S1")
    assert [event.target for event in network.events_of(TransferEnded)] == ["S4", "S3"]


def test_later_leadership_accepts_commands_after_a_cancelled_transfer() -> None:
    """3.10: a transfer ends with its leadership (hashicorp/raft#696)."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.take_messages()
    network.advance_ms(300)
    network.elect("S2", heard_by="S1 S3")
    network.advance_ms(300)
    network.elect("S1", heard_by="S2 S3")
    at = network.commit("S1")
    network.propose("S1", "new", heard_by="S2 S3")

    assert network.commit("S1") == at + 1


def test_timeout_now_of_an_earlier_term_is_ignored() -> None:
    """3.10: it was in flight when the leader was deposed."""
    network = network_led_by_s1()
    network.request("S2", AppendEntries(5, "S3", 1, 1, (), 1))
    network.step("S2", TimeoutNow(1, "S1"))

    assert network.state("S2").role is FOLLOWER
    assert network.state("S2").current_term == 5
    assert network.take_messages() == []


def test_repeated_timeout_now_starts_one_election() -> None:
    """3.10: the leader repeats it, and the network may duplicate it."""
    network = network_led_by_s1()
    network.transfer("S1", "S2")
    (call,) = network.take_messages("S2")
    for _ in range(3):
        network.step("S2", call)

    assert network.state("S2").role is CANDIDATE
    assert network.state("S2").current_term == 2
    asks = [message for message in network.take_messages() if isinstance(message, RequestVote)]
    assert [request.transferred for request in asks] == [True, True]


def test_timeout_now_after_a_cancelled_transfer_loses_no_commit() -> None:
    """3.10, §5.4.1: a target that has heard nothing since starts an election, and wins only with
    all committed entries.
    """
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    (call,) = network.take_messages("S3")
    let_time_out(network, heard_by="S2")
    network.propose("S1", "since then", heard_by="S2")
    assert network.commit("S1") == 2
    network.step("S3", call)
    network.deliver_between("S1", "S2", "S3")

    assert not network.is_leader("S3")
    network.advance_ms(300)
    network.elect("S2", heard_by="S1 S3")
    assert network.terms("S2").startswith("1 1")


def test_lost_timeout_now_is_resent_with_the_next_heartbeat() -> None:
    """3.10: whichever of the two arrives first."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.take_messages()
    network.step("S1", DeadlineReached())
    for message in reversed(network.take_messages("S3")):
        network.step("S3", message)

    assert network.state("S3").role is CANDIDATE


def test_rounds_start_again_with_each_leadership() -> None:
    """3.10."""
    network = network_led_by_s1()
    for _ in range(5):
        network.heartbeat("S1", heard_by="S2 S3")
    network.advance_ms(300)
    network.elect("S2", heard_by="S1 S3")
    network.transfer("S2", "S3")
    network.deliver_between("S2", "S1", "S3")

    assert network.is_leader("S3")


@pytest.mark.parametrize("learners", ["S3", ""])
def test_transfer_is_cancelled_if_the_target_loses_its_vote(learners: str) -> None:
    """3.10, 4.2.1, 4.2.2."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    (call,) = network.take_messages("S3")
    network.change_membership("S1", "S1 S2", learners, heard_by="S2 S3")
    assert ends(network) == [False]
    network.heartbeat("S1", heard_by="S2 S3")
    network.step("S3", call)

    assert network.state("S3").role is FOLLOWER
    assert network.state("S3").current_term == 1
    assert network.is_leader("S1")


def test_isolated_leader_completes_no_transfer() -> None:
    """3.10, 6.2: it steps down and must not report success."""
    network = network_led_by_s1()
    network.propose("S1", "new")
    network.advance_ms(100)
    network.transfer("S1", "S3")
    network.advance_ms(200)
    network.heartbeat("S1", heard_by="")

    assert network.state("S1").role is FOLLOWER
    assert ends(network) == [False]


def test_new_leader_has_all_accepted_entries() -> None:
    """3.10: no entry is lost by a transfer."""
    network = network_led_by_s1(5)
    entry = network.propose("S1", "uncommitted", heard_by="S3")
    network.transfer("S1", "S3")
    network.deliver_between(*network.members)

    assert network.is_leader("S3")
    assert network.state("S3").log.entries[1] == entry
    assert network.commit("S3") == 3


def test_transfer_is_done_only_if_the_target_leads() -> None:
    """3.10: the old leader learns of the later term first, and then who leads it."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.take_messages()
    network.advance_ms(200)
    network.campaign("S2", heard_by="S3")
    assert network.is_leader("S2")
    network.step("S1", AppendEntriesReply(2, "S3", False, reason=Reason.STALE_TERM))
    assert network.state("S1").role is FOLLOWER
    assert ends(network) == [], "nobody knows yet"
    network.heartbeat("S2", heard_by="S1 S3")
    assert ends(network) == [False]
    network.heartbeat("S2", heard_by="S1 S3")

    assert [
        (event.server, event.target, event.done) for event in network.events_of(TransferEnded)
    ] == [("S1", "S3", False)]


def test_re_elected_leader_reports_a_failed_transfer() -> None:
    """3.10."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.step("S1", AppendEntriesReply(2, "S3", False, reason=Reason.STALE_TERM))
    network.advance_ms(300)
    network.elect("S1", heard_by="S2")

    assert ends(network) == [False]


def test_target_may_lose_the_election() -> None:
    """3.10: a transfer is an election like any other."""
    network = network_led_by_s1(5)
    network.transfer("S1", "S3")
    network.deliver_between("S1", "S3")
    assert not any(network.is_leader(name) for name in network.members)
    network.advance_ms(300)
    network.elect("S2", heard_by=network.all)

    assert network.state("S3").leader_id == "S2"
    assert ends(network) == [False]


@pytest.mark.parametrize(
    "asked, target, why",
    [
        ("S2", "S3", "not the leader"),
        ("S1", "S1", "already the leader"),
        ("S1", "S4", "learner"),
        ("S1", "S9", "not a voter"),
    ],
)
def test_impossible_transfer_is_refused(asked: str, target: str, why: str) -> None:
    """3.10."""
    network = network_led_by_s1(
        4, configuration=Configuration(("S1", "S2", "S3"), learners=("S4",))
    )
    assert why in why_no_transfer(network.state(asked), target)
    network.step(asked, ProposeTransfer(target))

    assert network.events_of(TransferStarted) == []


def test_server_without_a_vote_ignores_timeout_now() -> None:
    """3.10 with 4.2.1."""
    network = network_led_by_s1(
        4, configuration=Configuration(("S1", "S2", "S3"), learners=("S4",))
    )
    network.step("S4", TimeoutNow(1, "S1"))

    assert network.state("S4").role is FOLLOWER
    assert network.state("S4").current_term == 1


def test_late_reply_of_the_target_ends_nothing_twice() -> None:
    """3.10."""
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.deliver_between("S1", "S2", "S3")
    network.step("S1", AppendEntriesReply(1, "S3", True, 1))

    assert ends(network) == [True]
    assert network.state("S1").role is FOLLOWER


def test_read_after_a_cancelled_transfer_waits_for_a_later_round() -> None:
    """Thesis 6.4: an entry that was sent before the read has the number of the round that the
    cancellation began.
    """
    network = network_led_by_s1()
    network.transfer("S1", "S3")
    network.transfer("S1", "S1")
    network.take_messages()
    network.step("S1", ClientRequest("C1", 9, Set("x", "new")))
    (append,) = [
        message for message in network.take_messages("S2") if isinstance(message, AppendEntries)
    ]
    read = network.read("S1")
    network.step("S1", network.request("S2", append))
    assert network.served_reads == []
    network.heartbeat("S1", heard_by="S2")

    assert [number for _, number, _ in network.served_reads] == [read]

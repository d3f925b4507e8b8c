"""A TimeoutNow (thesis 3.10) that arrives after its transfer was cancelled, while S1 remains the
leader.
"""

import pytest
from helpers.raft_network import RaftNetwork, network_led_by_s1

from raftcore import PRODUCTION, Cluster
from raftcore.consensus.node_io import DeadlineReached
from raftcore.vocabulary.basic_types import FOLLOWER
from raftcore.vocabulary.events import TransferEnded
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.messages import AppendEntriesReply


def give_up(play: RaftNetwork) -> None:
    """S3 does not answer, so S1 cancels the transfer after the longest election timeout."""
    for _ in range(3):
        play.advance_ms(100)
        play.heartbeat("S1", heard_by="S2")
    assert [event.done for event in play.events_of(TransferEnded)] == [False]


def test_restarted_server_ignores_timeout_now_until_it_hears_the_leader() -> None:
    """3.10: it has forgotten which rounds it received, and the transfer may have been cancelled
    since.
    """
    play = network_led_by_s1()
    play.transfer("S1", "S3")
    (call,) = play.take_messages("S3")
    give_up(play)
    play.restart("S3")
    play.step("S3", call)

    assert (play.state("S3").role, play.state("S3").current_term) == (FOLLOWER, 1)
    play.transfer("S1", "S3")
    play.heartbeat("S1", heard_by="S2 S3")
    play.heartbeat("S1", heard_by="S2 S3")
    assert play.is_leader("S3"), "a call that is still wanted is repeated"


def test_server_ignores_timeout_now_after_its_election_timeout() -> None:
    """3.10: the request is as late as the missing heartbeats."""
    play = network_led_by_s1()
    play.transfer("S1", "S3")
    (call,) = play.take_messages("S3")
    give_up(play)
    play.campaign("S3")
    play.step("S3", call)

    assert (play.state("S3").role, play.state("S3").current_term) == (FOLLOWER, 1)
    assert play.is_leader("S1")


@pytest.mark.parametrize("restarts", [False, True])
def test_late_timeout_now_is_ignored_although_late_heartbeats_precede_it(restarts: bool) -> None:
    """3.10: the heartbeats and requests of the same rounds arrive together, after the leader has
    cancelled.
    """
    play = network_led_by_s1()
    play.transfer("S1", "S3")
    late = play.take_messages("S3")
    for _ in range(5):
        play.advance_ms(50)
        play.step("S1", DeadlineReached())
        late += play.take_messages("S3")
        play.deliver_between("S1", "S2")
    play.advance_ms(50)
    play.heartbeat("S1", heard_by="S2")
    assert [event.done for event in play.events_of(TransferEnded)] == [False]
    if restarts:
        play.restart("S3")
    else:
        play.campaign("S3")
    for message in late:
        play.step("S3", message)

    assert (play.state("S3").role, play.state("S3").current_term) == (FOLLOWER, 1)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("delay_ms", [320, 500, 1_000])
def test_transfer_over_a_slow_link_fails_and_the_leader_stays(
    delay_ms: float, restarts: bool
) -> None:
    cluster = Cluster(3, seed=1, config=PRODUCTION)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.run_for(300)
    leader = cluster.leader or ""
    target = next(name for name in cluster.server_ids if name != leader)
    cluster.set_link(leader, target, delay_ms=(delay_ms, delay_ms))
    cluster.transfer_leadership(target)
    if restarts:
        cluster.crash(target)
        cluster.restart(target)
    cluster.run_for(2_000)

    assert [event.done for event in cluster.trace if isinstance(event, TransferEnded)] == [False]
    assert cluster.leader == leader
    assert cluster.view.servers[leader].current_term == 1


@pytest.mark.parametrize("cancelled", [False, True])
def test_any_message_after_a_cancelled_transfer_invalidates_its_timeout_now(
    cancelled: bool,
) -> None:
    """3.10: an entry is enough, without a heartbeat in between."""
    play = network_led_by_s1()
    play.transfer("S1", "S3")
    (call,) = play.take_messages("S3")
    if cancelled:
        play.transfer("S1", "S1")
    else:
        play.advance_ms(290)
        play.step("S1", DeadlineReached())
        call = next(
            message for message in play.take_messages("S3") if isinstance(message, TimeoutNow)
        )
        play.advance_ms(10)
        play.step("S1", AppendEntriesReply(1, "S2", True, 1))
    assert [event.done for event in play.events_of(TransferEnded)] == [False]
    play.propose("S1", "new", heard_by="S2 S3")
    assert play.commit("S1") == 2
    play.step("S3", call)

    assert (play.state("S3").role, play.state("S3").current_term) == (FOLLOWER, 1)
    assert play.is_leader("S1")

"""Snapshots (§7) to a follower while the leader commits and compacts, and replies are late."""

import pytest
from helpers.raft_network import RaftNetwork
from helpers.snapshots import DATA, IN_CHUNKS, chunks, s3_lags
from msgspec.structs import replace

from raftcore.consensus.node_io import DeadlineReached
from raftcore.vocabulary.events import SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshotReply
from raftcore.vocabulary.messages import AppendEntriesReply


def test_chunks_are_resent_only_after_a_reply_to_a_later_round() -> None:
    """§7: otherwise late replies would send the same chunks many times.

    A reply to a later round means that a crash has lost them.
    """
    network = s3_lags()
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.take_messages()
    leader_state = network.state("S1").leader_state
    assert leader_state
    known = leader_state.round
    for offset in (4, 8, 4, 0):
        network.step("S1", InstallSnapshotReply(1, "S3", 10, offset, installed=False, round=known))
    assert chunks(network) == [(4, b"4567", False), (8, b"89", True)]

    network.step("S1", DeadlineReached())
    assert chunks(network) == [(10, b"", False)]
    network.step(
        "S1", InstallSnapshotReply(1, "S3", 10, 0, installed=False, round=leader_state.round)
    )
    assert chunks(network) == [(0, b"0123", False)]


def lagging_under_load(entries: int) -> RaftNetwork:
    """S3 holds the first of three chunks of a snapshot up to index 10.

    S1 has committed more entries since, in windows of two.
    """
    network = s3_lags(
        replace(IN_CHUNKS, max_entries_per_message=2, max_messages_in_flight=1), compacted=8
    )
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    (first,) = network.take_messages("S3")
    network.step("S1", network.request("S3", first))
    more(network, entries)
    return network


def more(network: RaftNetwork, entries: int) -> None:
    """S1 commits more entries with S2 and compacts its log."""
    for number in range(entries):
        network.propose("S1", f"more {number}", heard_by="S2")
    network.heartbeat("S1", heard_by="S2")
    network.compact("S1", DATA)


def test_entries_after_a_snapshot_in_flight_are_kept_for_the_follower() -> None:
    """§7: otherwise the snapshot would be outdated on arrival, and so would the next one
    (openraft#1706).
    """
    network = lagging_under_load(6)
    assert network.state("S1").log.base_index == 10
    for _ in range(2):  # The first heartbeat reveals that the second chunk was lost.
        network.heartbeat("S1", heard_by="S3")

    assert [event.last_included_index for event in network.events_of(SnapshotInstalled)] == [10]
    assert network.state("S3").log.last_index == 16


def test_entries_after_an_installed_snapshot_are_kept_until_the_follower_has_caught_up() -> None:
    """§7: the leader compacts its log again while the follower catches up."""
    network = lagging_under_load(5)
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 0, installed=True))
    more(network, 1)
    assert network.state("S1").log.base_index == 10
    network.step("S1", AppendEntriesReply(1, "S3", True, 14))
    more(network, 1)
    assert network.state("S1").log.base_index == 14
    network.step("S1", AppendEntriesReply(1, "S3", True, 17))
    more(network, 1)
    more(network, 3)

    assert network.state("S1").log.base_index == 19, (
        "the follower had caught up: it is one of many that may be down"
    )


@pytest.mark.parametrize("entries, kept_from", [(6, 10), (7, 15)])
def test_entries_kept_for_a_follower_are_bounded_by_what_could_have_been_sent(
    entries: int, kept_from: int
) -> None:
    """§7: three chunks take three round trips, in each of which two entries could
    have been sent.
    """
    assert lagging_under_load(entries).state("S1").log.base_index == kept_from

"""Log compaction and InstallSnapshot (§7, Figure 13).

S1 leads, S2 has everything, and S3 lacks entries that S1 has compacted.
"""

import pytest
from helpers.raft_network import STANDARD_RULES, WITHOUT_SNAPSHOTS, RaftNetwork, network_led_by_s1
from helpers.snapshots import DATA, IN_CHUNKS, REPEATED_CHUNKS, VOTERS, chunks, s3_lags
from hypothesis import given
from hypothesis import strategies as st

from raftcore.consensus.node_io import DeadlineReached, SnapshotReady
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT
from raftcore.vocabulary.events import SnapshotInstalled, SnapshotTaken
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, Snapshot


def chunk(
    offset: int, data: bytes, last: tuple[int, int] = (10, 1), term: int = 1, done: bool = False
) -> InstallSnapshot:
    return InstallSnapshot(term, "S1", *last, VOTERS, offset, data, done)


def whole(index: int, term: int, configuration: Configuration = VOTERS) -> InstallSnapshot:
    return InstallSnapshot(5, "S2", index, term, configuration, 0, DATA, done=True)


def has_caught_up(network: RaftNetwork, name: str = "S3", leader: str = "S1") -> bool:
    return (
        network.snapshots[name] == network.snapshots[leader]
        and network.state(name).log.last_index == network.state(leader).log.last_index
    )


# ---- taking a snapshot


def test_snapshot_has_last_index_term_and_configuration() -> None:
    """§7, Figure 12."""
    network = RaftNetwork(1, STANDARD_RULES, {"S1": "1 2"}, term=2, config=WITHOUT_SNAPSHOTS)
    network.campaign("S1")
    network.propose("S1", "new")
    network.compact("S1", DATA)

    assert network.snapshots["S1"] == Snapshot(4, 3, Configuration(("S1",)), DATA)
    assert network.disks["S1"] == (HardState(3, "S1"), [])
    assert [
        (event.last_included_index, event.last_included_term)
        for event in network.events_of(SnapshotTaken)
    ] == [(4, 3)]


def test_snapshot_keeps_later_entries() -> None:
    """§7."""
    network = network_led_by_s1()
    network.propose("S1", "kept")
    network.compact("S1")

    assert network.commit("S1") == 1
    assert (
        network.disks["S1"][1]
        == network.state("S1").log.entries[-1:]
        == [network.state("S1").log.entries[-1]]
    )
    assert network.state("S1").log.last_index == 2


def test_snapshot_has_the_configuration_of_its_last_index() -> None:
    """§7, §6: a later configuration may not be committed."""
    network = network_led_by_s1()
    network.change_membership("S1", "S1 S2")
    network.compact("S1")

    assert network.voters("S1") == "S1 S2"
    assert network.snapshots["S1"] == Snapshot(1, 1, VOTERS, b"data")
    network.restart("S1")
    assert network.voters("S1") == "S1 S2", "the entry is in the log, and holds from there"


def test_older_snapshot_data_is_ignored() -> None:
    """§7."""
    network = s3_lags()
    network.step("S1", SnapshotReady(9, b"older"))

    assert network.snapshots["S1"] == Snapshot(10, 1, VOTERS, DATA)


def test_restarted_server_continues_after_its_snapshot() -> None:
    """§7."""
    network = s3_lags()
    network.restart("S1")

    state = network.state("S1")
    assert (state.commit_index, state.last_applied, state.log.base_index, state.log.last_term) == (
        10,
        10,
        10,
        1,
    )
    network.advance_ms(300)
    network.elect("S1", heard_by="S2")
    assert [entry.term for entry in network.applied["S1"]] == [2]


def test_election_restriction_works_with_a_compacted_log() -> None:
    """§5.4.1, §7: the term of the last entry is the snapshot's."""
    network = s3_lags()
    network.restart("S1")
    network.advance_ms(300)
    shorter, older, same = (
        network.request("S1", RequestVote(term, "S3", *end))
        for term, end in ((2, (9, 1)), (3, (12, 0)), (4, (10, 1)))
    )

    assert [
        reply.vote_granted
        for reply in (shorter, older, same)
        if isinstance(reply, RequestVoteReply)
    ] == [False, False, True]


def test_append_that_overlaps_compacted_entries_succeeds() -> None:
    """§5.3, §7: compacted entries were committed, so the leader has the same ones."""
    network = s3_lags()
    entries = tuple(network.state("S2").log.entries[2:])
    network.restart("S1")
    answer = network.request("S1", AppendEntries(2, "S2", 2, 1, (*entries, Entry(2)), 11))

    assert isinstance(answer, AppendEntriesReply)
    assert (answer.success, answer.match_index) == (True, 11)
    assert network.commit("S1") == 11
    assert network.state("S1").log.entries == [Entry(2)]


# ---- sending it


def test_follower_gets_a_snapshot_if_its_next_entry_is_compacted() -> None:
    """§7."""
    network = s3_lags()
    network.heartbeat("S1", heard_by="S3")

    assert has_caught_up(network)
    assert network.state("S1").progress["S3"].state is REPLICATE
    assert network.state("S1").progress["S3"].match_index == 10
    (event,) = network.events_of(SnapshotInstalled)
    assert (event.server, event.last_included_index, event.kept, event.data) == (
        "S3",
        10,
        False,
        DATA,
    )


def test_follower_that_is_slightly_behind_needs_no_snapshot() -> None:
    """§7: the leader keeps some entries before its snapshot."""
    network = network_led_by_s1()
    for number in range(9):
        network.propose("S1", str(number), heard_by="S2 S3" if number < 6 else "S2")
    network.compact("S1")
    network.heartbeat("S1", heard_by="S3")

    assert network.state("S3").log.last_index == 10
    assert network.events_of(SnapshotInstalled) == []


def test_entries_follow_an_installed_snapshot() -> None:
    """§7."""
    network = s3_lags()
    for value in "ab":
        network.propose("S1", value, heard_by="S2")
    network.heartbeat("S1", heard_by="S3")
    network.heartbeat("S1", heard_by="S3")

    assert has_caught_up(network)
    assert network.applied["S3"] == network.applied["S1"][-2:]
    assert network.commit("S3") == 12


def test_installed_snapshot_counts_for_commitment() -> None:
    """§7, §5.3: the follower holds everything that it covers."""
    network = network_led_by_s1(5, IN_CHUNKS)
    for number in range(9):
        network.propose("S1", str(number), heard_by="S2 S3")
    network.compact("S1", DATA)
    network.propose("S1", "new", heard_by="S2")
    assert network.commit("S1") == 10
    network.heartbeat("S1", heard_by="S4")

    assert network.commit("S1") == 11


def test_chunks_are_sent_one_at_a_time_and_resent_with_heartbeats() -> None:
    """§7: each chunk is an RPC and acts as a heartbeat."""
    network = s3_lags(REPEATED_CHUNKS)
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    assert chunks(network) == [(0, b"0123", False)]
    network.propose("S1", "new", heard_by="S2")
    assert chunks(network) == []
    network.step("S1", DeadlineReached())
    assert chunks(network) == [(0, b"0123", False)]
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 8, installed=False))
    assert chunks(network) == [(8, b"89", True)]


def test_newer_snapshot_does_not_interrupt_a_transfer() -> None:
    """§7: otherwise a busy leader would never finish."""
    network = s3_lags()
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    (first,) = network.take_messages("S3")
    network.step("S1", network.request("S3", first))
    network.propose("S1", "new", heard_by="S2")
    network.compact("S1", b"newer data")
    network.heartbeat("S1", heard_by="S3")
    network.heartbeat("S1", heard_by="S3")

    assert [event.last_included_index for event in network.events_of(SnapshotInstalled)] == [10]
    assert network.state("S3").log.last_index == 11


def test_duplicate_reply_does_not_resend_a_chunk() -> None:
    """§7: otherwise one duplicate would double all further chunks."""
    network = s3_lags()
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.take_messages()
    for _ in range(3):
        network.step("S1", InstallSnapshotReply(1, "S3", 10, 4, installed=False))

    assert chunks(network) == [(4, b"4567", False)]


def test_reply_about_an_older_snapshot_does_not_end_a_newer_one() -> None:
    """§7."""
    network = s3_lags()
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 4, installed=False))
    network.step("S1", InstallSnapshotReply(1, "S3", 4, 0, installed=True))
    network.step("S1", InstallSnapshotReply(1, "S3", 9, 8, installed=False))

    progress = network.state("S1").progress["S3"]
    assert (progress.state, progress.match_index, progress.offset) == (SNAPSHOT, 4, 4)


# ---- installing it

LOGS = [
    # the log, the snapshot's end, what is left of the log, and whether it was kept
    ("", (3, 2), "", False),
    ("1 1", (3, 2), "", False),
    ("1 1 2", (3, 2), "", True),
    ("1 1 2 2 3", (3, 2), "2 3", True),
    ("1 1 1 1 1", (3, 2), "", False),  # a conflict: nothing that follows can be trusted
    ("1 1 3 3", (3, 2), "", False),
]


@pytest.mark.parametrize("log, last, left, kept", LOGS)
def test_matching_log_keeps_its_suffix_and_any_other_is_replaced(
    log: str, last: tuple[int, int], left: str, kept: bool
) -> None:
    """Figure 13, steps 6 and 7."""
    network = RaftNetwork(3, logs={"S1": log}, term=4)
    answer = network.request("S1", whole(*last))

    assert answer == InstallSnapshotReply(5, "S1", 3, 0, installed=True)
    assert network.terms("S1") == left
    assert network.disks["S1"] == (HardState(5), network.state("S1").log.entries)
    assert network.snapshots["S1"] == Snapshot(*last, VOTERS, DATA)
    assert (network.commit("S1"), network.state("S1").last_applied) == (3, 3)
    assert [event.kept for event in network.events_of(SnapshotInstalled)] == [kept]
    follow_on = network.request("S1", AppendEntries(5, "S2", 3, 2, (Entry(5),), 4))
    assert isinstance(follow_on, AppendEntriesReply)
    assert follow_on.success
    assert network.commit("S1") == 4


@pytest.mark.parametrize("index", [1, 2, 3])
def test_old_snapshot_does_not_shorten_the_log(index: int) -> None:
    """§7: the receiver retains the entries that follow."""
    network = RaftNetwork(3, logs={"S1": "1 1 1 1 1"}, term=1)
    network.request("S1", AppendEntries(1, "S2", 3, 1, (), 3))
    answer = network.request("S1", whole(index, 1))

    assert answer == InstallSnapshotReply(5, "S1", index, 0, installed=True)
    assert network.terms("S1") == "1 1 1 1 1"
    assert (network.commit("S1"), len(network.applied["S1"]), network.snapshots["S1"]) == (
        3,
        3,
        None,
    )


def test_snapshot_is_saved_before_it_is_acknowledged() -> None:
    """Figures 2 and 13: in one record with the term, the vote and the entries that follow."""
    network = RaftNetwork(3, logs={"S1": "1 1 2 2"}, term=4)
    ready = network.nodes["S1"].step(whole(3, 2), 0.0)

    assert list(ready.save) == [
        Checkpoint(HardState(5), Snapshot(3, 2, VOTERS, DATA), tuple(log_of("1 1 2 2")[3:]))
    ]
    assert ready.install == Snapshot(3, 2, VOTERS, DATA)
    assert ready.apply == ()


def test_installed_configuration_survives_a_crash() -> None:
    """§7: the latest configuration in the log as of its last entry."""
    network = RaftNetwork(3, term=4)
    network.request("S1", whole(3, 2, Configuration(("S1", "S9"), learners=("S3",))))
    assert network.voters("S1") == "S1 S9"
    network.restart("S1")

    assert network.voters("S1") == "S1 S9"
    assert network.state("S1").configuration.learners == ("S3",)


def test_every_chunk_resets_the_election_timer() -> None:
    """§7, §5.2: otherwise a long transfer would cause an election."""
    network = RaftNetwork(3, term=1)
    network.advance_ms(200)
    network.request("S3", chunk(0, b"0123"))

    assert network.state("S3").deadline_ms == 425
    assert network.state("S3").leader_id == "S1"


def test_chunks_are_accepted_in_order_and_once() -> None:
    """Figure 13, steps 2 to 4: each reply says how much the follower holds."""
    network = RaftNetwork(3, term=1)
    answers = [
        network.request("S3", one)
        for one in (
            chunk(4, b"4567"),
            chunk(0, b"0123"),
            chunk(0, b"0123"),
            chunk(8, b"89", done=True),
            chunk(4, b"4567"),
        )
    ]

    assert [
        (one.offset, one.installed) for one in answers if isinstance(one, InstallSnapshotReply)
    ] == [
        (0, False),
        (4, False),
        (4, False),
        (4, False),
        (8, False),
    ]
    assert network.events_of(SnapshotInstalled) == []
    network.request("S3", chunk(8, b"89", done=True))
    assert network.snapshots["S3"] == Snapshot(10, 1, VOTERS, DATA)


@pytest.mark.parametrize("later_chunk_first", [True, False])
def test_chunk_of_another_snapshot_replaces_a_partial_one(later_chunk_first: bool) -> None:
    """Figure 13, step 5: discard any existing or partial snapshot with a smaller index."""
    network = RaftNetwork(3, term=1)
    network.request("S3", chunk(0, b"0123"))
    if later_chunk_first:
        network.request("S3", chunk(4, b"4567", last=(12, 1)))
    network.request("S3", chunk(0, b"abcd", last=(12, 1)))
    network.request("S3", chunk(4, b"efgh", last=(12, 1), done=True))

    assert network.snapshots["S3"] == Snapshot(12, 1, VOTERS, b"abcdefgh")


# ---- faults during the transfer


def test_follower_that_crashes_during_a_transfer_starts_again() -> None:
    """§7: a partial snapshot is not on the disk."""
    network = s3_lags()
    network.step("S1", AppendEntriesReply(1, "S3", False, prev_log_index=10, conflict_index=2))
    network.request("S3", chunk(0, b"0123"))
    network.step("S1", InstallSnapshotReply(1, "S3", 10, 4, installed=False))
    network.restart("S3")
    network.heartbeat("S1", heard_by="S3")

    assert has_caught_up(network)


def test_next_leader_restarts_an_interrupted_snapshot_transfer() -> None:
    """§7."""
    network = s3_lags()
    network.compact("S2", DATA)
    network.step("S3", chunk(0, b"0123"))
    network.restart("S1")
    network.advance_ms(300)
    network.elect("S2", heard_by="S1")
    network.heartbeat("S2", heard_by="S3 S1")
    network.heartbeat("S2", heard_by="S3 S1")

    assert has_caught_up(network, leader="S2")
    assert network.commit("S3") == 11


@pytest.mark.slow
@given(
    st.lists(
        st.tuples(
            st.integers(0, 9), st.sampled_from(["deliver", "again", "lose", "beat", "crash S3"])
        ),
        max_size=60,
    )
)
def test_snapshot_arrives_despite_lost_duplicate_and_reordered_chunks(
    trouble: list[tuple[int, str]],
) -> None:
    """§7, §5.5: crashes do no harm either."""
    network = s3_lags()
    network.step("S1", DeadlineReached())
    for choice, what in trouble:
        network.messages = [letter for letter in network.messages if "S2" not in letter[:2]]
        if what == "beat":
            network.step("S1", DeadlineReached())
        elif what == "crash S3":
            network.restart("S3")
        elif network.messages:
            source, target, message = network.messages[choice % len(network.messages)]
            if what != "again":
                network.messages.remove((source, target, message))
            if what != "lose":
                network.step(target, message)
    network.heartbeat("S1", heard_by="S3 S2")
    network.heartbeat("S1", heard_by="S3 S2")
    network.heartbeat("S1", heard_by="S3 S2")

    assert has_caught_up(network)
    assert network.state("S1").progress["S3"].state is not PROBE

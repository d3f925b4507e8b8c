"""Runs in which a single condition of a situation decides whether it occurs."""

import pytest
from helpers.trace_builder import TraceBuilder, no_op, put
from msgspec.structs import replace

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, REPLICATE
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, Entry
from raftcore.vocabulary.reasons import Reason

JOINT = Configuration(("S1", "S2"), ("S1", "S2", "S3"))
WITHOUT_S1 = Configuration(("S2", "S3"))
DELAY_MS = (1.0, 2.0)
HEARTBEAT = AppendEntries(1, "S1", 0, 0, (), 0)


@pytest.fixture
def trace() -> TraceBuilder:
    return TraceBuilder(config=Config(leader_guard=True))  # some situations need a lease


def situations(trace: TraceBuilder) -> set[str]:
    return set(trace.monitor.coverage.first_seen)


def elect_s1_with_an_unreplicated_entry(trace: TraceBuilder) -> None:
    trace.elect("S1", 1, by="S2")
    trace.append_and_save("S1", no_op(1))


def reelect_s1_with_an_entry_of_term_1(trace: TraceBuilder) -> None:
    elect_s1_with_an_unreplicated_entry(trace)
    trace.follow(2, "S1")
    trace.elect("S1", 3, by="S2")


def report_match(trace: TraceBuilder, leader: str, follower: str, index: int) -> None:
    trace.emit(ev.ProgressChanged, leader, follower, index + 1, index, REPLICATE)


def reach_figure_8c(trace: TraceBuilder) -> None:
    """S1 leads in term 3, and has copied its uncommitted entry of term 1 to S2."""
    reelect_s1_with_an_entry_of_term_1(trace)
    trace.append_and_save("S2", no_op(1))
    report_match(trace, "S1", "S2", 1)


def let_s3_commit_two_entries_of_term_4(trace: TraceBuilder) -> None:
    trace.elect("S3", 4, by="S2")
    trace.append_and_save("S3 S2", no_op(4), no_op(4))
    trace.emit(ev.Committed, "S3", 2)


def let_s1_change_to(trace: TraceBuilder, configuration: Configuration) -> None:
    trace.lead()
    trace.emit(ev.ConfigurationChanged, "S1", 2, configuration)
    trace.append_and_save("S1 S2 S3", Entry(1, configuration))


# ---- elections


def test_a_leader_in_the_term_of_a_commit_is_not_elected_after_it(trace):
    trace.lead()
    trace.elect("S2", 1, by="S3")
    assert "leader elected after a commit" not in situations(trace)


def test_a_candidate_after_a_commit_is_not_elected_yet(trace):
    trace.lead()
    trace.become_candidate("S2", 2)
    assert "leader elected after a commit" not in situations(trace)


def test_a_candidate_with_uncommitted_entries_is_not_a_leader(trace):
    elect_s1_with_an_unreplicated_entry(trace)
    trace.become_candidate("S1", 3)
    assert "leader with uncommitted entries" not in situations(trace)


def test_a_follower_does_not_contest_an_election(trace):
    trace.become_candidate("S1", 2)
    trace.follow(2, "S2")
    assert "contested election" not in situations(trace)


def test_the_vote_is_split_if_one_of_two_candidates_starts_again(trace):
    trace.become_candidate("S1", 1)
    trace.become_candidate("S2", 1)
    trace.become_candidate("S1", 2)
    assert "split vote" in situations(trace)


@pytest.mark.parametrize("candidates", [("S1", "S2"), ("S3", "S1", "S2")])
def test_the_vote_is_not_split_if_a_candidate_has_won(trace, candidates):
    for server in candidates:
        trace.become_candidate(server, 1)
    trace.emit(ev.RoleChanged, "S2", LEADER, 1)
    trace.emit(ev.PreVoteStarted, "S1", 2)
    assert "split vote" not in situations(trace)


def test_candidates_of_different_terms_do_not_split_the_vote(trace):
    trace.become_candidate("S1", 2)
    trace.become_candidate("S2", 3)
    trace.become_candidate("S1", 4)
    assert "split vote" not in situations(trace)


def test_a_candidate_is_not_a_second_leader(trace):
    trace.elect("S1", 1, by="S2")
    trace.emit(ev.RoleChanged, "S2", CANDIDATE, 2)
    assert "two leaders at once" not in situations(trace)


def test_a_crashed_leader_is_not_a_second_leader(trace):
    trace.elect("S1", 1, by="S2")
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.RoleChanged, "S2", LEADER, 2)
    assert "two leaders at once" not in situations(trace)


def test_a_candidate_does_not_step_down_by_check_quorum(trace):
    trace.become_candidate("S1", 2)
    trace.follow(2, "S1")
    assert "step-down by check-quorum" not in situations(trace)


def test_a_removed_leader_does_not_step_down_by_check_quorum(trace):
    let_s1_change_to(trace, WITHOUT_S1)
    trace.follow(1, "S1")
    assert "step-down by check-quorum" not in situations(trace)


# ---- logs


def test_a_conflict_is_a_log_mismatch(trace):
    trace.emit(ev.AppendRefused, "S2", "S1", 1, 4, Reason.LOG_CONFLICT)
    assert "log mismatch" in situations(trace)


def test_a_followers_commit_does_not_count(trace):
    elect_s1_with_an_unreplicated_entry(trace)
    trace.emit(ev.Committed, "S2", 1)
    assert "entry committed" not in situations(trace)


def test_an_old_entry_must_be_committed_together_with_a_later_one(trace):
    reach_figure_8c(trace)
    trace.emit(ev.Committed, "S1", 1)
    assert "entry of an earlier term committed" not in situations(trace)


def test_an_old_entry_must_be_committed_by_the_leader(trace):
    reach_figure_8c(trace)
    trace.append_and_save("S1 S2", no_op(3))
    report_match(trace, "S1", "S2", 2)
    trace.emit(ev.Committed, "S2", 2)
    assert "entry of an earlier term committed" not in situations(trace)


def test_two_entries_of_the_leaders_term_are_not_old(trace):
    reelect_s1_with_an_entry_of_term_1(trace)
    let_s3_commit_two_entries_of_term_4(trace)
    assert "entry of an earlier term committed" not in situations(trace)


def test_figure_8_needs_the_entry_in_a_majority_of_logs(trace):
    reelect_s1_with_an_entry_of_term_1(trace)
    report_match(trace, "S1", "S2", 1)
    assert "Figure 8" not in situations(trace)


def test_figure_8_needs_an_uncommitted_entry(trace):
    reelect_s1_with_an_entry_of_term_1(trace)
    let_s3_commit_two_entries_of_term_4(trace)
    trace.elect("S2", 5, by="S3")
    report_match(trace, "S2", "S3", 2)
    assert "Figure 8" not in situations(trace)


def test_figure_8_needs_a_leader_with_uncommitted_entries(trace):
    trace.lead()
    trace.elect("S1", 3, by="S2")
    report_match(trace, "S1", "S2", 1)
    assert "Figure 8" not in situations(trace)


@pytest.mark.parametrize("server, last_index", [("S2", 1), ("S3", 0)], ids=["keeps it", "lacks it"])
def test_figure_8d_needs_a_truncation_that_deletes_the_entry(trace, server, last_index):
    reach_figure_8c(trace)
    trace.emit(ev.LogTruncated, server, last_index)
    assert "Figure 8, overwritten" not in situations(trace)


def test_figure_8d_needs_an_entry_that_is_still_uncommitted(trace):
    reach_figure_8c(trace)
    trace.append_and_save("S1 S2", no_op(3))
    trace.emit(ev.Committed, "S1", 2)
    trace.emit(ev.LogTruncated, "S2", 0)
    assert "Figure 8, overwritten" not in situations(trace)


@pytest.mark.parametrize("offset, occurs", [(1, True), (0, False)])
def test_an_append_must_fall_between_chunks_of_the_same_transfer(trace, offset, occurs):
    first = InstallSnapshot(1, "S1", 1, 1, Configuration(), offset=0, data=b"x", done=False)
    trace.lead()
    trace.send("S1", "S3", first)
    trace.append("S1", put(1, 1))
    trace.send("S1", "S3", replace(first, offset=offset))
    assert ("snapshot during appends" in situations(trace)) is occurs


# ---- membership


def test_a_configuration_at_index_1_is_a_membership_change(trace):
    trace.emit(ev.ConfigurationChanged, "S1", 1, WITHOUT_S1)
    assert "membership change" in situations(trace)


def test_an_election_is_a_joint_decision(trace):
    let_s1_change_to(trace, JOINT)
    trace.elect("S1", 2, by="S2")
    assert "joint decision" in situations(trace)


def test_a_followers_commit_is_not_a_joint_decision(trace):
    let_s1_change_to(trace, JOINT)
    trace.emit(ev.Committed, "S2", 2)
    assert "joint decision" not in situations(trace)


def test_stepping_down_is_not_a_joint_decision(trace):
    let_s1_change_to(trace, JOINT)
    trace.follow(2, "S1")
    assert "joint decision" not in situations(trace)


def test_a_commit_in_the_final_configuration_is_not_a_joint_decision(trace):
    let_s1_change_to(trace, JOINT)
    trace.emit(ev.ConfigurationChanged, "S1", 3, WITHOUT_S1)
    trace.emit(ev.Committed, "S1", 2)
    assert "joint decision" not in situations(trace)


def test_a_removed_follower_is_not_a_removed_leader(trace):
    trace.lead()
    trace.emit(ev.ConfigurationChanged, "S2", 2, Configuration(("S1", "S3")))
    assert "leader removed" not in situations(trace)


# ---- clients


@pytest.mark.parametrize(
    "name, read", [("read completed", Get("x")), ("read by log", Get("x", ReadMode.LOG))]
)
def test_a_read_with_an_unknown_outcome_does_not_count(trace, name, read):
    trace.lead()
    trace.invoke(1, read)
    trace.emit(ev.Completed, "C1", 1, read, None, None, 1, 1, 1.0)
    assert name not in situations(trace)


@pytest.mark.parametrize("name", ["quorum heard", "lease held"])
@pytest.mark.parametrize("voters, occurs", [(("S1",), False), (("S1", "S2"), True)])
def test_a_quorum_counts_only_with_another_voter(trace, name, voters, occurs):
    trace.emit(ev.ConfigurationChanged, "S1", 0, Configuration(voters))
    trace.emit(ev.QuorumHeard, "S1", 1.0, 10_000.0)
    assert (name in situations(trace)) is occurs


def test_an_expired_lease_is_not_held(trace):
    trace.follow(1, "S1", "S2", "S3")
    lease_end_ms = trace.now_ms
    trace.emit(ev.QuorumHeard, "S1", 1.0, lease_end_ms)
    assert "lease held" not in situations(trace)


def test_a_retry_at_the_same_leader_does_not_count(trace):
    trace.lead()
    trace.append("S1", put(1, 1))
    trace.append("S1", put(1, 1))
    assert "retry across leaders" not in situations(trace)


def test_the_next_leaders_no_op_is_not_a_retry(trace):
    trace.lead()
    trace.elect("S2", 2, by="S3")
    trace.append("S2", no_op(2))
    assert "retry across leaders" not in situations(trace)


# ---- faults


def crash_s2_with_one_entry(trace: TraceBuilder, *, is_synced: bool) -> None:
    trace.follow(1, "S2")
    trace.save("S2")
    trace.append("S2", no_op(1))
    if is_synced:
        trace.save("S2")
    trace.emit(ev.Crashed, "S2")


def restart(trace, server, *, term, kept_index=0, entries=(), snapshot_index=0) -> None:
    trace.emit(ev.Restarted, server, term, None, kept_index, entries, snapshot_index)


@pytest.mark.parametrize("term, name", [(0, "unsynced data lost"), (2, "unsynced data survived")])
def test_a_restart_in_another_term_counts_even_with_the_same_log(trace, term, name):
    crash_s2_with_one_entry(trace, is_synced=True)
    restart(trace, "S2", term=term, kept_index=1)
    assert name in situations(trace)


def test_a_recovered_entry_has_survived(trace):
    crash_s2_with_one_entry(trace, is_synced=False)
    restart(trace, "S2", term=1, entries=(no_op(1),))
    assert "unsynced data survived" in situations(trace)
    assert "unsynced data lost" not in situations(trace)


def test_an_entry_in_a_recovered_snapshot_is_not_lost(trace):
    crash_s2_with_one_entry(trace, is_synced=False)
    restart(trace, "S2", term=1, snapshot_index=1)
    assert "unsynced data lost" not in situations(trace)


def test_an_installed_snapshot_is_not_unsynced_data(trace):
    trace.lead()
    trace.emit(ev.SnapshotInstalled, "S3", 1, 1, False, b"")
    trace.emit(ev.Crashed, "S3")
    restart(trace, "S3", term=0, snapshot_index=1)
    assert "unsynced data survived" not in situations(trace)


def test_repairing_a_clients_link_heals_no_partition(trace):
    trace.emit(ev.LinkChanged, "C1", "S1", Link(DELAY_MS, up=False))
    trace.emit(ev.LinkChanged, "C1", "S1", Link(DELAY_MS))
    assert "partition healed" not in situations(trace)


@pytest.mark.parametrize("link", [Link(DELAY_MS, duplication=0.5), Link(DELAY_MS, reordering=0.5)])
def test_a_link_can_be_unreliable_without_loss(trace, link):
    trace.emit(ev.LinkChanged, "S1", "S2", link)
    assert "unreliable link" in situations(trace)


@pytest.mark.parametrize(
    "deliveries",
    [
        pytest.param([(1, "S1", "S2"), (1, "S1", "S2")], id="a duplicate"),
        pytest.param([(0, "S1", "S2")], id="the first message"),
        pytest.param([(2, "S1", "S2"), (1, "S2", "S1")], id="opposite directions"),
    ],
)
def test_a_message_that_was_not_overtaken_is_not_reordered(trace, deliveries):
    trace.emit(ev.LinkChanged, "S1", "S2", Link(DELAY_MS, loss=0.5))
    for message_id, source, target in deliveries:
        trace.emit(ev.MessageDelivered, message_id, source, target, HEARTBEAT)
    assert "message reordered" not in situations(trace)


def test_the_halt_of_another_server_is_not_a_failed_sync(trace):
    trace.emit(ev.DiskChanged, "S1", DiskState(sync_fails=True))
    trace.emit(ev.Halted, "S2", "its disk")
    assert "sync failed" not in situations(trace)


def test_a_halt_with_failing_syncs_does_not_show_a_full_disk(trace):
    trace.emit(ev.DiskChanged, "S1", DiskState(capacity_bytes=9, sync_fails=True))
    trace.emit(ev.Halted, "S1", "its disk")
    assert "disk full" not in situations(trace)

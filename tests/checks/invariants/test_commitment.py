"""Invariants of commitment, each with violations and with similar runs that are correct."""

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER
from raftcore.vocabulary.extension_messages import InstallSnapshotReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntriesReply, Entry

# ---- Commit Only Own Term


def test_an_entry_of_an_earlier_term_must_not_be_committed_by_counting() -> None:
    """Figure 8 (c): a later leader may overwrite the entry although a majority has it."""
    trace = TraceBuilder(5)
    trace.elect("S1", 2, by="S2 S3")
    trace.append_and_save("S1 S2", no_op(2))
    trace.elect("S1", 4, by="S2 S3")
    trace.append_and_save("S3", no_op(2))
    trace.commit("S1", 1)
    assert trace.violated == ["Commit Only Own Term"]
    assert trace.violations[0].sentence == Mentions(
        "S1 … leader … term 4, committed index 1 … term 2"
    )


def test_entries_of_earlier_terms_are_committed_with_one_of_the_leaders_own_term() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 2, by="S2 S3")
    trace.append_and_save("S1 S2", no_op(2))
    trace.elect("S1", 4, by="S2 S3")
    trace.append_and_save("S3", no_op(2))
    trace.append_and_save("S1 S2 S3", no_op(4))
    trace.commit("S1 S2 S3", 2)
    assert trace.violated == []


def test_a_follower_must_not_commit_before_its_leader() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1), no_op(1))
    trace.emit(ev.Committed, "S1", 2)
    trace.commit("S2", 3)
    (violation,) = trace.violations
    assert violation.property == "Commit Only Own Term"
    assert violation.sentence == Mentions(
        "S2 … not … leader … committed index 3 … no leader … committed"
    )


# ---- Committed Is Durable


@pytest.mark.parametrize(
    "durable_on, owners",
    [([], "none has"), (["S1"], "only S1 has"), (["S1", "S2"], "only S1 and S2 have")],
)
def test_an_entry_on_the_disks_of_a_minority_must_not_be_committed(
    durable_on: list[str], owners: str
) -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    for name in ("S1", "S2", "S3"):
        (trace.append_and_save if name in durable_on else trace.append)(name, no_op(1))
    trace.emit(ev.Committed, "S1", 1)
    (violation,) = trace.violations
    assert violation.property == "Committed Is Durable"
    assert violation.sentence == Mentions(
        f"S1 committed index 1 … voters S1, S2, S3, S4 and S5 {owners} … disk"
    )


def test_the_disk_of_a_crashed_server_counts_and_the_leaders_own_need_not() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.append("S1", no_op(1))
    trace.append_and_save("S2", no_op(1))
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1))
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Committed, "S1", 1)
    assert trace.violated == []


@pytest.mark.parametrize(
    "reply, what",
    [
        (AppendEntriesReply(1, "S2", True, 1), "its log up to index 1"),
        (InstallSnapshotReply(1, "S2", 1, 0, True), "a snapshot up to index 1"),
    ],
)
def test_entries_are_synced_before_they_are_acknowledged(reply, what: str) -> None:
    trace = TraceBuilder()
    trace.follow(1, "S2")
    trace.append("S2", no_op(1))
    trace.send("S2", "S1", reply)
    (violation,) = trace.violations
    assert violation.property == "Committed Is Durable"
    assert violation.sentence == Mentions(f"S2 acknowledged {what} … disk … only … index 0")
    trace.save("S2")
    trace.send("S2", "S1", reply)
    assert len(trace.violations) == 1


def test_an_installed_snapshot_is_synced_before_it_is_acknowledged() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1), no_op(1))  # the snapshot replaces them
    trace.emit(ev.SnapshotInstalled, "S3", 1, 1, False, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    trace.send("S3", "S1", InstallSnapshotReply(0, "S3", 1, 0, True))
    (violation,) = trace.violations
    assert violation.sentence == Mentions(
        "S3 acknowledged … snapshot … index 1 … disk … only … index 0"
    )


def test_a_late_acknowledgement_may_refer_to_truncated_entries() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S2")
    trace.append_and_save("S2", no_op(1))
    trace.follow(2, "S2")
    trace.emit(ev.LogTruncated, "S2", 0)
    trace.send("S2", "S1", AppendEntriesReply(1, "S2", True, 1))
    assert trace.violated == []


def test_entries_are_synced_before_they_are_applied() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.follow(1, "S3")
    trace.append("S3", no_op(1))
    trace.commit("S3", 1)
    (violation,) = trace.violations
    assert violation.sentence == Mentions("S3 applied index 1 … disk … only … index 0")


def test_synced_entries_survive_a_crash() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.append_and_save("S1", no_op(1), no_op(1))
    trace.append("S1", no_op(1))
    trace.crash("S1", kept_index=2)
    assert trace.violated == []
    trace.crash("S1", kept_index=1)
    (violation,) = trace.violations
    assert violation.sentence == Mentions("S1 … synced … index 2 … lost … crash")


def test_entries_that_a_disk_has_lost_are_synced_again_before_they_are_acknowledged() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S2")
    trace.append_and_save("S2", no_op(1), no_op(1))
    trace.crash("S2", kept_index=0)
    trace.append("S2", no_op(1), no_op(1))
    trace.send("S2", "S1", AppendEntriesReply(1, "S2", True, 2))
    _lost, acknowledged = trace.violations
    assert acknowledged.sentence == Mentions("S2 acknowledged … index 2 … disk … only … index 0")


def test_a_crash_must_not_change_synced_entries() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.append_and_save("S1", no_op(1), no_op(1))
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 1, None, 1, (put(1, 1),), 0)
    assert "Committed Is Durable" in trace.violated


def test_a_crash_may_restore_the_previous_snapshot_with_the_log_after_it() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1), no_op(1))
    trace.commit("S1 S2", 3)
    trace.emit(ev.SnapshotTaken, "S1", 1, 1, 10)
    trace.save("S1", "S1")
    trace.emit(ev.SnapshotTaken, "S1", 3, 1, 10)
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 1, "S1", 1, (no_op(1), no_op(1)), 1)
    trace.commit("S1", 3)
    assert trace.violated == []


def test_a_crash_may_undo_a_snapshot_that_ends_after_the_synced_entries() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1), no_op(1))
    trace.commit("S1 S2", 3)
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1))
    trace.append("S3", no_op(1), no_op(1))
    trace.emit(ev.SnapshotInstalled, "S3", 3, 1, True, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Restarted, "S3", 1, None, 0, (no_op(1),), 0)
    assert trace.violated == []


def test_a_sync_must_not_report_more_than_the_log() -> None:
    trace = TraceBuilder()
    trace.emit(ev.Synced, "S1", 0, None, 4)
    assert trace.violations[0].sentence == Mentions("S1 … sync … index 4 … 0")


# ---- Leader Completeness


def test_a_leader_must_have_all_entries_committed_in_earlier_terms() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    appended = trace.append("S1", no_op(1))
    trace.save("S1", "S1")
    trace.append_and_save("S2", no_op(1))
    committed = trace.commit("S1", 1)
    elected = trace.elect("S3", 2, by="S2")
    (violation,) = trace.found("Leader Completeness")
    assert violation.sentence == Mentions(
        "S3 … leader … term 2, lacks … no-op … term 1 … index 1, committed … term 1"
    )
    assert violation.evidence == (appended, committed, elected)
    trace.emit(ev.Committed, "S1", 1)
    assert len(trace.found("Leader Completeness")) == 1


def test_the_first_missing_entry_is_named() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1), no_op(1))
    trace.commit("S1", 3)
    trace.elect("S3", 2, by="S2")
    (violation,) = trace.found("Leader Completeness")
    assert violation.sentence == Mentions("S3 … leader … term 2, lacks … no-op … term 1 … index 1")


def test_a_deposed_leader_may_lack_entries_of_its_successor() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.elect("S3", 2, by="S2")
    trace.append_and_save("S3 S2", no_op(2))
    trace.commit("S3 S2", 1)
    assert trace.violated == []


def test_a_leader_of_an_earlier_term_may_lack_entries_of_a_later_one() -> None:
    trace = TraceBuilder(5)
    trace.become_candidate("S1", 1)
    trace.vote("S2", "S1", 1)
    trace.vote("S3", "S1", 1)
    trace.elect("S5", 2, by="S3 S4")
    trace.append_and_save("S5 S3 S4", no_op(2))
    trace.commit("S5", 1)
    trace.emit(ev.RoleChanged, "S1", LEADER, 1)
    assert trace.violated == []


def test_an_entry_that_is_committed_late_must_be_in_the_log_of_a_later_leader() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    trace.append_and_save("S1 S2 S3", no_op(1))
    trace.elect("S5", 2, by="S3 S4")
    trace.elect("S2", 3, by="S3 S4")  # which has it
    trace.commit("S1", 1)
    (violation,) = trace.found("Leader Completeness")
    assert violation.sentence == Mentions("S5 … leader … term 2, lacks … no-op … term 1 … index 1")


@pytest.mark.parametrize("is_synced, violations", [(False, 0), (True, 1)])
def test_a_leadership_of_a_sole_voter_counts_after_a_crash_only_if_its_term_was_synced(
    is_synced: bool, violations: int
) -> None:
    trace = TraceBuilder(3)
    trace.win_unsynced("S1", 30)
    if is_synced:
        trace.save("S1", vote="S1")
    trace.elect("S2", 14, by="S3")  # the lost leadership is not the latest one
    trace.crash("S1")
    trace.append_and_save("S2 S3", no_op(14))
    trace.commit("S2", 1)
    assert len(trace.found("Leader Completeness")) == violations


def test_an_elected_leader_must_be_complete_even_if_it_crashes_before_it_syncs_its_term() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    trace.append_and_save("S1 S2 S3", no_op(1))
    trace.win_unsynced("S5", 2, by="S3 S4")
    trace.crash("S5")
    trace.commit("S1", 1)
    assert len(trace.found("Leader Completeness")) == 1


def test_a_deposed_leader_may_commit_entries_that_its_successor_has() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    trace.append_and_save("S1 S2 S3", no_op(1))
    trace.elect("S3", 2, by="S4 S5")
    trace.append_and_save("S3", no_op(2))
    trace.commit("S1", 1)
    assert trace.violated == []


def test_a_server_may_vote_for_a_candidate_that_lacks_its_committed_entries() -> None:
    """The candidate's log ends in a later term than the voter's; it can't win."""
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    trace.append_and_save("S1 S2 S3", no_op(1))
    trace.commit("S1 S2 S3", 1)
    trace.follow(2, "S5")
    trace.append("S5", no_op(2))
    trace.become_candidate("S5", 3)
    trace.vote("S2", "S5", 3)
    assert trace.violated == []


# ---- Joint Quorum

OLD_AND_NEW = Configuration(("S1", "S2", "S3"), ("S3", "S4", "S5"))


def joint(trace: TraceBuilder, *names: str) -> Entry:
    """Let servers append and use a joint configuration."""
    entry = Entry(1, OLD_AND_NEW)
    for name in names:
        trace.append(name, entry)
        trace.emit(ev.ConfigurationChanged, name, 2, OLD_AND_NEW)
        trace.save(name, trace.server(name).synced_vote)
    return entry


def test_a_joint_configuration_needs_two_majorities_to_elect() -> None:
    trace = TraceBuilder(5)
    trace.lead("S2 S3")
    joint(trace, "S1", "S2", "S3")
    trace.emit(ev.RoleChanged, "S1", FOLLOWER, 1)
    trace.elect("S1", 2, by="S2 S3")
    (violation,) = trace.violations
    assert violation.property == "Joint Quorum"
    assert violation.sentence == Mentions("not … majority … S3, S4 and S5")
    trace.elect("S1", 3, by="S2 S3 S4")
    assert len(trace.violations) == 1


def test_a_joint_configuration_needs_two_majorities_to_commit() -> None:
    trace = TraceBuilder(5)
    trace.lead("S2 S3")
    joint(trace, "S1", "S2", "S3")
    trace.commit("S1", 2)
    assert trace.violated == ["Joint Quorum", "Committed Is Durable"]
    assert trace.found("Joint Quorum")[0].sentence == Mentions(
        "S1 committed index 2 … S1, S2 and S3 … not … majority … S3, S4 and S5"
    )


def test_the_two_majorities_may_overlap() -> None:
    trace = TraceBuilder(5)
    trace.lead("S2 S3")
    trace.follow(1, "S4")
    trace.append_and_save("S4", no_op(1))
    joint(trace, "S1", "S2", "S3", "S4")
    trace.commit("S1 S4", 2)
    assert trace.violated == []

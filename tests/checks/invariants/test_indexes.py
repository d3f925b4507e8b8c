"""Invariants of commitIndex, lastApplied and matchIndex, each with violations and with similar runs
that are correct.
"""

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, REPLICATE
from raftcore.vocabulary.membership import Configuration

# ---- Monotonic Commit


def test_commit_index_and_last_applied_neither_decrease_nor_exceed_the_log() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1), no_op(1))
    trace.commit("S1 S2", 2)
    trace.emit(ev.Committed, "S1", 2)
    trace.emit(ev.Committed, "S2", 1)
    for index in (2, 1, 3):
        trace.emit(ev.Applied, "S1", index, None, None)
    trace.emit(ev.Committed, "S2", 9)
    assert [violation.sentence for violation in trace.found("Monotonic Commit")] == [
        "S2 lowered its commitIndex from 2 to 1",
        "S1 applied index 2 after index 2",
        "S1 applied index 1 after index 2",
        Mentions("S1 applied index 3 … committed only … 2"),
        Mentions("S2 committed index 9 … only … 3"),
    ]


def test_a_commit_beyond_the_log_is_found_each_time() -> None:
    trace = TraceBuilder()
    for _ in range(2):
        trace.emit(ev.Committed, "S2", 9)
    sentences = [violation.sentence for violation in trace.found("Monotonic Commit")]
    assert sentences == ["S2 committed index 9 but has written its log only up to 0"] * 2


@pytest.mark.parametrize("is_truncated_first", [True, False])
def test_committed_entries_are_not_deleted(is_truncated_first: bool) -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.RoleChanged, "S1", FOLLOWER, 1)
    if is_truncated_first:
        trace.emit(ev.LogTruncated, "S1", 0)
    trace.append("S1", no_op(1), behind=0)
    (violation,) = trace.violations
    assert (violation.property, violation.sentence) == (
        "Monotonic Commit",
        Mentions("S1 … committed index 1 … truncated … log … index 0"),
    )


def test_an_old_snapshot_does_not_replace_committed_entries() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1))
    trace.commit("S1 S2", 2)
    trace.emit(ev.SnapshotInstalled, "S2", 2, 1, True, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    assert trace.violated == []
    trace.emit(ev.SnapshotInstalled, "S2", 1, 1, False, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    assert trace.violated == ["Monotonic Commit"]


def test_after_a_crash_the_commit_index_starts_again() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.crash("S2")
    trace.commit("S2", 1)
    assert trace.violated == []


# ---- Monotonic Match


def progress(trace: TraceBuilder, match_index: int, next_index: int, leader: str = "S1") -> int:
    return trace.emit(ev.ProgressChanged, leader, "S2", next_index, match_index, REPLICATE)


def test_match_index_does_not_decrease_and_next_index_stays_above_it() -> None:
    trace = TraceBuilder()
    first, second = progress(trace, 4, 5), progress(trace, 3, 5)
    progress(trace, 4, 4)
    assert [violation.sentence for violation in trace.violations] == [
        Mentions("S1 … matchIndex 4 … S2 … lowered … 3"),
        Mentions("S1 … matchIndex 4 and nextIndex 4 … S2 … higher"),
    ]
    assert trace.violations[0].evidence == (first, second)


def test_match_index_starts_again_with_a_new_leadership_or_a_returning_server() -> None:
    trace = TraceBuilder()
    progress(trace, 4, 5)
    trace.follow(1, "S1")
    progress(trace, 0, 5)
    progress(trace, 2, 5)
    progress(trace, 2, 3)
    trace.emit(ev.ConfigurationChanged, "S1", 9, Configuration(("S1", "S3")))
    progress(trace, 3, 5)  # a leader still replicates to servers that are leaving
    trace.emit(ev.ConfigurationChanged, "S1", 10, Configuration(("S1", "S2", "S3")))
    progress(trace, 0, 5)
    assert trace.violated == []


def test_match_index_may_decrease_once_after_a_disk_lost_entries() -> None:

    trace = TraceBuilder()
    progress(trace, 4, 5)
    trace.crash("S2", kept_index=1)
    progress(trace, 4, 4)
    (violation,) = trace.violations
    assert violation.sentence == Mentions("S1 … matchIndex 4 and nextIndex 4 … S2 … higher")
    progress(trace, 0, 2)
    assert len(trace.violations) == 1
    progress(trace, 4, 5)
    progress(trace, 0, 2)
    assert len(trace.violations) == 2


def test_match_index_must_not_decrease_after_a_restart_without_loss() -> None:
    trace = TraceBuilder()
    progress(trace, 4, 5)
    trace.crash("S2", kept_index=4)
    progress(trace, 0, 2)
    assert trace.violated == ["Monotonic Match"]

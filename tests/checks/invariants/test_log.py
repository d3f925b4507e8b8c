"""Invariants of logs, each with violations and with similar runs that are correct."""

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, Entry

# ---- Leader Append-Only


def test_a_leader_must_not_delete_or_overwrite_its_own_entries() -> None:
    trace = TraceBuilder()
    elected = trace.elect("S1", 1, by="S2")
    trace.append("S1", no_op(1), no_op(1))
    removed = trace.emit(ev.LogTruncated, "S1", 1)
    trace.append("S1", no_op(1), behind=0)
    first, second = trace.found("Leader Append-Only")
    assert first.sentence == Mentions("S1 … leader … term 1, deleted entry 2")
    assert first.evidence == (elected, removed)
    assert second.sentence == Mentions("S1 … leader … term 1, deleted entry 1")
    trace.append("S1", no_op(1), no_op(1))
    trace.emit(ev.SnapshotInstalled, "S1", 1, 1, True, b"")
    trace.emit(ev.SnapshotInstalled, "S1", 2, 1, False, b"")
    assert [violation.sentence for violation in trace.found("Leader Append-Only")][2:] == [
        Mentions("S1 … leader … term 1, deleted entry 3")
    ]


def test_a_follower_may_delete_conflicting_entries_and_a_leader_may_compact_its_log() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.append("S1", no_op(1), no_op(1))
    trace.follow(2, "S1")
    trace.emit(ev.LogTruncated, "S1", 0)
    trace.elect("S2", 3, by="S3")
    trace.append_and_save("S2 S3", no_op(3))
    trace.commit("S2", 1)
    trace.emit(ev.SnapshotTaken, "S2", 1, 3, 10)
    assert trace.violated == []


# ---- Log Matching


def test_two_entries_with_the_same_index_and_term_are_found() -> None:
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "1"))
    trace.invoke(2, Set("x", "2"))
    trace.elect("S1", 1, by="S2")
    first = trace.append("S1", put(1, 1, "1"))
    trace.follow(1, "S2")
    trace.save("S1", "S1")
    second = trace.append("S2", put(1, 2, "2"))
    (violation,) = trace.found("Log Matching")
    assert violation.sentence == Mentions("index 1 … term 1 … SET x 1 … S1, and SET x 2 … S2")
    assert (violation.servers, violation.evidence) == (("S1", "S2"), (first, second))


def test_the_same_entry_after_different_entries_is_found() -> None:
    trace = TraceBuilder()
    trace.follow(3, "S1", "S2")
    trace.append("S1", no_op(1), no_op(3))
    trace.append("S2", no_op(2), no_op(3))
    (violation,) = trace.found("Log Matching")
    assert violation.sentence == Mentions(
        "S1 and S2 … index 2 … term 3 … different … index 1 … no-op … term 1 … no-op … term 2"
    )


def test_a_stale_tail_after_an_overwritten_entry_is_found() -> None:
    """Planted bug 6."""
    trace = TraceBuilder()
    trace.follow(3, "S1")
    trace.append("S1", no_op(1), no_op(2), no_op(2))
    trace.append("S1", no_op(3), no_op(2), behind=1)
    assert trace.violated == ["Log Matching", "Terms Ordered"]
    violation, _ = trace.monitor.violations
    assert violation.sentence == Mentions(
        "S1 … index 3 … term 2 … index 2 … no-op … term 2 … no-op … term 3"
    )
    assert violation.servers == ("S1",)


def test_a_gap_in_a_log_is_found() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.append("S1", no_op(1))
    trace.append("S1", no_op(1), behind=5)
    (violation,) = trace.found("Log Matching")
    assert violation.sentence == Mentions("S1 appended … index 6 … 1")


def test_entries_of_different_terms_at_the_same_index_may_differ() -> None:
    trace = TraceBuilder()
    trace.follow(2, "S1", "S2")
    trace.append("S1", no_op(1), no_op(1))
    trace.append("S2", no_op(1), no_op(2))
    assert trace.violated == []


def test_entries_that_only_one_server_had_may_be_lost_and_replaced() -> None:
    trace = TraceBuilder(1)
    trace.elect("S1", 1, by="")
    trace.append("S1", Entry(1, Configuration(("S1",))))
    trace.crash("S1", kept_index=0)
    trace.append("S1", no_op(1))
    assert trace.violated == []


def test_entries_after_a_snapshot_may_be_lost_and_replaced() -> None:
    trace = TraceBuilder(1)
    trace.elect("S1", 1, by="")
    trace.append_and_save("S1", no_op(1), no_op(1))
    trace.commit("S1", 2)
    trace.emit(ev.SnapshotTaken, "S1", 2, 1, 10)
    trace.append("S1", Entry(1, Configuration(("S1",))))
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 1, "S1", 2, (), 2)
    trace.append("S1", no_op(1))
    assert trace.violated == []


def test_an_entry_that_another_server_has_must_not_be_replaced() -> None:
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "1"))
    trace.elect("S1", 1, by="S2")
    trace.append("S1", no_op(1))
    trace.append_and_save("S2", no_op(1))
    trace.crash("S1", kept_index=0)
    trace.append("S1", put(1, 1))
    assert trace.violated == ["Log Matching"]


def test_a_snapshot_has_the_term_of_its_last_entry() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.SnapshotTaken, "S1", 1, 2, 10)
    (violation,) = trace.found("Log Matching")
    assert violation.sentence == Mentions("S1 … snapshot … term 2 … index 1 … term 1")


def test_entries_kept_after_an_installed_snapshot_must_follow_it() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.follow(1, "S3")
    trace.append("S3", Entry(0, at_ms=5.0), no_op(1))
    trace.emit(ev.SnapshotInstalled, "S3", 1, 1, True, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    (violation,) = trace.found("Log Matching")
    assert violation.sentence == Mentions("S3 installed … snapshot … index 1 … later … not")


def test_no_entries_can_be_kept_from_a_log_that_ends_before_the_snapshot() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.follow(1, "S3")
    held = trace.server("S1").node_at(1)
    assert held
    installed = trace.emit(
        ev.SnapshotInstalled, "S3", 1, 1, True, b"\x82\xa8kv_store\x80\xa8sessions\x80"
    )
    (violation,) = trace.found("Log Matching")
    assert violation.evidence == (held.at, installed)


# ---- Terms Ordered


def test_terms_do_not_decrease_along_a_log_or_exceed_the_servers_term() -> None:
    trace = TraceBuilder()
    trace.follow(2, "S1")
    trace.append("S1", no_op(2), no_op(1))
    assert trace.violations[0].sentence == Mentions("S1 … term 2 back … term 1 … index 2")
    trace.append("S2", no_op(1))
    assert trace.violations[1].sentence == Mentions("S2 … term 0 … appended … term 1 … index 1")
    assert trace.violated == ["Terms Ordered"]


def test_the_evidence_includes_the_servers_last_change_of_term() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.append("S1", no_op(2))
    (violation,) = trace.found("Terms Ordered")
    assert violation.evidence == (0, 1)


def test_the_terms_of_a_restored_log_are_checked_too() -> None:
    trace = TraceBuilder()
    trace.follow(5, "S1", "S2")
    trace.append("S1", no_op(5))
    trace.append_and_save("S2", no_op(5), no_op(4))
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Restarted, "S3", 1, None, 0, (no_op(5),))
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 5, None, 0, (no_op(5), no_op(3)))
    trace.emit(ev.Started, "S2", 4, (no_op(5),))
    assert [violation.sentence for violation in trace.found("Terms Ordered")] == [
        Mentions("S2 … term 5 back … term 4 … index 2"),
        Mentions("S3 restarted … term 1 … term 5 … index 1"),
        Mentions("S1 … term 5 back … term 3 … index 2"),
        Mentions("S2 started … term 4 … term 5 … index 1"),
    ]


@pytest.mark.parametrize("message", [AppendEntries(2, "S1", 0, 0, (), 0), PreVote(3, "S1", 0, 0)])
def test_no_message_has_a_later_term_than_its_sender(message) -> None:
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.send("S1", "S2", message)
    (violation,) = trace.violations
    assert violation.sentence == Mentions(f"S1 … term 1 … sent … {type(message).__name__} … term 2")


def test_a_message_may_have_an_earlier_term_and_a_pre_vote_the_next_one() -> None:
    trace = TraceBuilder()
    trace.follow(2, "S1")
    trace.send("S1", "S2", AppendEntries(1, "S1", 0, 0, (), 0))
    trace.send("S1", "S2", PreVote(3, "S1", 0, 0))
    assert trace.violated == []


# ---- Configuration Follows Log

JOINT = Entry(1, Configuration(("S1", "S2", "S3"), ("S1", "S2")))


def configured(trace: TraceBuilder, server: str, index: int, configuration: Configuration) -> int:
    return trace.emit(ev.ConfigurationChanged, server, index, configuration)


def test_a_server_must_use_the_latest_configuration_in_its_log() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S2")
    trace.append("S2", JOINT)
    trace.save("S2")
    (violation,) = trace.violations
    assert violation.property == "Configuration Follows Log"
    assert violation.sentence == Mentions(
        "S2 … configuration (voters S1 S2 S3) … voters S1 S2 S3 … S1 S2 … index 1"
    )


def test_after_a_truncation_a_server_must_use_the_previous_configuration() -> None:
    trace = TraceBuilder()
    trace.follow(2, "S2")
    trace.append("S2", JOINT)
    at = configured(trace, "S2", 1, JOINT.command)
    trace.emit(ev.LogTruncated, "S2", 0)
    trace.append("S2", no_op(2))
    saved = trace.save("S2")
    (violation,) = trace.violations
    assert violation.sentence == Mentions("(voters S1 S2 S3) … initial")
    assert violation.evidence == (at, saved)


def test_a_leader_may_change_its_configuration_just_before_it_appends_the_entry() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    configured(trace, "S1", 1, JOINT.command)
    trace.append("S1", JOINT)
    trace.save("S1", "S1")
    trace.follow(2, "S1")
    trace.emit(ev.LogTruncated, "S1", 0)
    configured(trace, "S1", 0, Configuration(("S1", "S2", "S3")))
    trace.save("S1")
    assert trace.violated == []


def test_a_new_server_uses_the_initial_configuration_until_it_has_another() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.Created, "S4")
    configured(trace, "S4", 0, Configuration(("S1", "S2", "S3")))
    trace.follow(1, "S4")
    trace.save("S4")
    trace.emit(ev.SnapshotInstalled, "S4", 1, 1, False, b"\x82\xa8kv_store\x80\xa8sessions\x80")
    configured(trace, "S4", 1, Configuration(("S1", "S2", "S3")))
    trace.save("S4")
    assert trace.violated == []
    configured(trace, "S4", 1, Configuration())
    assert trace.violated == ["Configuration Follows Log"]

"""Each violation names the events that show it: the lab marks them in the timeline."""

from collections.abc import Callable

import pytest
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER, PROBE, REPLICATE
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntriesReply, Entry, RequestVoteReply

Evidence = tuple[int, ...]


def term_decreases(trace: TraceBuilder) -> Evidence:
    return trace.emit(ev.RoleChanged, "S1", FOLLOWER, 4), trace.emit(
        ev.RoleChanged, "S1", FOLLOWER, 2
    )


def earlier_term_is_synced(trace: TraceBuilder) -> Evidence:
    return trace.emit(ev.RoleChanged, "S1", FOLLOWER, 4), trace.emit(ev.Synced, "S1", 2, None, 0)


def snapshot_has_another_term(trace: TraceBuilder) -> Evidence:
    trace.lead()
    node = trace.server("S1").node_at(1)
    assert node
    return node.at, trace.emit(ev.SnapshotTaken, "S1", 1, 9, 0)


def unknown_command_is_answered(trace: TraceBuilder) -> Evidence:
    trace.lead()
    return (trace.complete(1, Set("x", "1"), index=1),)


def follower_becomes_leader(trace: TraceBuilder) -> Evidence:
    return trace.emit(ev.RoleChanged, "S1", FOLLOWER, 1), trace.emit(
        ev.RoleChanged, "S1", LEADER, 1
    )


def leader_has_one_vote(trace: TraceBuilder) -> Evidence:
    candidate_at = trace.become_candidate("S1", 1)
    return candidate_at + 1, trace.emit(ev.RoleChanged, "S1", LEADER, 1)


def server_appends_an_entry_of_a_later_term(trace: TraceBuilder) -> Evidence:
    trace.follow(5, "S1")
    return (
        trace.append("S1", no_op(5)),
        trace.emit(ev.RoleChanged, "S2", FOLLOWER, 1),
        trace.append("S2", no_op(5)),
    )


def terms_go_back_along_a_log(trace: TraceBuilder) -> Evidence:
    trace.follow(2, "S1")
    return trace.append("S1", no_op(2)), trace.append("S1", no_op(1))


def match_index_decreases_though_a_restart_lost_nothing(trace: TraceBuilder) -> Evidence:
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1))
    known_at = trace.emit(ev.ProgressChanged, "S1", "S2", 3, 2, REPLICATE)
    trace.emit(ev.Crashed, "S2")
    trace.emit(ev.Restarted, "S2", 1, "S1", 1, (no_op(1),), 0)
    return known_at, trace.emit(ev.ProgressChanged, "S1", "S2", 1, 0, PROBE)


def commit_index_decreases(trace: TraceBuilder) -> Evidence:
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1))
    return trace.emit(ev.Committed, "S1", 2), trace.emit(ev.Committed, "S1", 1)


def committed_entry_is_removed(trace: TraceBuilder) -> Evidence:
    trace.lead()
    return trace.server("S2").commit_at, trace.emit(ev.LogTruncated, "S2", 0)


def uncommitted_entry_is_applied(trace: TraceBuilder) -> Evidence:
    trace.lead()
    trace.append_and_save("S1", no_op(1))
    return trace.server("S1").commit_at, trace.emit(ev.Applied, "S1", 2, None, None)


def unsynced_entry_is_acknowledged(trace: TraceBuilder) -> Evidence:
    trace.follow(1, "S2")
    synced_at = trace.save("S2")
    trace.append("S2", no_op(1))
    return synced_at, trace.send("S2", "S1", AppendEntriesReply(1, "S2", True, 1))


def server_acknowledges_though_it_never_synced(trace: TraceBuilder) -> Evidence:
    trace.lead()
    return (trace.send("S3", "S1", AppendEntriesReply(0, "S3", True, 1)),)


def synced_entry_is_lost_in_a_crash(trace: TraceBuilder) -> Evidence:
    trace.lead()
    synced_at = trace.server("S2").synced_at
    trace.crash("S2", kept_index=0)
    return synced_at, trace.monitor.position - 1


def entry_on_one_server_is_committed(trace: TraceBuilder) -> Evidence:
    trace.elect("S1", 1, by="S2")
    return trace.append("S1", no_op(1)), trace.emit(ev.Committed, "S1", 1)


def uncommitted_command_is_answered(trace: TraceBuilder) -> Evidence:
    return trace.invoke(1, Set("x", "1")), trace.complete(1, Set("x", "1"), index=1)


def follower_commits_before_its_leader(trace: TraceBuilder) -> Evidence:
    trace.lead()
    trace.append_and_save("S1 S2", no_op(1))
    return trace.emit(ev.RoleChanged, "S2", FOLLOWER, 1), trace.emit(ev.Committed, "S2", 2)


def new_server_commits_nothing_that_exists(trace: TraceBuilder) -> Evidence:
    trace.lead()
    return (trace.emit(ev.Committed, "S3", 2),)


def entry_of_an_earlier_term_is_committed(trace: TraceBuilder) -> Evidence:
    trace.elect("S1", 1, by="S2")
    appended = trace.append("S1", no_op(1))
    return appended, trace.elect("S1", 3, by="S2"), trace.emit(ev.Committed, "S1", 1)


def entry_that_a_later_leader_lacks_is_committed(trace: TraceBuilder) -> Evidence:
    trace.elect("S1", 1, by="S2")
    appended = trace.append("S1", no_op(1))
    return appended, trace.elect("S3", 2, by="S2"), trace.emit(ev.Committed, "S1", 1)


def joint_configuration_is_committed_by_one_server(trace: TraceBuilder) -> Evidence:
    trace.lead()
    configured = trace.emit(ev.ConfigurationChanged, "S1", 2, JOINT)
    return configured, trace.append("S1", Entry(1, JOINT)), trace.emit(ev.Committed, "S1", 2)


def joint_configuration_elects_with_one_vote(trace: TraceBuilder) -> Evidence:
    configured = trace.emit(ev.ConfigurationChanged, "S1", 2, JOINT)
    candidate_at = trace.become_candidate("S1", 1)
    return configured, candidate_at + 1, trace.emit(ev.RoleChanged, "S1", LEADER, 1)


def vote_is_sent_before_it_is_synced(trace: TraceBuilder) -> Evidence:
    trace.follow(1, "S2")
    return trace.save("S2"), trace.send("S2", "S1", RequestVoteReply(1, "S2", vote_granted=True))


def vote_for_another_candidate_is_counted(trace: TraceBuilder) -> Evidence:
    trace.become_candidate("S3", 1)
    trace.vote("S2", "S3", 1)
    return (trace.emit(ev.VoteCounted, "S1", "S2", 1),)


def vote_of_nobody_is_counted(trace: TraceBuilder) -> Evidence:
    trace.become_candidate("S1", 1)
    return (trace.emit(ev.VoteCounted, "S1", "S2", 1),)


def synced_vote_is_lost(trace: TraceBuilder) -> Evidence:
    trace.follow(1, "S3")
    saved = trace.save("S3", vote="S1")
    trace.emit(ev.Crashed, "S3")
    return saved, trace.emit(ev.Restarted, "S3", 1, None, 0, ())


def synced_term_is_lost(trace: TraceBuilder) -> Evidence:
    trace.follow(4, "S3")
    saved = trace.save("S3")
    trace.emit(ev.Crashed, "S3")
    return saved, trace.emit(ev.Restarted, "S3", 2, None, 0, ())


def kept_entries_do_not_follow_the_snapshot(trace: TraceBuilder) -> Evidence:
    trace.elect("S1", 1, by="S2")
    committed = trace.append("S1", no_op(1))
    trace.commit("S1", 1)
    held = trace.append("S3", Entry(0, at_ms=5.0), no_op(1))
    return committed, held, trace.emit(ev.SnapshotInstalled, "S3", 1, 1, True, b"")


def message_has_a_later_term(trace: TraceBuilder) -> Evidence:
    return trace.emit(ev.RoleChanged, "S2", FOLLOWER, 1), trace.send(
        "S2", "S1", AppendEntriesReply(2, "S2", True, 0)
    )


def another_entry_is_committed(trace: TraceBuilder) -> Evidence:
    trace.elect("S1", 1, by="S2")
    appended = trace.append("S1", no_op(1))
    committed = trace.emit(ev.Committed, "S1", 1)
    trace.follow(2, "S3")
    return appended, committed, trace.append("S3", no_op(2)), trace.emit(ev.Committed, "S3", 1)


def x_is_committed(trace: TraceBuilder) -> tuple[int, int]:
    """S1 and S2 have SET x 1 at index 2, and S1 has committed it.

    Returns when the client sent it and when S1 appended it.
    """
    sent = trace.invoke(1, X)
    trace.lead()
    appended = trace.append("S1", put(1, 1))
    trace.save("S1", "S1")
    trace.append_and_save("S2", put(1, 1))
    trace.emit(ev.Committed, "S1", 2)
    return sent, appended


def entry_has_another_effect(trace: TraceBuilder) -> Evidence:
    x_is_committed(trace)
    applied = trace.apply("S1", 2)
    trace.emit(ev.Committed, "S2", 2)
    return applied, trace.emit(ev.Applied, "S2", 2, "x", "9")


def snapshot_has_other_contents(trace: TraceBuilder) -> Evidence:
    x_is_committed(trace)
    committed = trace.monitor.position - 1
    return committed, trace.emit(ev.SnapshotInstalled, "S3", 2, 1, False, b"")


def entry_has_a_wrong_effect(trace: TraceBuilder) -> Evidence:
    _, appended = x_is_committed(trace)
    return appended, trace.emit(ev.Applied, "S1", 2, "x", "9")


def command_takes_effect_twice(trace: TraceBuilder) -> Evidence:
    x_is_committed(trace)
    first = trace.monitor.position - 1
    trace.apply("S1", 2)
    trace.append_and_save("S1 S2", put(1, 1))
    return first, trace.emit(ev.Committed, "S1", 3), trace.emit(ev.Applied, "S1", 3, "x", "1")


def write_has_a_wrong_answer(trace: TraceBuilder) -> Evidence:
    sent, _ = x_is_committed(trace)
    return sent, trace.apply("S1", 2), trace.complete(1, X, 2, "9")


def read_has_a_wrong_answer(trace: TraceBuilder) -> Evidence:
    x_is_committed(trace)
    trace.apply("S1", 2)
    return trace.invoke(2, Get("x")), trace.complete(2, Get("x"), 2, "9")


def answer_comes_from_another_entry(trace: TraceBuilder) -> Evidence:
    sent, _ = x_is_committed(trace)
    return sent, trace.complete(1, X, 1)


JOINT = Configuration(("S1", "S2"), ("S1", "S2", "S3"))
X = Set("x", "1")


@pytest.mark.parametrize(
    "name, act",
    [
        ("Commit Only Own Term", follower_commits_before_its_leader),
        ("Commit Only Own Term", new_server_commits_nothing_that_exists),
        ("Monotonic Commit", new_server_commits_nothing_that_exists),
        ("Commit Only Own Term", entry_of_an_earlier_term_is_committed),
        ("Leader Completeness", entry_that_a_later_leader_lacks_is_committed),
        ("Joint Quorum", joint_configuration_is_committed_by_one_server),
        ("Joint Quorum", joint_configuration_elects_with_one_vote),
        ("Vote Once", vote_is_sent_before_it_is_synced),
        ("Vote Once", synced_vote_is_lost),
        ("Monotonic Term", synced_term_is_lost),
        ("Log Matching", kept_entries_do_not_follow_the_snapshot),
        ("Terms Ordered", message_has_a_later_term),
        ("State Machine Safety", another_entry_is_committed),
        ("State Machine Safety", entry_has_another_effect),
        ("State Machine Safety", snapshot_has_other_contents),
        ("Client Integrity", entry_has_a_wrong_effect),
        ("Client Integrity", command_takes_effect_twice),
        ("Client Integrity", write_has_a_wrong_answer),
        ("Client Integrity", read_has_a_wrong_answer),
        ("Client Integrity", answer_comes_from_another_entry),
        ("Monotonic Term", term_decreases),
        ("Monotonic Term", earlier_term_is_synced),
        ("Log Matching", snapshot_has_another_term),
        ("Client Integrity", unknown_command_is_answered),
        ("Legal Transitions", follower_becomes_leader),
        ("Elected by Majority", leader_has_one_vote),
        ("Elected by Majority", vote_for_another_candidate_is_counted),
        ("Elected by Majority", vote_of_nobody_is_counted),
        ("Terms Ordered", server_appends_an_entry_of_a_later_term),
        ("Terms Ordered", terms_go_back_along_a_log),
        ("Monotonic Match", match_index_decreases_though_a_restart_lost_nothing),
        ("Monotonic Commit", commit_index_decreases),
        ("Monotonic Commit", committed_entry_is_removed),
        ("Monotonic Commit", uncommitted_entry_is_applied),
        ("Committed Is Durable", unsynced_entry_is_acknowledged),
        ("Committed Is Durable", server_acknowledges_though_it_never_synced),
        ("Committed Is Durable", synced_entry_is_lost_in_a_crash),
        ("Committed Is Durable", entry_on_one_server_is_committed),
        ("Client Integrity", uncommitted_command_is_answered),
    ],
)
def test_violation_names_the_events_that_show_it(
    name: str, act: Callable[[TraceBuilder], Evidence]
) -> None:
    trace = TraceBuilder(3)
    evidence = act(trace)
    assert [violation.evidence for violation in trace.found(name)] == [evidence]

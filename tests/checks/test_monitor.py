"""The monitor of a run, alone and in a cluster."""

import pytest
from helpers.broken_rules import first_violation, trace_violations, vote_twice
from helpers.mentions import Mentions
from helpers.recorded_runs import run_of
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore import Cluster, Config, Rules
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.liveness.convergence import why_not_converged
from raftcore.checks.monitor import MAX_VIOLATIONS_PER_PROPERTY, Monitor, check_trace
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ControlError
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER
from raftcore.vocabulary.commands import Get, ReadMode, Set

VOTES_TWICE = Rules(answer_request_vote=vote_twice)


def test_every_invariant_has_a_name_and_a_docstring() -> None:
    assert [invariant.name for invariant in INVARIANTS] == [
        "Election Safety",
        "Elected by Majority",
        "Leader Append-Only",
        "Log Matching",
        "Leader Completeness",
        "State Machine Safety",
        "Commit Only Own Term",
        "Committed Is Durable",
        "Vote Once",
        "Monotonic Term",
        "Monotonic Commit",
        "Monotonic Match",
        "Terms Ordered",
        "Legal Transitions",
        "Configuration Follows Log",
        "Joint Quorum",
        "Client Integrity",
    ]
    assert all(invariant.__doc__ for invariant in INVARIANTS)
    not_in_the_paper = [invariant.name for invariant in INVARIANTS if not invariant.section]
    assert not_in_the_paper == ["Terms Ordered", "Client Integrity"]


# ---- in a cluster


def test_a_cluster_reports_violations_and_continues() -> None:
    cluster = Cluster(3, seed=1, rules=VOTES_TWICE, config=Config(check_quorum=True))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    now_ms = cluster.now_ms
    violation = cluster.violations[0]
    assert str(violation).startswith("Vote Once (§5.2), at ")
    assert violation.sentence == Mentions("S3 saved … vote … S2 … S1 … term 1")
    assert "Election Safety" in {found.property for found in cluster.violations}
    assert all(position < len(cluster.trace) for position in violation.evidence)
    assert cluster.trace[violation.evidence[-1]].at_ms == violation.at_ms
    cluster.run_for(100)
    assert cluster.now_ms == now_ms + 100
    assert cluster.violations[0] == violation


def test_violations_do_not_depend_on_the_length_of_steps() -> None:
    broken = first_violation("Vote Once", VOTES_TWICE)
    again = Cluster.from_scenario(broken.scenario, VOTES_TWICE, checks="full")
    while again.now_ms < broken.now_ms:
        again.step()
        seen = again.violations
        assert seen == broken.violations[: len(seen)]
    again.run_to(max(broken.now_ms, again.now_ms))
    assert again.violations == broken.violations
    assert tuple(trace_violations(again)) == check_trace(broken.trace, broken.config)


def test_checks_do_not_change_a_run() -> None:
    run = run_of(7)
    again = Cluster.from_scenario(run.scenario, checks=False)
    again.run_to(run.now_ms)
    assert again.trace.to_bytes() == run.trace.to_bytes()


@pytest.mark.parametrize("switch", ["checks", "trace"])
def test_a_cluster_without_checks_has_no_violations_to_ask_for(switch: str) -> None:
    cluster = Cluster(3, **{switch: False})
    cluster.run_for(100)
    with pytest.raises(ControlError, match=r"no checks.*checks=False"):
        _ = cluster.violations


def test_a_fork_has_the_violations_of_its_past() -> None:
    broken = first_violation("Vote Once", VOTES_TWICE)
    assert broken.fork().violations == broken.violations


# ---- the monitor alone


def test_only_the_first_violations_of_each_property_are_kept() -> None:
    trace = TraceBuilder()
    for term in range(100, 0, -1):
        trace.follow(term, "S1")
    assert [violation.at_ms for violation in trace.violations] == [
        2.0 + number for number in range(MAX_VIOLATIONS_PER_PROPERTY)
    ]
    trace.emit(ev.Committed, "S2", 3)
    assert trace.violated == ["Monotonic Term", "Monotonic Commit", "Commit Only Own Term"]


def test_a_violation_as_text() -> None:
    trace = TraceBuilder()
    trace.follow(2, "S1")
    trace.follow(1, "S1")
    assert str(trace.violations[0]) == Mentions(
        "Term (§5.1) … 2.0 ms … S1 … back … term 2 … term 1"
    )


@pytest.mark.parametrize("seed", range(6))
def test_an_incomplete_trace_raises_no_error(seed: int, subtests: pytest.Subtests) -> None:
    run = run_of(seed)
    for gap in (2, 3, 5):
        with subtests.test(gap=gap):
            monitor = Monitor(run.trace.server_ids, run.config)
            created = [event for event in run.trace if isinstance(event, ev.Created)]
            monitor.absorb(
                [*created, *(event for number, event in enumerate(run.trace) if number % gap)]
            )
            assert monitor.violations


def test_check_trace_finds_the_same() -> None:
    trace = TraceBuilder()
    events = [ev.RoleChanged(1.0, "S1", FOLLOWER, 2), ev.RoleChanged(2.0, "S1", FOLLOWER, 1)]
    trace.monitor.absorb(events)
    assert check_trace(Trace(trace.names, events)) == tuple(trace.violations) != ()


def test_check_trace_uses_the_configuration_of_the_run() -> None:
    read = [
        ev.Invoked(2.0, "C2", 1, Get("x")),
        ev.Completed(3.0, "C2", 1, Get("x"), True, None, 0, 1, 1.0),
    ]
    events = [
        ev.Committed(1.0, "S1", 0),
        ev.Completed(1.0, "C1", 1, Get("x"), True, None, 1, 1, 1.0),
        *read,
    ]
    assert (
        len(check_trace(Trace(["S1"], events), Config()))
        == len(check_trace(Trace(["S1"], events), Config(reads=ReadMode.STALE))) + 1
    )


def test_logs_share_their_entries() -> None:
    trace = TraceBuilder(5)
    trace.lead("S2 S3 S4 S5")
    trace.append_and_save("S1 S2 S3 S4 S5", no_op(1), no_op(1))
    logs = [trace.server(name).entries for name in trace.names]
    assert all(one is other for log in logs for one, other in zip(log, logs[0], strict=True))


# ---- convergence


def test_why_not_converged() -> None:
    cluster = Cluster(3, seed=7)
    assert why_not_converged(cluster.view) == Mentions("no leader … majority")
    cluster.run_for(2_000)
    assert why_not_converged(cluster.view) == ""
    follower = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.isolate(follower)
    cluster.submit("SET x 1", through=cluster.leader)
    run_until_view(cluster, lambda view: view.servers[view.leader].encoded_store)
    log_end = cluster.view.servers[cluster.leader].log.last_index
    assert Mentions(
        f"{follower} … applied index 1 … {cluster.leader} … {log_end}"
    ) == why_not_converged(cluster.view)
    cluster.run_for(1_000)
    assert why_not_converged(cluster.view) == Mentions(
        f"{follower} … not … {cluster.leader} … leader … term 1"
    )
    cluster.crash(follower)
    assert why_not_converged(cluster.view) == ""
    cluster.restart(follower)
    cluster.heal()
    cluster.run_for(1_000)
    assert why_not_converged(cluster.view) == ""


def test_no_events_do_not_move_the_position() -> None:
    trace = TraceBuilder()
    trace.lead()
    position = trace.monitor.position
    trace.monitor.absorb(())
    assert trace.monitor.position == position > 0


def test_a_leader_that_appends_a_second_entry_with_the_same_index_and_term_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.invoke(1, Set("x", "1"))
    trace.append("S2", no_op(1))
    trace.append("S1", put(1, 1))
    assert trace.violated == ["Log Matching"]


def test_a_leader_that_appends_an_entry_of_an_earlier_term_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 2, by="S2")
    trace.append("S1", no_op(2))
    trace.append("S1", no_op(1))
    assert trace.violated == ["Terms Ordered"]


def test_a_leader_with_a_log_of_a_later_term_is_found() -> None:
    trace = TraceBuilder()
    trace.follow(5, "S1")
    trace.append("S1", no_op(5))
    trace.emit(ev.RoleChanged, "S1", LEADER, 3)
    trace.append("S1", no_op(3))
    assert (
        trace.found("Terms Ordered")[-1].sentence
        == "the log of S1 goes from term 5 back to term 3 at index 2"
    )


def test_a_leader_that_lowers_its_commit_index_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.append_and_save("S1 S2", no_op(1))
    trace.emit(ev.Committed, "S1", 9)
    trace.append_and_save("S1 S2", no_op(1))
    trace.emit(ev.Committed, "S1", 2)
    assert [violation.sentence for violation in trace.found("Monotonic Commit")] == [
        "S1 committed index 9 but has written its log only up to 1",
        "S1 lowered its commitIndex from 9 to 2",
    ]


def test_a_leader_that_commits_after_a_conflicting_entry_is_found() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.LogTruncated, "S2", 0)
    trace.elect("S3", 2, by="S2")
    trace.append_and_save("S3 S2", no_op(2), no_op(2))
    trace.emit(ev.Committed, "S3", 2)
    (violation,) = trace.found("State Machine Safety")
    assert (
        violation.sentence
        == "S3 committed the no-op of term 2 at index 1, where S1 had committed the no-op of term 1"
    )


def test_a_replica_with_a_conflicting_entry_does_not_count() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1))
    trace.elect("S1", 2, by="S2")
    trace.append_and_save("S1", no_op(2))
    trace.emit(ev.Committed, "S1", 1)
    assert trace.violated == ["Committed Is Durable"]


def test_a_server_may_claim_to_apply_an_entry_that_no_log_has() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.Committed, "S1", 9)
    trace.emit(ev.Synced, "S1", 1, "S1", 9)
    trace.emit(ev.Applied, "S1", 2, None, None)
    assert trace.violated == ["Monotonic Commit", "Committed Is Durable"]

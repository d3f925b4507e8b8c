"""State Machine Safety, with violations and with similar runs that are correct."""

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import Entry

# ---- State Machine Safety


def x_committed_by(servers: str) -> TraceBuilder:
    """S1 leads, and these servers have committed SET x 1 at index 2."""
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "1"))
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1))
    trace.commit(servers, 2)
    return trace


def test_two_servers_must_not_commit_different_entries_at_an_index() -> None:
    trace = x_committed_by("S1")
    trace.follow(2, "S3")
    trace.append("S3", no_op(1), no_op(2))
    trace.save("S3")
    trace.emit(ev.Committed, "S3", 2)
    (violation,) = trace.found("State Machine Safety")
    assert violation.sentence == Mentions(
        "S3 committed … no-op … term 2 … index 2 … S1 … committed SET x 1"
    )
    assert violation.servers == ("S1", "S3")


def test_servers_may_commit_at_different_times() -> None:
    trace = x_committed_by("S1 S2")
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1), put(1, 1))
    trace.commit("S3", 1)
    trace.commit("S3", 2)
    assert trace.violated == []


def test_a_later_entry_that_is_not_committed_may_conflict() -> None:
    trace = x_committed_by("S1 S2")
    trace.follow(2, "S3")
    trace.append_and_save("S3", no_op(1), no_op(2))
    trace.commit("S3", 1)
    assert trace.violated == []
    trace.elect("S3", 3, by="S2")
    trace.emit(ev.Committed, "S3", 1)
    assert trace.found("State Machine Safety") == []


def test_an_entry_must_have_the_same_effect_on_all_servers() -> None:
    trace = x_committed_by("S1")
    trace.emit(ev.Committed, "S2", 2)
    trace.emit(ev.Applied, "S2", 2, "x", "9")
    (violation,) = trace.found("State Machine Safety")
    assert violation.sentence == Mentions("index 2 set x to 1 … S1 … set x to 9 … S2")
    for effect, described in ((("y", "1"), "set y to 1"), ((None, None), "changed nothing")):
        trace.emit(ev.Committed, "S2", 2)
        trace.emit(ev.Crashed, "S2")
        trace.emit(ev.Restarted, "S2", 1, "S1", 2, (), 1)
        trace.emit(ev.Committed, "S2", 2)
        trace.emit(ev.Applied, "S2", 2, *effect)
        assert trace.found("State Machine Safety")[-1].sentence == Mentions(
            f"index 2 set x to 1 … S1 … {described} … S2"
        )


def snapshot(store: dict[str, str]) -> bytes:
    machine = StateMachine(1_000)
    machine.apply_all(1, [Entry(1, Set(key, value)) for key, value in store.items()])
    return machine.snapshot_data()


@pytest.mark.parametrize(
    "index, term, data, problem",
    [
        (
            3,
            1,
            snapshot({"x": "1"}),
            "installed … snapshot … index 3 … no … committed",
        ),
        (2, 2, snapshot({"x": "1"}), "term 2 … S1 committed … term 1"),
        (2, 1, snapshot({"x": "2"}), "differ"),
        (2, 1, b"nothing", "differ"),
    ],
)
def test_a_wrong_snapshot_is_found(index: int, term: int, data: bytes, problem: str) -> None:
    trace = x_committed_by("S1")
    trace.emit(ev.SnapshotInstalled, "S3", index, term, False, data)
    (violation,) = trace.violations
    assert violation.property == "State Machine Safety"
    assert violation.sentence == Mentions(problem)


def test_a_correct_snapshot_is_accepted() -> None:
    trace = TraceBuilder()
    trace.invoke(1, Set("x", "1"))
    trace.invoke(2, Set("x", "2"))
    trace.lead()
    trace.append_and_save("S1 S2", put(1, 1), put(1, 2, "2"))
    trace.commit("S1", 3)
    trace.follow(1, "S3")
    trace.emit(ev.SnapshotInstalled, "S3", 2, 1, False, snapshot({"x": "1"}))
    trace.save("S3")
    trace.append_and_save("S3", put(1, 2, "2"))
    trace.commit("S3", 3)
    assert trace.violated == []


def test_a_snapshot_contains_only_applied_entries() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.append_and_save("S1", no_op(1))
    trace.emit(ev.SnapshotTaken, "S1", 2, 1, 10)
    (violation,) = trace.violations
    assert violation.sentence == Mentions("S1 … snapshot … index 2 … applied … only … 1")

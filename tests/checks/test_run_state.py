"""The state of a run as its trace shows it."""

import pytest
from helpers.trace_builder import TraceBuilder, no_op

from raftcore.checks.entry_tree import EntryNode
from raftcore.vocabulary import events as ev


@pytest.mark.parametrize(
    "vote, restored, synced",
    [
        ("S1", (2, None), (2, None)),
        ("S1", (4, "S2"), (4, "S2")),
        ("S1", (5, None), (4, "S1")),
        (None, (4, "S2"), (4, None)),
    ],
    ids=["lost its term", "lost its vote", "kept an unsynced term", "kept an unsynced vote"],
)
def test_restart_shows_what_the_disk_has_kept(
    vote: str | None, restored: tuple[int, str | None], synced: tuple[int, str | None]
) -> None:
    trace = TraceBuilder()
    trace.follow(4, "S3")
    trace.save("S3", vote=vote)
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Restarted, "S3", *restored, 0, ())
    server = trace.server("S3")
    assert (server.synced_term, server.synced_vote, server.term) == (*synced, restored[0])


@pytest.mark.parametrize(
    "event", [(ev.SnapshotInstalled, "S1", 9, 2, False, b""), (ev.SnapshotTaken, "S1", 9, 2, 10)]
)
def test_snapshot_that_no_server_has_committed_shows_its_last_index_and_term(
    event: tuple[type[ev.Event], object],
) -> None:
    trace = TraceBuilder()
    trace.emit(*event)
    assert (trace.server("S1").last.index, trace.server("S1").last.term) == (9, 2)


def test_restart_from_a_snapshot_that_was_not_reported_replaces_the_log() -> None:
    """The server crashed between the sync of the snapshot and its installation."""
    trace = TraceBuilder()
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1))
    trace.lead(term=2)
    trace.append_and_save("S1 S2", no_op(2))
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Restarted, "S3", 2, None, 1, (no_op(2),), 1)
    trace.commit("S3", 1)
    assert trace.violated == []
    assert trace.server("S3").last is trace.server("S1").last


def test_snapshot_contains_only_the_committed_entries() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.SnapshotTaken, "S1", 1, 1, 10)
    state, server = trace.monitor.state, trace.server("S1")
    assert state.contains(server, state.committed[1])
    assert not state.contains(server, EntryNode(1, no_op(2), None))
    trace.emit(ev.SnapshotInstalled, "S1", 9, 1, False, b"")
    assert not state.contains(server, EntryNode(9, no_op(1), None)), (
        "the trace does not show what is committed there"
    )

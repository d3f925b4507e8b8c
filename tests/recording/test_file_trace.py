"""The trace of a loaded recording equals that of the run, although only some chunks of it are
decoded at a time.
"""

import pickle
from math import inf

import pyarrow as pa
import pytest

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.recording import file_trace
from raftcore.recording.event_columns import EventEncoder, to_events
from raftcore.recording.file_trace import KEPT_CHUNKS, DecodedEvents, FileTrace


@pytest.fixture(scope="module")
def run() -> Cluster:
    """With messages that are lost, duplicated, and held for many chunks."""
    cluster = Cluster(size=3, config=Config(loss=0.2))
    cluster.set_link("S1", "S2", duplication=0.5)
    run_until_view(cluster, lambda view: view.messages)
    cluster.hold_message(held := min(cluster.view.messages))
    cluster.client("C1").set("x", 1)
    cluster.run_for(1_000)
    cluster.release_message(held)
    return cluster


@pytest.fixture(scope="module")
def table(run: Cluster) -> pa.Table:
    return EventEncoder().table(run.trace[:])


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 7, 100])
def test_messages_in_flight_survive_the_chunks_in_any_order_of_reading(
    run: Cluster, table: pa.Table, count: int
):
    events = DecodedEvents(table, count)
    assert list(reversed(events)) == run.trace[::-1]
    assert list(events) == run.trace[:]


@pytest.mark.parametrize(
    "part", [slice(0, 0), slice(5, 30), slice(-9, None), slice(3, 10**9, 11), slice(20, 2, -1)]
)
def test_slices_are_those_of_a_list(run: Cluster, table: pa.Table, part: slice):
    assert DecodedEvents(table, 7)[part] == run.trace[part]


def test_positions_are_those_of_a_list(run: Cluster, table: pa.Table):
    events = DecodedEvents(table, 7)
    assert events[-1] == run.trace[-1]
    with pytest.raises(IndexError):
        events[len(table)]


def test_only_the_latest_chunks_stay_in_memory(table: pa.Table, monkeypatch: pytest.MonkeyPatch):
    decoded: list[int] = []
    monkeypatch.setattr(
        file_trace, "to_events", lambda part: decoded.append(len(part)) or to_events(part)
    )
    events = DecodedEvents(table, 7)
    list(events)
    decoded.clear()
    assert events[-7 * (KEPT_CHUNKS - 1) :]
    assert decoded == []
    assert events[0]
    assert decoded == [7]


@pytest.mark.parametrize("is_long", [False, True])
def test_views_and_positions_are_those_of_the_run(
    run: Cluster, table: pa.Table, is_long: bool, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(file_trace, "CHUNK_EVENTS", 8)
    monkeypatch.setattr(file_trace, "LONG_EVENTS", len(table) - is_long)
    trace = FileTrace(run.trace.server_ids, table, run.config)
    for at_ms in {0.0, inf, *(event.at_ms for event in run.trace)}:
        assert trace.position_before(at_ms) == sum(event.at_ms < at_ms for event in run.trace)
        assert trace.position_at(at_ms) == sum(event.at_ms <= at_ms for event in run.trace)
        assert trace.view_at(at_ms) == run.trace.view_at(at_ms)
    assert pickle.loads(pickle.dumps(trace)).to_bytes() == run.trace.to_bytes()


def test_a_recording_without_events_has_an_empty_trace(run: Cluster, table: pa.Table):
    trace = FileTrace(run.trace.server_ids, table.slice(0, 0), run.config)
    assert (list(trace), trace.end_ms, trace.position_at(5)) == ([], 0.0, 0)

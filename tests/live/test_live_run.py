"""Live runs have the same views, tables and checks as simulated ones."""

import os
import re
import time
from pathlib import Path

import pytest
from helpers.interrupt_at_line import at_line, interrupt, lines_of
from helpers.waiting import run_async
from msgspec.structs import replace

from raftcore.errors import ControlError, FileError
from raftcore.live import LiveClient, LiveCluster, cluster_file
from raftcore.live.cluster_file import create_cluster, start_clock
from raftcore.live.live_run import LiveRun
from raftcore.live.real_clock import RealClock
from raftcore.live.trace_merger import TraceMerger
from raftcore.live.trace_writer import TraceWriter, encode_event
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    Committed,
    Crashed,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    Restarted,
)
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.reasons import Reason


def merge(folder: Path, **files: list[Event]) -> list[Event]:
    for name, events in files.items():
        writer = TraceWriter(folder / f"{name}.trace")
        for event in events:
            writer.add(event)
        writer.close()
    return list(TraceMerger(folder).take(until_ms=1_000))


PING = TimeoutNow(1, "S1")


def sent(at_ms: float, number: int) -> MessageSent:
    return MessageSent(at_ms, number, "S1", "S2", PING, at_ms)


def delivered(at_ms: float, number: int) -> MessageDelivered:
    return MessageDelivered(at_ms, number, "S1", "S2", PING)


def test_no_message_arrives_before_it_was_sent(tmp_path: Path):
    """The clock of S2 is behind. Messages are numbered from 1."""
    events = merge(
        tmp_path,
        S1=[Committed(5, "S1", 1), sent(20, 70)],
        S2=[delivered(10, 70), Committed(11, "S2", 1)],
    )
    assert events == [Committed(5, "S1", 1), sent(20, 1), delivered(20, 1), Committed(20, "S2", 1)]


def test_a_message_that_was_overtaken_is_lost(tmp_path: Path):
    """A connection delivers in order, so it ended in between."""
    events = merge(tmp_path, S1=[sent(1, 7), sent(2, 8)], S2=[delivered(3, 8)])
    assert events == [
        sent(1, 1),
        sent(2, 2),
        MessageDropped(3, 1, "S1", "S2", PING, Reason.LOST),
        delivered(3, 2),
    ]


def test_messages_to_a_server_end_with_it(tmp_path: Path):
    crashed = Crashed(2, "S2", power_loss=False)
    assert merge(tmp_path, S1=[sent(1, 7)], S2=[crashed]) == [
        sent(1, 1),
        crashed,
        MessageDropped(2, 1, "S1", "S2", PING, Reason.SERVER_DOWN),
    ]


def test_only_the_event_is_lost_in_which_a_process_was_killed(tmp_path: Path):
    """`kill -9` ends a write where it is.

    These indexes contain the bytes that end or escape a line.
    """
    events = [Committed(1, "S1", index) for index in (0x0A, 0x1B, 0x1B30, 0x1B31, 0x0A0A)]
    merge(tmp_path, S1=events)
    written, last = (tmp_path / "S1.trace").read_bytes(), encode_event(events[-1])
    for missing in range(2, len(last)):
        (tmp_path / "S1.trace").write_bytes(written[:-missing])
        assert merge(tmp_path, S1=[Committed(2, "S1", 10)]) == [
            *events[:-1],
            Committed(2, "S1", 10),
        ]


def test_a_damaged_trace_is_not_taken_for_a_whole_one(tmp_path: Path):
    """A power failure can leave zeros. The checks would miss the events that were there."""
    merge(tmp_path, S1=[Committed(1, "S1", 1)])
    with (tmp_path / "S1.trace").open("ab") as file:
        file.write(b"\0" * 10 + b"\n")
    merger = TraceMerger(tmp_path)
    for _ in range(2):
        with pytest.raises(FileError, match=r"S1.trace is damaged"):
            list(merger.take(until_ms=1_000))


def test_a_trace_of_another_version_is_not_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    data = create_cluster(tmp_path / "data", 1, traced=True)
    assert not data.why_untraced
    monkeypatch.setattr(cluster_file, "TRACE_VERSION", 0)
    assert re.search("^S1.trace .*version", data.why_untraced)


def test_a_restart_follows_a_crash(tmp_path: Path):
    """Also if the process was ended by something else than the cluster."""
    restarts = [Restarted(at_ms, "S1", 1, None, 0, ()) for at_ms in (2, 4)]
    crashes = [Crashed(at_ms, "S1", power_loss=False) for at_ms in (1, 4)]
    assert merge(tmp_path, S1=[crashes[0], *restarts]) == [
        crashes[0],
        restarts[0],
        crashes[1],
        restarts[1],
    ]


def test_a_sender_that_records_nothing_stops_no_trace(tmp_path: Path):
    assert merge(tmp_path, S2=[delivered(3, 8), Committed(4, "S2", 1)]) == []
    assert list(TraceMerger(tmp_path).take(until_ms=1_005)) == [Committed(4, "S2", 1)]


@pytest.mark.parametrize(
    "created_s, idle_s, now_ms",
    [(0, 0, 5_000), (1e4, 0, 5_000), (-1e4, 20, 25_000), (-5.5, 0, 5_500)],
)
def test_time_goes_on_where_the_trace_ends_if_the_date_was_corrected(
    tmp_path: Path, monkeypatch, created_s, idle_s, now_ms
):
    """Otherwise later events would seem to happen before earlier ones, or wait for hours until they
    are shown.
    """
    data = create_cluster(tmp_path / "data", 1, traced=True)
    merge(data.path, S1=[Committed(5_000, "S1", 1)])
    written_s = (data.path / "S1.trace").stat().st_mtime
    monkeypatch.setattr(time, "time", lambda: written_s + idle_s)
    monkeypatch.setattr(cluster_file, "RealClock", round)
    assert (
        start_clock(
            replace(data, cluster=replace(data.cluster, created_at_s=written_s + created_s))
        )
        == now_ms
    )


def test_a_clock_counts_the_time_spent_reading_the_traces(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    """Otherwise it stays behind the clocks of the servers, and their latest events are hidden."""
    data = create_cluster(tmp_path / "data", 1, traced=True)
    date_s = data.cluster.created_at_s

    def read_for_a_second(_file: Path) -> None:
        nonlocal date_s
        date_s += 1

    monkeypatch.setattr(time, "time", lambda: date_s)
    monkeypatch.setattr(cluster_file, "latest_event", read_for_a_second)
    monkeypatch.setattr(cluster_file, "RealClock", round)
    assert start_clock(data) == 1_000


def test_an_interrupted_look_at_a_run_loses_no_event(tmp_path: Path):
    data = create_cluster(tmp_path / "data", 1, traced=True)
    # These times have passed when the test looks at the run.
    sending = [Committed(0.01, "S1", 1), sent(0.02, 1), sent(0.02, 2)]
    events = merge(data.path, S1=sending, S2=[delivered(0.03, 2), Committed(0.04, "S2", 1)])
    for line in range(1, lines_of(LiveRun(data)._read_new_events), 5):
        run = LiveRun(data)
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            run._read_new_events()
        assert [*run.trace] == events


def test_time_passes_while_the_machine_sleeps(monkeypatch: pytest.MonkeyPatch):
    """Otherwise a leader would still answer reads by its lease afterwards.

    Event loops use `monotonic`, which stands still then.
    """
    monkeypatch.setattr(time, "monotonic", lambda: 0.0)
    clock = RealClock(0)
    assert clock.now_ms < clock.now_ms


def test_a_server_that_has_written_nothing_restarts_too():
    with LiveCluster(size=1, config=Config(election_timeout_ms=(60_000, 60_000))) as cluster:
        cluster.kill()
        assert not cluster.view.servers["S1"].alive
        cluster.start()
        assert cluster.view.servers["S1"].alive


@pytest.mark.slow
def test_without_its_beginning_a_run_is_not_recorded(tmp_path: Path):
    """Otherwise the checks would report commands that no client has sent, and the tables would lack
    entries.
    """

    async def append(expected: str) -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.append("x", "1") == expected

    with LiveCluster(size=1, data=tmp_path / "data") as cluster:
        run_async(append("1"))
        assert cluster.violations == ()
        os.truncate(cluster.data / "clients.trace", 0)  # somebody needs space on the disk
        for server in cluster.server_ids:
            cluster.stop(server)
            cluster.start(server)
        run_async(append("11"))
        with pytest.raises(ControlError, match=r"clients.trace is missing its beginning"):
            assert cluster.violations
        (cluster.data / "S1.trace").unlink()
    with pytest.raises(ControlError, match=r"S1.trace is missing its beginning"):
        assert cluster.view


def test_a_run_is_not_recorded_further_after_a_power_failure(tmp_path: Path):
    """It may have lost events that the servers' logs depend on.

    A server that ended before that has recorded its end.
    """
    data = create_cluster(tmp_path / "data", 1, traced=True)
    for events, is_recorded in (
        ([Committed(1, "S1", 1)], False),
        ([Crashed(2, "S1", power_loss=False)], True),
    ):
        merge(data.path, S1=events)
        assert not data.why_untraced
        os.utime(data.path / "S1.trace", (0, 0))  # before this machine was started
        if is_recorded:
            assert not data.why_untraced
        else:
            assert re.search("switched off.*S1", data.why_untraced)


def test_an_untraced_cluster_says_so(tmp_path: Path):
    with (
        LiveCluster(size=1, data=tmp_path / "data", trace=False) as cluster,
        pytest.raises(ControlError, match="keeps no trace"),
    ):
        assert cluster.trace

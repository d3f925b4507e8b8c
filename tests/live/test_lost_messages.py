"""Each message to a live server ends as delivered or dropped, whichever processes are killed."""

from collections import Counter
from pathlib import Path
from random import Random

import pytest
from helpers.seeds import seeds
from helpers.waiting import run_async, wait_until

from raftcore.live import LiveClient, LiveCluster
from raftcore.live.cluster_file import create_cluster
from raftcore.live.live_run import LiveRun
from raftcore.live.trace_merger import TraceMerger
from raftcore.live.trace_writer import TraceWriter
from raftcore.vocabulary.events import (
    Crashed,
    Event,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    Paused,
    Restarted,
    Resumed,
)
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.reasons import Reason


def message(number: int) -> TimeoutNow:
    """The term identifies the message, since merging changes its number."""
    return TimeoutNow(number, "S1")


def sent(at_ms: float, number: int, source: str = "S1") -> MessageSent:
    return MessageSent(at_ms, number, source, "S2", message(number), at_ms)


def delivered(at_ms: float, number: int, source: str = "S1") -> MessageDelivered:
    return MessageDelivered(at_ms, number, source, "S2", message(number))


def crashed(at_ms: float, server: str = "S2") -> Crashed:
    return Crashed(at_ms, server, power_loss=False)


def restarted(at_ms: float) -> Restarted:
    return Restarted(at_ms, "S2", 1, None, 0, ())


def write(folder: Path, **files: list[Event]) -> None:
    for name, events in files.items():
        writer = TraceWriter(folder / f"{name}.trace")
        for event in sorted(events, key=lambda event: event.at_ms):
            writer.add(event)
        writer.close()


def numbers(events: list[Event], kind: type) -> Counter[int]:
    return Counter(event.message.term for event in events if isinstance(event, kind))


@pytest.mark.parametrize("seed", seeds(60, weekly=2_000))
def test_what_arrived_is_delivered_and_everything_else_is_dropped(seed: int, tmp_path: Path):
    """S2 is killed at 3 s. Its sender notices that late, and records no loss."""
    random = Random(seed)
    source = random.choice(["S1", "C1"])
    delay_ms = random.choice([0, 0, 2_500]) if source == "S1" else 0
    restart_ms = random.choice([3_300, 5_000, 1e9])
    reconnection_ms = restart_ms + random.choice([0, 1_500])
    resume_ms = restart_ms + random.choice([1, 4_000])
    sender: list[Event] = []
    if delay_ms:
        sender.append(LinkChanged(0, "S1", "S2", Link(delay_ms=(delay_ms, delay_ms))))
    receiver = [crashed(3_000), restarted(restart_ms)]
    receiver += [Paused(restart_ms, "S2"), Resumed(resume_ms, "S2")]
    times_ms = sorted(random.uniform(1, 7_000) for _ in range(random.randint(1, 8)))
    for number, at_ms in enumerate(times_ms, 1):
        sender.append(sent(at_ms, number, source))
        arrival_ms = at_ms + delay_ms + 1
        if arrival_ms < 3_000:
            receiver.append(delivered(arrival_ms, number, source))
        elif arrival_ms > reconnection_ms:
            receiver.append(delivered(max(arrival_ms, resume_ms + 1), number, source))
    write(tmp_path, **{"S1" if source == "S1" else "clients": sender}, S2=receiver)

    merger = TraceMerger(tmp_path)
    step_ms = random.choice([500, 15_000])
    events = [event for now_ms in range(0, 15_001, step_ms) for event in merger.take(now_ms)]

    arrivals = numbers(receiver, MessageDelivered)
    assert numbers(events, MessageDelivered) == arrivals
    assert numbers(events, MessageDropped) == numbers(sender, MessageSent) - arrivals
    assert events == sorted(events, key=lambda event: event.at_ms)


def test_a_message_to_a_server_that_stays_down_is_dropped_soon(tmp_path: Path):
    write(tmp_path, clients=[sent(2, 7, "C1")], S2=[crashed(1)])
    *_, drop = TraceMerger(tmp_path).take(until_ms=200)
    assert (type(drop), drop.reason) == (MessageDropped, Reason.SERVER_DOWN)


def test_a_delayed_message_ends_with_its_sender(tmp_path: Path):
    slow_link = LinkChanged(0, "S1", "S2", Link(delay_ms=(60_000, 60_000)))
    write(tmp_path, S1=[slow_link, sent(1, 7), crashed(2, "S1")])
    *_, drop = TraceMerger(tmp_path).take(until_ms=2_000)
    assert (type(drop), drop.reason) == (MessageDropped, Reason.LOST)


def test_a_message_on_a_connection_that_works_may_take_long(tmp_path: Path):
    sender = [sent(3, 1), sent(3, 2)]
    write(tmp_path, S1=sender, S2=[crashed(1), restarted(2), delivered(4, 1), delivered(9_000, 2)])
    assert not numbers([*TraceMerger(tmp_path).take(until_ms=10_000)], MessageDropped)


def test_a_run_that_has_ended_has_no_message_to_a_dead_server(tmp_path: Path, monkeypatch):
    data = create_cluster(tmp_path / "data", 2, traced=True)
    write(data.path, S1=[sent(2, 7)], S2=[crashed(1)])
    monkeypatch.setattr(LiveRun, "now_ms", 3)
    run = LiveRun(data)
    run.end()
    assert not run.view.messages


@pytest.mark.slow
@pytest.mark.parametrize("restarts_first", [False, True])
def test_a_request_to_a_killed_leader_is_dropped(cluster: LiveCluster, restarts_first: bool):
    async def write_around_a_crash() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("x", "before")
            wait_until(lambda: cluster.leader)
            cluster.crash(cluster.leader)
            if restarts_first:
                cluster.start()
            await client.set("x", "after")

    def has_requests_in_flight() -> bool:
        return any(flight.source.startswith("C") for flight in cluster.view.messages.values())

    run_async(write_around_a_crash())
    wait_until(lambda: not has_requests_in_flight())
    assert cluster.violations == ()

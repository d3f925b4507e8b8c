"""Large requests take turns, so that no step of a server is long."""

import asyncio
from pathlib import Path
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from raftcore.live import LiveClient, LiveCluster
from raftcore.live.cluster_file import DEFAULTS
from raftcore.live.large_requests import MAX_WAITING_BYTES, LargeRequests, ReadingTurns
from raftcore.live.wire import Parcel
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Committed, EntriesAppended
from raftcore.vocabulary.messages import ClientRequest

VALUE = "v" * 1_000_000
PATIENT = replace(DEFAULTS, client_retry_ms=60_000, client_limit_ms=60_000)


def request(client: int) -> Parcel[ClientRequest]:
    return Parcel(1, ClientRequest(f"C{client}", 1, Set("x", VALUE)))


def test_requests_are_taken_in_order_and_once_however_often_they_arrive() -> None:
    large = LargeRequests()
    for client in (1, 2, 1, 3, 2):
        large.add(request(client))
    assert large.take(0) == []
    assert large.take(len(VALUE) + 1) == [request(1), request(2)]
    assert large.take(1) == [request(3)]
    assert not large


def test_only_so_many_bytes_wait() -> None:
    large = LargeRequests()
    for _ in range(2):  # those that were taken make room
        for client in range(500):
            large.add(request(client))
        assert len(large.take(1 << 40)) == MAX_WAITING_BYTES // len(VALUE)


def test_one_connection_is_read_again_in_each_turn_of_the_event_loop() -> None:
    async def main() -> None:
        turns = ReadingTurns()
        transports = [Mock(**{"is_closing.return_value": False}) for _ in range(3)]
        for transport in transports:
            turns.wait(transport)
        assert all(client.pause_reading.called for client in transports)
        for turn in range(4):
            assert [client.resume_reading.called for client in transports] == [
                n < turn for n in range(3)
            ]
            await asyncio.sleep(0)

    asyncio.run(main())


async def write_at_once(data: Path, clients: int, each: int) -> None:
    async def write() -> None:
        async with LiveClient(data) as client:
            for _ in range(each):
                assert await client.set("x", VALUE)

    await asyncio.gather(*(write() for _ in range(clients)))


@pytest.mark.slow
def test_a_leader_takes_no_more_large_requests_before_it_has_committed_the_last_ones() -> None:
    with LiveCluster(size=1, config=PATIENT) as cluster:
        asyncio.run(write_at_once(cluster.data, clients=8, each=1))
        cluster.stop()
        uncommitted: list[int] = []
        for event in cluster.recording.trace:
            if isinstance(event, EntriesAppended):
                entries = enumerate(event.entries, event.first_index)
                uncommitted += [index for index, entry in entries if isinstance(entry.command, Set)]
                assert len(uncommitted) <= 1
            elif isinstance(event, Committed):
                uncommitted.clear()  # a single server commits all that it has


@pytest.mark.slow
def test_a_key_that_is_set_again_and_again_does_not_fill_the_disk() -> None:
    with LiveCluster(size=1, config=PATIENT, trace=False) as cluster:
        asyncio.run(write_at_once(cluster.data, clients=1, each=40))
        cluster.stop()
        assert sum(file.stat().st_size for file in (cluster.data / "S1").glob("wal.*")) < 20e6

"""The client of a live cluster: its answers, its watches and its end."""

import asyncio
import os
import re
import resource
import signal
from pathlib import Path

import pytest
from helpers.histories import read_edn
from helpers.interrupt_at_line import handler
from helpers.waiting import run_async, wait_until

from raftcore import UnknownOutcomeError
from raftcore.checks.linearizability import Verdict, check
from raftcore.errors import CommandError, ConfigError, ControlError, ServerNotFound
from raftcore.live import LiveClient, LiveCluster, client
from raftcore.live.client import execute
from raftcore.live.cluster_file import DataDirectory, create_cluster
from raftcore.live.wire import Parcel, Refused, encode_frame
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Call
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.messages import ClientReply
from raftcore.vocabulary.reasons import Reason


def reporters(client: LiveClient) -> dict[str, ServerId]:
    """The server that reports the changes of each watched key."""
    return {watch.key: watch.reporter for watch in client._watches}


@pytest.mark.slow
def test_a_watch_continues_with_another_server(cluster: LiveCluster):
    async def watch() -> None:
        async with LiveClient(cluster.data) as watcher, LiveClient(cluster.data) as writer:
            await writer.set("watched", 1)
            values = watcher.watch("watched")
            assert await anext(values) == 1
            await writer.set("watched", 2)
            assert await anext(values) == 2
            assert reporters(watcher) == {"watched": "S1"}
            cluster.crash("S1")
            await writer.delete("watched")
            assert await anext(values) is None
            assert reporters(watcher) == {"watched": "S2"}
            cluster.start("S1")
            others = watcher.watch("other")
            assert await anext(others) is None
            assert reporters(watcher)["other"] == "S1"
            cluster.crash("S2")
            await writer.set("watched", 3)
            assert await anext(values) == 3
            cluster.start()

    run_async(watch())


def test_a_key_can_be_watched_again_at_once(cluster: LiveCluster):
    """Python ends the first watch later."""

    async def watch() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("again", 1)
            async for _ in client.watch("again"):
                break
            values = client.watch("again")
            assert await anext(values) == 1
            await client.set("again", 2)
            assert await anext(values) == 2

    run_async(watch())


def test_a_notebook_can_interrupt_a_watch(cluster: LiveCluster):
    """Its kernel cancels the cell in a signal handler, which does not wake the event loop."""

    async def watch() -> None:
        cell = asyncio.current_task()
        assert cell
        interrupts = iter([cell.cancel])
        # the second one comes too late, and raises
        with handler(signal.SIGALRM, lambda *_: next(interrupts)()):
            signal.setitimer(signal.ITIMER_REAL, 0.5, 10)
            async with LiveClient(cluster.data) as client:
                async for _ in client.watch("idle"):
                    pass

    try:
        with pytest.raises(asyncio.CancelledError):
            asyncio.run(watch())
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def test_what_no_client_can_ask_is_refused(cluster: LiveCluster, subtests: pytest.Subtests):
    async def ask() -> None:
        async with LiveClient(cluster.data) as client:
            for key in (5, "\ud800"):
                with subtests.test(key=key), pytest.raises(CommandError):
                    await anext(client.watch(key))
            with pytest.raises(ServerNotFound):
                await client.run("GET x", through="S9")
            with pytest.raises(CommandError, match="simulated"):
                await client.run(Call("INCR"))
            with pytest.raises(ServerNotFound):
                await client.change_membership([1])

    run_async(ask())


@pytest.mark.slow
def test_a_watch_that_begins_without_a_leader_reports_the_value(cluster: LiveCluster):
    async def watch() -> None:
        def has_given_up() -> bool:
            return any(
                isinstance(event, Completed) and event.client == watcher.id
                for event in cluster.trace
            )

        async with (
            LiveClient(cluster.data) as writer,
            LiveClient(cluster.data, limit_ms=100) as watcher,
        ):
            index = (await execute(writer, "SET early 1")).index
            await asyncio.to_thread(
                wait_until,
                lambda: all(
                    server.last_applied >= index for server in cluster.view.servers.values()
                ),
            )
            cluster.kill("S1", "S2")
            value = asyncio.create_task(anext(watcher.watch("early")))
            await asyncio.to_thread(wait_until, has_given_up)
            cluster.start()
            assert await value == 1

    run_async(watch())


def test_a_closed_client_writes_to_no_other_file(tmp_path: Path):
    """The next file that its process opens gets the number that the trace file had."""
    data = create_cluster(tmp_path / "data", 1, traced=True)

    async def give_up() -> None:
        client = LiveClient(data.path)
        waiting = asyncio.create_task(client.set("x", 1))
        await asyncio.sleep(0)
        client.close()
        with (tmp_path / "other").open("wb") as other:
            with pytest.raises(UnknownOutcomeError):
                await waiting
            client.close()
            await asyncio.sleep(2 * data.cluster.config.heartbeat_ms / 1_000)  # it would ask again
            assert os.fstat(other.fileno()).st_size == 0
        with pytest.raises(ControlError, match="client is closed"):
            await client.status()

    run_async(give_up())


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs Linux")
def test_a_client_that_can_not_be_recorded_ends(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    data = create_cluster(tmp_path / "data", 1, traced=True)
    monkeypatch.setattr(DataDirectory, "why_untraced", "")
    (data.path / "clients.trace").unlink()
    (data.path / "clients.trace").symlink_to("/dev/full")

    async def write() -> None:
        client = LiveClient(data.path)
        for _ in range(2):
            with pytest.raises(OSError, match=r"the disk is full: .*clients\.trace"):
                await client.set("x", 1)

    run_async(write())


def test_clients_of_one_name_get_their_own_answers(cluster: LiveCluster, tmp_path: Path):
    async def write(key: str) -> None:
        async with LiveClient(cluster.data, name="C1") as client:
            for value in "1234567":
                await client.set(key, value)
                assert await client.get(key) == value

    async def write_both() -> None:
        await asyncio.gather(write("mine"), write("yours"))

    run_async(write_both())
    assert cluster.violations == ()
    cluster.recording.to_edn(tmp_path / "history.edn")
    assert check(read_edn(tmp_path / "history.edn")).verdict is Verdict.LINEARIZABLE


def test_clients_have_names_that_recordings_accept(cluster: LiveCluster):
    async def connect() -> None:
        with pytest.raises(ConfigError, match=r"'C-x'.*C1, C2"):
            LiveClient(cluster.data, name="C-x")

    run_async(connect())


def test_a_client_numbers_no_command_as_an_earlier_one_of_its_name(cluster: LiveCluster):
    """Recordings know 9,990 names, and tell commands apart by client and number."""

    async def write() -> tuple[str, int]:
        async with LiveClient(cluster.data) as client:
            return client.id, (await execute(client, "SET x 1")).sequence_num

    name, number = asyncio.run(write())
    with (cluster.data / "clients").open("ab") as names:
        names.write(b"." * 9_989)
    again, later = asyncio.run(write())
    assert again == name
    assert later > number


@pytest.mark.slow
def test_a_watch_reports_what_changed_by_a_snapshot():
    async def watch(cluster: LiveCluster) -> None:
        async with LiveClient(cluster.data) as watcher, LiveClient(cluster.data) as writer:
            await writer.set("x", 1)
            values = watcher.watch("x")
            assert await anext(values) == 1
            cluster.isolate(reporters(watcher)["x"])
            await writer.set("x", 2)
            for _ in range(20):
                await writer.set("y", 1)
            cluster.heal()
            assert await anext(values) == 2

    with LiveCluster(
        size=3,
        config=Config(snapshot_every=5, max_entries_per_message=1, max_messages_in_flight=1),
        trace=False,
    ) as cluster:
        run_async(watch(cluster))


def test_status_can_be_asked_for_several_times_at_once(
    cluster: LiveCluster, monkeypatch: pytest.MonkeyPatch
):
    """As watches of several keys do.

    Without an answer of its own, a call would wait for its time limit.
    """
    monkeypatch.setattr(client, "STATUS_LIMIT_S", 1_000)

    async def ask() -> None:
        async with LiveClient(cluster.data) as asking:
            answers = await asyncio.gather(*(asking.status() for _ in range(3)))
        assert all(None not in answer.values() for answer in answers)

    run_async(ask())


@pytest.mark.slow
def test_a_client_whose_disk_becomes_full_says_so(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
):
    """Also where the events that fit no more are not written by the command itself."""

    async def write_on(client: LiveClient) -> None:
        while True:
            await client.set("x", 1)

    for free in (200, 400, 600, 800, 1_000):

        async def write(free: int = free) -> None:
            client = LiveClient(cluster.data)
            await client.get("x")
            soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
            resource.setrlimit(
                resource.RLIMIT_FSIZE,
                ((cluster.data / "clients.trace").stat().st_size + free, hard),
            )
            try:
                with pytest.raises(OSError, match="the disk is full"):
                    await write_on(client)
            finally:
                resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))

        with LiveCluster(size=1, data=tmp_path / str(free)) as cluster:
            run_async(write())
    assert capfd.readouterr().err == ""


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
def test_a_watch_says_that_it_missed_values_and_goes_on(fault: str):
    async def watch() -> None:
        gaps: list[str] = []
        async with LiveClient(cluster.data) as client:
            values = client.watch("x", gaps.append)
            assert await anext(values) is None
            getattr(cluster, fault)(reporters(client)["x"])
            await client.set("x", "missed")
            await client.set("x", "new")
            assert await anext(values) == "new"
            assert re.search("'x'.*missing", gaps[0])
            await client.set("x", "next")
            assert await anext(values) == "next"

    with LiveCluster(size=3, trace=False) as cluster:
        run_async(watch())


@pytest.mark.slow
def test_a_watch_that_reaches_no_majority_says_so():
    """The others could go on without its server."""

    async def watch() -> None:
        told = asyncio.Event()
        async with LiveClient(cluster.data) as client:
            values = client.watch("x", lambda _sentence: told.set())
            await anext(values)
            cluster.kill("S2", "S3")
            waiting = asyncio.create_task(anext(values))
            await told.wait()
        with pytest.raises(ControlError, match="client is closed"):
            await waiting

    with LiveCluster(size=3, trace=False) as cluster:
        run_async(watch())


def test_cancelled_calls_are_not_sent_later(cluster: LiveCluster):
    """The first waits for its connection, and the others for the first."""

    async def cancel() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("cancelled", "")
            for link in client._links.values():
                link.close()
            await asyncio.sleep(0.01)
            for link in client._links.values():
                link.retry_now()
            calls = [asyncio.create_task(client.append("cancelled", letter)) for letter in "abc"]
            await asyncio.sleep(0)
            for call in calls:
                call.cancel()
            await client.append("cancelled", "d")
            assert await client.get("cancelled") == "d"

    run_async(cancel())


@pytest.mark.slow
@pytest.mark.parametrize(
    "answer, complaint",
    [
        (Refused("it is full"), "it is full"),
        (Parcel(1, ClientReply("C1", 1, "S2", True)), "from 'S2'"),
        (
            Parcel(1, ClientReply("C1", 1, "S1", False, leader_id="S9", reason=Reason.NOT_LEADER)),
            "leader 'S9'",
        ),
    ],
)
def test_a_server_that_refuses_or_talks_nonsense_fails_no_command(
    answer: Refused | Parcel[ClientReply], complaint: str, caplog: pytest.LogCaptureFixture
):
    def refuse(_reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(encode_frame(answer))
        asyncio.get_running_loop().call_later(0.01, writer.close)

    async def append() -> None:
        listener = await asyncio.start_unix_server(refuse, cluster.data / "S1.sock")
        async with listener:
            async with LiveClient(cluster.data) as client:
                await client.append("x", "a")
                assert await client.get("x") == "a"
            await asyncio.sleep(0.1)  # until the last connection is accepted
        await asyncio.sleep(0.1)  # and closed

    with LiveCluster(size=3, trace=False) as cluster:
        cluster.crash("S1")
        run_async(append())
    assert any(re.match(f"no connection to S1: .*{complaint}", line) for line in caplog.messages)

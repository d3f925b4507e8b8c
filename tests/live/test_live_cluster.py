"""Real servers: what they have acknowledged survives, and no process is left."""

import asyncio
import gc
import os
import pickle
import signal
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import permutations
from pathlib import Path
from threading import Timer

import numpy as np
import pytest
from helpers.interrupt_at_line import interrupt
from helpers.latency_parts import check_latency_parts
from helpers.paths import ROOT
from helpers.waiting import run_async, wait_until

from raftcore.errors import ConfigError, ControlError, DiskFullError, RaftLabError
from raftcore.live import LiveClient, LiveCluster, live_cluster, trace_writer
from raftcore.live.benchmark import syncs
from raftcore.live.client import execute
from raftcore.live.cluster_file import create_cluster, open_cluster
from raftcore.live.wire import VERSION, FrameReader, Hello, Parcel, encode_frame
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import MessageDelivered, MessageDropped, MessageSent
from raftcore.vocabulary.messages import AppendEntries, ClientRequest
from raftcore.vocabulary.reasons import Reason


async def leader_of(client: LiveClient) -> ServerId:
    while True:
        servers = [
            status
            for status in (await client.status()).values()
            if status and status.role is Role.LEADER
        ]
        if servers:
            return max(servers, key=lambda status: status.term).server
        await asyncio.sleep(0.02)


async def set_x(cluster: LiveCluster) -> None:
    async with LiveClient(cluster.data) as client:
        assert await client.set("x", 1)


def cut_links(cluster: LiveCluster) -> set[tuple[str, str]]:
    """The cut links in the view, which follows the trace files and can be a moment behind."""
    return {ends for ends, link in cluster.view.links.items() if not link.up}


@pytest.mark.slow
def test_commands_that_arrive_together_share_a_sync():
    with LiveCluster(size=1, trace=False) as cluster:
        run_async(set_x(cluster))
        before = asyncio.run(syncs(cluster.data))["S1"]
        data = open_cluster(cluster.data)
        hello = encode_frame(Hello(VERSION, data.cluster.cluster_id, "", "S1"))
        requests = [
            encode_frame(Parcel(number, ClientRequest("C1", number, Set("x", "1"))))
            for number in range(1, 101)
        ]
        with data.address("S1").open(10) as connection:
            connection.sendall(hello + b"".join(requests))
            reader, answers = FrameReader(), 0
            while answers < len(requests):
                answers += len(reader.feed(connection.recv(1 << 16)))
        assert asyncio.run(syncs(cluster.data))["S1"] == before + 1


@pytest.mark.slow
def test_a_client_continues_with_the_next_leader(cluster: LiveCluster):
    async def kill_the_leader() -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.set("x", 1)
            first = await leader_of(client)
            cluster.crash(first)
            assert await client.cas("x", 1, 2)
            assert not await client.cas("x", None, 3)
            assert client.id in repr(client)
            assert "S1" in repr(cluster)
            assert await leader_of(client) != first
            cluster.start()

    run_async(kill_the_leader())


@pytest.mark.slow
@pytest.mark.real_time
def test_the_parts_of_each_latency_add_up():
    with LiveCluster(size=3) as cluster:
        run_async(set_x(cluster))
        wait_until(lambda: cluster.leader)
        cluster.crash(cluster.leader)
        run_async(set_x(cluster))
        wait_until(lambda: cluster.recording.operations["latency_ms"].count() == 2)
        check_latency_parts(cluster.recording)


@pytest.mark.slow
def test_a_rolling_restart_loses_no_command(cluster: LiveCluster):
    """A stopped leader transfers its leadership first."""

    async def write(client: LiveClient, until: asyncio.Event) -> int:
        written = 0
        while not until.is_set():
            await client.append("rolling", ".")
            written += 1
            await asyncio.sleep(0.01)
        return written

    async def restart_each() -> None:
        async with LiveClient(cluster.data) as client:
            await client.delete("rolling")
            ended = asyncio.Event()
            writing = asyncio.create_task(write(client, ended))
            for server in cluster.server_ids:
                await asyncio.to_thread(cluster.stop, server)
                await asyncio.to_thread(cluster.start, server)
            ended.set()
            written = await writing
            assert await client.get("rolling") == "." * written

    run_async(restart_each())


@pytest.mark.slow
def test_a_repeated_command_is_applied_once(cluster: LiveCluster):
    """The leader appends the command and can't commit it, since the others are paused.

    So the client sends it again.
    """

    async def repeat() -> None:
        async with LiveClient(cluster.data) as client:
            await client.delete("once")
            leader = await leader_of(client)
            others = [server for server in cluster.server_ids if server != leader]
            for server in others:
                cluster.pause(server)
            asked = asyncio.create_task(execute(client, "APPEND once !"))
            await asyncio.sleep(0.7)
            for server in others:
                cluster.resume(server)
            answer = await asked
            assert answer.attempts > 1
            assert answer.ok
            assert await client.get("once") == "!"

    run_async(repeat())


def test_an_isolated_leader_is_replaced(cluster: LiveCluster):
    async def isolate() -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.set("x", 1)
            first = await leader_of(client)
            cluster.isolate(first)
            assert await client.cas("x", 1, 2)
            assert await leader_of(client) != first
            its_links = {ends for ends in permutations(cluster.server_ids, 2) if first in ends}
            wait_until(lambda: cut_links(cluster) == its_links)
            cluster.heal()

    run_async(isolate())


def test_a_paused_server_learns_of_its_links_when_it_resumes(cluster: LiveCluster):
    cluster.pause("S3")
    cluster.partition(["S1", "S2"], ["S3"])
    cluster.resume("S3")
    position = len(cluster.trace)
    wait_until(
        lambda: (
            "S3"
            in [
                event.source
                for event in cluster.trace[position:]
                if isinstance(event, MessageDropped) and event.reason is Reason.LINK_CUT
            ]
        )
    )
    cluster.heal()


def test_a_silent_server_keeps_no_other_link_whole(
    cluster: LiveCluster, monkeypatch: pytest.MonkeyPatch
):
    silent = cluster._processes["S1"].pid
    os.kill(silent, signal.SIGSTOP)
    with monkeypatch.context() as patch:
        patch.setattr(live_cluster, "ANSWER_LIMIT_S", 0.5)
        with pytest.raises(ControlError, match="S1 is not answering"):
            cluster.isolate("S3")
    os.kill(silent, signal.SIGCONT)
    wait_until(lambda: ("S2", "S3") in cut_links(cluster))
    wait_until(lambda: ("S1", "S3") in cut_links(cluster))  # S1 reads the request late
    cluster.heal()
    wait_until(lambda: {*cluster.view.links.values()} == {cluster.view.config.healthy_link})


@pytest.mark.slow
def test_a_server_that_is_not_ready_does_not_run(
    cluster: LiveCluster, monkeypatch: pytest.MonkeyPatch
):
    """It would not know which of its links are cut."""
    cluster.stop("S1")
    with monkeypatch.context() as impatient:
        impatient.setattr(live_cluster, "START_LIMIT_S", 0.0)
        with pytest.raises(ControlError, match=r"S1 did not start.*within 0 s"):
            cluster.start("S1")
    assert not cluster.is_running("S1")
    cluster.stop("S2")
    with monkeypatch.context() as interrupted:
        spawn = cluster._spawn
        interrupted.setattr(
            cluster, "_spawn", lambda server: interrupt() if server == "S2" else spawn(server)
        )
        with pytest.raises(KeyboardInterrupt):
            cluster.start("S1", "S2")
    assert not cluster.is_running("S1")
    cluster.start()


def test_a_link_can_be_slow(cluster: LiveCluster):
    wait_until(lambda: cluster.leader)
    leader = cluster.leader
    assert leader
    follower = next(server for server in cluster.server_ids if server != leader)
    cluster.set_link(leader, follower, delay_ms=(30, 40))
    position = len(cluster.trace)
    wait_until(lambda: len(flights_ms(cluster, position, follower)) >= 2)
    slow_ms = flights_ms(cluster, position, follower)
    cluster.heal()
    assert min(slow_ms) >= 20  # measured with the clocks of two processes, which differ a little


def flights_ms(cluster: LiveCluster, position: int, target: ServerId) -> list[float]:
    """How long heartbeats to this server took that were sent after this position of the trace."""
    events = cluster.trace[position:]
    sent_ms = {
        event.id: event.at_ms
        for event in events
        if isinstance(event, MessageSent) and is_heartbeat(event, target)
    }
    return [
        event.at_ms - sent_ms[event.id]
        for event in events
        if isinstance(event, MessageDelivered) and event.id in sent_ms
    ]


def is_heartbeat(event: MessageSent, target: ServerId) -> bool:
    return event.target == target and isinstance(event.message, AppendEntries)


@pytest.mark.parametrize(
    "call,sentence",
    [
        (lambda cluster: cluster.isolate("S9"), "no server 'S9'"),
        (lambda cluster: cluster.pause(["S1"]), r"pause\(\*\['S1'\]\)"),
        (lambda cluster: cluster.set_link("S9", "S1", up=False), "no server 'S9'"),
        (
            lambda cluster: cluster.set_link("S1", "S1", up=False),
            "two different servers, not 'S1' twice",
        ),
        (lambda cluster: cluster.set_link("S1", "S2", loss=2), "loss=2 is not a probability"),
        (
            lambda cluster: cluster.set_link("S1", "S2", reordering=1),
            "delay_ms, not reordering",
        ),
        (lambda cluster: cluster.partition({"S1", "S9"}), "no server 'S9'"),
        (lambda cluster: cluster.partition("S1"), "'S1'.*group"),
        (lambda cluster: cluster.partition({"S1"}, {"S1", "S2"}), "S1 is in two groups"),
        (lambda cluster: cluster.resume("S1"), "S1 is not paused"),
        (lambda cluster: cluster.transfer_leadership("S9"), "no server 'S9'"),
        (lambda cluster: cluster.act_now(Submit(0.0, "X", Set("x", "1"))), "no client 'X'"),
        (pickle.dumps, "pickled.*cluster.recording"),
    ],
)
def test_a_refused_call_changes_nothing(
    cluster: LiveCluster, call: Callable[[LiveCluster], object], sentence: str
):
    before = dict(cluster._links)
    with pytest.raises(RaftLabError, match=sentence):
        call(cluster)
    assert cluster._links == before
    cluster.heal()


def test_a_server_that_something_else_has_killed_is_down(cluster: LiveCluster):
    os.kill(cluster._processes["S1"].pid, signal.SIGKILL)
    wait_until(lambda: not cluster.view.servers["S1"].alive)
    cluster.start("S1")
    assert cluster.view.servers["S1"].alive


def test_a_server_that_is_killed_and_started_at_once_runs(
    cluster: LiveCluster, monkeypatch: pytest.MonkeyPatch
):
    """Also if a lab looks at the run meanwhile."""
    wait_for = cluster._await_ready
    monkeypatch.setattr(cluster, "_await_ready", lambda server: (wait_for(server), cluster.view))
    os.kill(cluster._processes["S1"].pid, signal.SIGKILL)
    cluster._processes["S1"].wait()
    cluster.start("S1")
    assert cluster.view.servers["S1"].alive


def test_a_server_is_paused_and_started_only_once(cluster: LiveCluster):
    name = np.str_("S1")  # as numpy.random.choice returns it
    cluster.pause(name)
    with pytest.raises(ControlError, match="S1 is already paused"):
        cluster.pause("S1")
    cluster.crash(name)
    with ThreadPoolExecutor() as threads:  # a lab and a notebook cell
        list(threads.map(cluster.start, (name, name)))
    assert cluster.is_running("S1")


def test_a_server_is_not_paused_before_it_is_ready(cluster: LiveCluster):
    """A lab may pause it while a notebook cell starts it.

    Then the cell would wait for half a minute.
    """
    cluster.crash("S1")
    with ThreadPoolExecutor() as threads:
        started = threads.submit(cluster.start, "S1")
        wait_until(lambda: cluster.is_running("S1"))
        cluster.pause("S1")
        started.result()
    cluster.resume("S1")


@pytest.mark.slow
def test_an_interrupted_action_ends_with_the_cluster(capfd: pytest.CaptureFixture[str]):
    """Otherwise asyncio would say that a task was destroyed."""
    with LiveCluster(size=3, trace=False) as cluster:
        cluster.kill("S1", "S2")
        cluster.pause("S3")  # so that nobody answers
        Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
        with pytest.raises(KeyboardInterrupt):
            cluster.transfer_leadership("S3")
    gc.collect()
    assert capfd.readouterr().err == ""


@pytest.mark.slow
def test_a_temporary_directory_leaves_with_its_cluster():
    """Also if nobody closes it, as when a notebook cell runs again."""
    cluster = LiveCluster(size=1)
    data = cluster.data
    del cluster
    gc.collect()
    assert not data.exists()


@pytest.mark.slow
def test_a_full_disk_leaves_no_server_paused_and_is_cleared(monkeypatch: pytest.MonkeyPatch):
    def refuse(_file: int, _data: bytes, path: Path) -> None:
        raise DiskFullError(f"no space for {path}")

    cluster = LiveCluster(size=1)
    with monkeypatch.context() as full:
        full.setattr(trace_writer, "write_all", refuse)
        for act in (cluster.pause, cluster.resume):
            with pytest.raises(OSError, match=r"no space for .*S1\.trace"):
                act("S1")
    run_async(set_x(cluster))
    monkeypatch.setattr(trace_writer, "write_all", refuse)
    with pytest.raises(OSError, match="no space for"):
        cluster.close()
    assert not cluster.data.exists()


@pytest.mark.slow
def test_servers_end_with_their_cluster(tmp_path: Path):
    for _ in range(2):  # else the second one could not use the data
        LiveCluster(size=1, data=tmp_path / "data", trace=False)
        gc.collect()


@pytest.mark.slow
def test_a_second_process_can_not_use_the_data(cluster: LiveCluster):
    with pytest.raises(ControlError, match=r"S1 did not start: .*another process"):
        LiveCluster(data=cluster.data)
    assert cluster.is_running("S1")
    assert cluster.view.servers["S1"].alive


def test_a_directory_keeps_its_cluster(cluster: LiveCluster):
    with pytest.raises(ConfigError, match="3 servers, not 5"):
        LiveCluster(size=5, data=cluster.data)


@pytest.mark.slow
def test_a_server_that_can_not_trust_its_log_does_not_start_and_the_others_do(tmp_path: Path):
    with LiveCluster(size=2, data=tmp_path / "data") as cluster:
        run_async(set_x(cluster))
        cluster.stop()
        cluster.set_link("S2", "S1", up=False)
        [log] = (tmp_path / "data" / "S1").glob("wal.*")
        log.write_bytes(b"x" + log.read_bytes()[1:])
        with pytest.raises(ControlError, match=r"log is damaged.*byte 0"):
            cluster.start()
        assert cluster.is_running("S2")
        wait_until(lambda: ("S2", "S1") in cut_links(cluster))
    with pytest.raises(ControlError, match=r"closed.*new LiveCluster"):
        cluster.start()
    with (
        pytest.warns(RuntimeWarning, match="S1 did not start: the write"),
        LiveCluster(data=cluster.data) as again,
    ):
        assert again.is_running("S2")


PROGRAM = """
import sys, time
from raftcore.live import LiveCluster
cluster = LiveCluster(size=2, data=sys.argv[1])
cluster.pause("S2")
print(*(process.pid for process in cluster._processes.values()), flush=True)
time.sleep(60)
"""


def exists(process_id: int) -> bool:
    """Whether it runs; one that has ended may wait for its new parent."""
    try:
        return "State:\tZ" not in Path(f"/proc/{process_id}/status").read_text(encoding="utf-8")
    except OSError:
        return False


@pytest.mark.skipif(sys.platform != "linux", reason="looks into /proc")
@pytest.mark.real_time
def test_servers_end_with_the_process_that_started_them(tmp_path: Path):
    """Even if that is killed, and a server is paused."""
    with subprocess.Popen(
        [sys.executable, "-c", PROGRAM, tmp_path / "data"],
        stdout=subprocess.PIPE,
        text=True,
        cwd=ROOT,
    ) as parent:
        assert parent.stdout
        servers = [int(word) for word in parent.stdout.readline().split()]
        assert len(servers) == 2
        assert all(map(exists, servers))
        os.kill(parent.pid, signal.SIGKILL)
    try:
        wait_until(lambda: not any(map(exists, servers)))
    finally:
        for server in filter(exists, servers):
            os.kill(server, signal.SIGKILL)


def test_servers_show_actions_on_several_names(cluster: LiveCluster):
    run_async(set_x(cluster))
    wait_until(lambda: all("x" in server.kv_store for server in cluster.servers.values()))
    wait_until(lambda: len(cluster.followers) == 2)
    cluster.pause("S1", "S2")
    with pytest.raises(ControlError, match="S3"):
        cluster.resume("S1", "S3")
    cluster.resume("S1", "S2")
    cluster.crash("S1", "S2")
    wait_until(lambda: cluster.servers["S1"].role == cluster.servers["S2"].role == "down")
    cluster.restart("S1", "S2")
    wait_until(lambda: all(server.alive for server in cluster.servers.values()))


@pytest.mark.parametrize(
    "name, value", [("loss", 0.3), ("delay_ms", 80), ("bandwidth_mbps", 1), ("sync_ms", 50)]
)
def test_a_config_with_a_simulated_network_or_disk_is_refused(name: str, value: float):
    with pytest.raises(ConfigError, match=f"{name} .* set_link"):
        LiveCluster(size=1, config=Config(**{name: value}))


@pytest.mark.real_time
def test_real_servers_ignore_a_simulated_bandwidth_in_their_cluster_file(tmp_path: Path):
    """Overload protection would send bare heartbeats to a follower that does not answer."""
    data = create_cluster(tmp_path / "data", 3, Config(bandwidth_mbps=1), traced=True)
    with LiveCluster(data=data.path) as cluster:

        def heartbeats_to_s3() -> list[AppendEntries]:
            messages = (
                event.message
                for event in cluster.trace
                if type(event) is MessageSent and event.target == "S3"
            )
            requests = (message for message in messages if type(message) is AppendEntries)
            return [request for request in requests if not request.entries]

        run_async(set_x(cluster))
        cluster.crash("S3")
        run_async(set_x(cluster))
        wait_until(lambda: sum(message.leader_commit > 2 for message in heartbeats_to_s3()) > 5)
        assert all(message.leader_commit for message in heartbeats_to_s3()[-4:])


def slow_links(cluster: LiveCluster) -> set[tuple[str, str]]:
    return {ends for ends, link in cluster.view.links.items() if link.delay_ms == (3, 3)}


def test_all_links_of_a_server_can_be_slow(cluster: LiveCluster):
    cluster.set_link("S2", delay_ms=3)
    others = set(cluster.server_ids) - {"S2"}
    links = {ends for other in others for ends in (("S2", other), (other, "S2"))}
    wait_until(lambda: slow_links(cluster) == links)
    cluster.heal()

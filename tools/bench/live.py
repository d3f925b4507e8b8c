"""Live servers beside PySyncObj: three processes each, on this machine, with the same number of
commands in flight. They run in turns, since even idle servers take time from the others.

Our commands arrive over a socket from this process, and the answers return over it. Those of
PySyncObj begin and end within its leader's process, which saves it that way. Ours also write a log,
to memory; a last figure is that of a real disk. PySyncObj has one setting for many commands and one
for single ones, and gets the better one for each figure.
"""

import asyncio
import os
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from multiprocessing import get_context
from multiprocessing.connection import Connection
from pathlib import Path
from statistics import median

from msgspec.structs import replace

from raftcore.live import Client, LiveCluster
from raftcore.live.benchmark import syncs
from raftcore.live.cluster_file import DEFAULTS, open_cluster
from raftcore.live.wire import TO_CLIENT, VERSION, FrameReader, Hello, Parcel, decode, encode_frame
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from tools.bench.commands import LIMIT_S, Store, free_ports
from tools.bench.commands import THEIR_IN_FLIGHT as IN_FLIGHT
from tools.bench.measurement import Measurement, at_most, best_of

COMMANDS = 20_000
SINGLE_COMMANDS = 500
ROUNDS = 3
FAILOVERS = 5
FOR_MANY = {"appendEntriesPeriod": 0.01}
FOR_SINGLE = {"appendEntriesUseBatch": False}
PATIENT = replace(DEFAULTS, election_timeout_ms=(400.0, 1_400.0))
"""With the election timeouts of PySyncObj, other programs on the machine seldom replace the leader
during a measurement.
"""
FSYNCS = 50
MEMORY = Path("/dev/shm")
"""A file system in memory, on Linux."""


def commands_per_second(cluster: LiveCluster) -> float:
    """Keep many commands in flight at the leader.

    AssertionError if it is replaced, as on a machine that does other work.
    """
    data, leader = open_cluster(cluster.data), asyncio.run(leader_of(cluster))
    with data.address(leader).open(LIMIT_S) as connection:
        reader, answered, sent = FrameReader(), 0, 0
        connection.sendall(encode_frame(Hello(VERSION, data.cluster.cluster_id, "", leader)))
        began_s = time.monotonic()
        while answered < COMMANDS:
            wanted = range(sent + 1, min(answered + IN_FLIGHT, COMMANDS) + 1)
            sent = max(sent, wanted.stop - 1)
            requests = (
                ClientRequest("C-bench", number, Set(f"k{number % 100}", "value"))
                for number in wanted
            )
            connection.sendall(
                b"".join(
                    encode_frame(Parcel(request.sequence_num, request)) for request in requests
                )
            )
            for body in reader.feed(connection.recv(1 << 20)):
                reply = decode(TO_CLIENT, body).message
                assert isinstance(reply, ClientReply)
                assert reply.ok, reply
                answered += 1
        return COMMANDS / (time.monotonic() - began_s)


async def leader_of(cluster: LiveCluster) -> ServerId:
    """The leader, once there is one."""
    async with Client(cluster.data) as client:
        await client.set("x", "1")
        found = [
            status
            for status in (await client.status()).values()
            if status and status.role is Role.LEADER
        ]
        return max(found, key=lambda status: status.term).server


async def single_command_ms(cluster: LiveCluster) -> float:
    """The median time from a command to its answer, one after another."""
    async with Client(cluster.data) as client:
        return median([(await client.set("x", "value")).latency_ms for _ in range(SINGLE_COMMANDS)])


async def failover_ms(cluster: LiveCluster) -> float:
    """How long a client waits at most if the leader is killed."""
    waits_ms = []
    for _ in range(FAILOVERS):
        async with Client(cluster.data) as client:
            await client.set("x", "before")
            cluster.crash(await leader_of(cluster))
            waits_ms.append((await client.set("x", "after")).latency_ms)
            cluster.start()
    return max(waits_ms)


@contextmanager
def started(config: Config) -> Iterator[LiveCluster]:
    """A cluster whose files are in memory, if this machine allows it."""
    folder = MEMORY if os.access(MEMORY, os.W_OK) else None
    with (
        tempfile.TemporaryDirectory(dir=folder) as data,
        LiveCluster(size=3, data=Path(data) / "raft", config=config, trace=False) as cluster,
    ):
        yield cluster


def in_memory() -> float:
    """Commands a second without a disk."""
    with started(PATIENT) as cluster:
        return commands_per_second(cluster)


def with_a_disk() -> Measurement:
    """Commands a second on the disk of this machine, and how many share one sync."""
    with LiveCluster(size=3, config=PATIENT, trace=False) as cluster:
        leader = asyncio.run(leader_of(cluster))
        before = asyncio.run(syncs(cluster.data))[leader]
        per_second = commands_per_second(cluster)
        synced = asyncio.run(syncs(cluster.data))[leader] - before
    per_sync = f"{COMMANDS / synced:,.0f} for each fsync"
    alone = fsyncs_per_second()
    used = per_second * synced / COMMANDS / alone
    return Measurement(
        "  with a real disk", f"{per_second:,.0f}, {per_sync}", f"{alone:,.0f} fsyncs/s alone", used
    )


def fsyncs_per_second() -> float:
    """How often this machine can append to a file and sync it."""
    with tempfile.TemporaryFile(buffering=0) as file:
        began_s = time.monotonic()
        for _ in range(FSYNCS):
            file.write(bytes(4_096))
            os.fsync(file.fileno())
        return FSYNCS / (time.monotonic() - began_s)


# ---- PySyncObj


def run_node(own: str, others: list[str], options: dict[str, float], owner: Connection) -> None:
    """One node as a process. It answers whether it leads, and measures when it is asked to."""
    node = Store(own, others, **options)
    measures: dict[str, Callable[[Store], float]] = {
        "leads": lead,
        "many": commit_many,
        "single": commit_singly,
    }
    while True:
        node.doTick(0.01)
        if owner.poll():
            owner.send(measures[owner.recv()](node))


def lead(node: Store) -> float:
    return float(node._isLeader())  # noqa: SLF001  it has no public name


def commit_many(node: Store) -> float:
    """Commands a second, with many in flight."""
    done = sent = 0

    def count(_result: object, _error: object) -> None:
        nonlocal done
        done += 1

    began_s = time.monotonic()
    while done < COMMANDS:
        while sent < min(done + IN_FLIGHT, COMMANDS):
            sent += 1
            node.set(f"k{sent % 100}", "value", callback=count)
        node.doTick(0.001)
    return COMMANDS / (time.monotonic() - began_s)


def commit_singly(node: Store) -> float:
    """The median time of a command, in ms."""
    waits_ms = []
    for _ in range(SINGLE_COMMANDS):
        answers: list[object] = []
        began_s = time.monotonic()
        node.set(
            "x", "value", callback=lambda result, _error, answers=answers: answers.append(result)
        )
        while not answers:
            node.doTick(0.001)
        waits_ms.append((time.monotonic() - began_s) * 1_000)
    return median(waits_ms)


class Nodes:
    """Three PySyncObj processes."""

    def __init__(self, options: dict[str, float]) -> None:
        addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
        spawn = get_context("spawn")
        self._pipes, self._processes = [], []
        for own in addresses:
            ours, theirs = spawn.Pipe()
            others = [other for other in addresses if other != own]
            self._processes.append(
                spawn.Process(target=run_node, args=(own, others, options, theirs), daemon=True)
            )
            self._pipes.append(ours)
            self._processes[-1].start()

    def ask(self, what: str) -> float:
        """Let the leader measure this."""
        until_s = time.monotonic() + LIMIT_S
        while time.monotonic() < until_s:
            for pipe in self._pipes:
                pipe.send("leads")
                if pipe.recv():
                    pipe.send(what)
                    return float(pipe.recv())
            time.sleep(0.05)
        raise TimeoutError("PySyncObj has no leader")

    def close(self) -> None:
        for process in self._processes:
            process.terminate()
            process.join()


def ask_theirs(what: str, options: dict[str, float]) -> float:
    """Start PySyncObj, and let it measure this."""
    with closing(Nodes(options)) as nodes:
        return nodes.ask(what)


def measurements() -> list[Measurement]:
    ours, theirs = best_of(ROUNDS, in_memory, lambda: ask_theirs("many", FOR_MANY))
    with started(DEFAULTS) as cluster:
        ours_ms, longest_ms = (
            asyncio.run(single_command_ms(cluster)),
            asyncio.run(failover_ms(cluster)),
        )
    theirs_ms = ask_theirs("single", FOR_SINGLE)
    many, single = f"PySyncObj {theirs:,.0f}", f"PySyncObj {theirs_ms:.2f} ms"
    return [
        Measurement("live commands/s, many in flight", f"{ours:,.0f}", many, ours / theirs),
        with_a_disk(),
        Measurement(
            "  one at a time, median",
            f"{ours_ms:.2f} ms",
            single,
            ours_ms / theirs_ms,
            is_cost=True,
        ),
        at_most("  longest wait in 5 failovers", longest_ms, 1_000, "{:,.0f} ms"),
    ]

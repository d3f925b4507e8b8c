"""Growth curves beside their expected order: the cost of a step by the length of the run, by that
of the log, and by the servers.
"""

from collections.abc import Callable, Sequence
from functools import partial
from operator import call
from random import Random

from raftcore import Cluster, Config, Rules
from raftcore.cluster.clock import VirtualClock
from raftcore.cluster.network import SimNetwork
from raftcore.server import Server
from raftcore.storage.sim_disk import SimDisk
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.membership import Configuration
from tools.bench.measurement import Measurement, Point, processor_s

EVENTS = (10_000, 30_000, 100_000, 300_000, 1_000_000)
ENTRIES = (1_000, 3_000, 10_000, 30_000, 100_000)
SERVERS = (3, 5, 9, 21, 51, 101)
ROUNDS = 5


def with_events(count: int) -> Cluster:
    """Five idle servers whose trace has this many events."""
    cluster = Cluster(size=5, seed=5)
    while len(cluster.trace) < count:
        cluster.run_for(1_000)
    return cluster


def with_entries(count: int) -> Cluster:
    """Three servers without snapshots whose logs have this many entries, all of which are in the
    trace.
    """
    cluster = Cluster(size=3, seed=5, config=Config(snapshot_every=0))
    cluster.run_until(lambda view: view.leader is not None)
    clients = range(1, 101)
    for client in clients:
        for number in range(count // len(clients)):
            cluster.submit(f"C{client}", Set(f"k{number % 50}", "v"))
    while cluster.view.pending:
        cluster.run_for(1_000)
    return cluster


def idle_servers(count: int) -> VirtualClock:
    """The clock of this many servers with a leader, without a trace.

    A Cluster has at most nine, so they are put together here.
    """
    config, clock, names = (
        Config(),
        VirtualClock(),
        tuple(f"S{number}" for number in range(1, count + 1)),
    )
    network, members, servers = (
        SimNetwork(clock, 5, config.healthy_link, None),
        Configuration(tuple(sorted(names))),
        [],
    )
    for name in names:
        disk = SimDisk(
            lambda delay_ms, act: clock.call_after(delay_ms, call, act), DiskState(config.sync_ms)
        )
        server = Server(
            name,
            members,
            config,
            Random(name).random,
            Rules(),
            disk,
            clock,
            network.send,
            None,
            print,
        )
        network.join(name, server.receive)
        server.start()
        servers.append(server)
    run_for(clock, 5_000)
    assert sum(server.node.state.role is LEADER for server in servers) == 1
    return clock


def run_for(clock: VirtualClock, duration_ms: float) -> None:
    until_ms = clock.now_ms + duration_ms
    clock.run(until_ms, limit=10**9)
    clock.now_ms = until_ms


def cost_us(act: Callable[[], object], times: int) -> float:
    """The lowest cost of one call, in microseconds."""
    return (
        min(processor_s(lambda: [act() for _ in range(times)]) for _ in range(ROUNDS)) / times * 1e6
    )


def curve(
    name: str,
    sizes: Sequence[int],
    prepare: Callable[[int], Callable[[], object]],
    order: Callable[[int], float],
) -> Measurement:
    """The cost of what `prepare(size)` returns.

    It is expected to be proportional to `order(size)`.
    """
    costs = [cost_us(prepare(size), 20) for size in sizes]
    expected = [costs[0] * order(size) / order(sizes[0]) for size in sizes]
    ratio, points = costs[-1] / expected[-1], tuple(map(Point, sizes, costs, expected))
    ours, theirs = f"{costs[-1]:,.0f} µs at {sizes[-1]:,}", f"expected {expected[-1]:,.0f} µs"
    return Measurement(name, ours, theirs, ratio, curve=points, is_cost=True)


def measurements() -> list[Measurement]:
    return [
        curve(
            "1 s without commands, by events so far",
            EVENTS,
            lambda size: partial(with_events(size).run_for, 1_000),
            lambda _: 1,
        ),
        curve(
            "a command, by entries in the log",
            ENTRIES,
            lambda size: partial(with_entries(size).client("C1").set, "k", "v"),
            lambda _: 1,
        ),
        curve(
            "internal: 1 s without commands, by servers",
            SERVERS,
            lambda size: partial(run_for, idle_servers(size), 1_000),
            lambda size: size - 1,
        ),
    ]

"""Committed commands per second with three servers in one process, compared with PySyncObj in the
same run.
"""

import socket
import time

from pysyncobj import SyncObj, SyncObjConf, replicated

from raftcore import PRODUCTION, Cluster, Set
from tools.bench.application import bank_measurement
from tools.bench.measurement import Measurement, best_of, rate

IN_FLIGHT = 100
COMMANDS = 10_000
ROUNDS = 2
THEIR_COMMANDS = 20_000
THEIR_IN_FLIGHT = 5_000
LIMIT_S = 40.0


def through_clients() -> float:
    """With 100 real clients that have one command in flight each, find the leader, and wait for its
    reply over the network.
    """
    cluster = Cluster(size=3, seed=3, trace=False, config=PRODUCTION)
    cluster.run_for(1_000)
    names = [f"C{number}" for number in range(1, IN_FLIGHT + 1)]
    each = COMMANDS // IN_FLIGHT

    def commit() -> int:
        last = [
            [cluster.submit(name, Set(f"k{number}", "value")) for number in range(each)][-1]
            for name in names
        ]
        while any(operation.answer is None for operation in last):
            cluster.run_for(20)
        return each * IN_FLIGHT

    return rate(commit)


class Store(SyncObj):
    """A replicated dictionary with PySyncObj. options: of its SyncObjConf."""

    def __init__(self, own: str, others: list[str], **options: float) -> None:
        super().__init__(own, others, conf=SyncObjConf(autoTick=False, **options))
        self.data: dict[str, str] = {}

    @replicated
    def set(self, key: str, value: str) -> None:
        self.data[key] = value


class Replicas:
    """Three PySyncObj nodes that are ticked in one loop, which is its fastest setup."""

    def __init__(self) -> None:
        addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
        self.nodes = [
            Store(own, [other for other in addresses if other != own]) for own in addresses
        ]
        self.done = 0
        self.tick_until(
            lambda: all(node.isReady() and node.getStatus()["leader"] for node in self.nodes)
        )
        leader = self.nodes[0].getStatus()["leader"].address
        self.leader = next(
            node for node, own in zip(self.nodes, addresses, strict=True) if own == leader
        )

    def tick_until(self, holds) -> None:
        limit = time.monotonic() + LIMIT_S
        while not holds():
            for node in self.nodes:
                node.doTick(0.0)
            if time.monotonic() > limit:
                raise TimeoutError("PySyncObj did not get there in time")

    def commit(self) -> int:
        """Keep 5,000 commands in flight until every node has applied the last one."""
        self.done = sent = 0
        mark = str(time.monotonic())

        def count(_result, _error) -> None:
            self.done += 1

        while self.done < THEIR_COMMANDS:
            while sent < THEIR_COMMANDS and sent - self.done < THEIR_IN_FLIGHT:
                sent += 1
                self.leader.set(
                    "last" if sent == THEIR_COMMANDS else f"k{sent % 100}", mark, callback=count
                )
            self.tick_until(lambda before=self.done: self.done > before)
        self.tick_until(lambda: all(node.data.get("last") == mark for node in self.nodes))
        return THEIR_COMMANDS


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [it.getsockname()[1] for it in sockets]
    for it in sockets:
        it.close()
    return ports


def measurements() -> list[Measurement]:
    replicas = Replicas()
    theirs, own = best_of(ROUNDS, lambda: rate(replicas.commit), through_clients)
    for node in replicas.nodes:
        node.destroy()
    compared = f"PySyncObj {theirs:,.0f}"
    return [
        Measurement("simulated commands/s, 100 clients", f"{own:,.0f}", compared, own / theirs),
        bank_measurement(),
    ]

"""The lab beside simpy, PySyncObj and Porcupine. docs/benchmarks.md says how their work differs."""

import csv
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial

import simpy
from browser.jupyter_server import free_port
from helpers.histories import read_porcupine
from helpers.paths import SHARED
from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated

from raftcore import Cluster
from raftcore.checks.linearizability import check
from raftcore.vocabulary.events import MessageDelivered
from tools.bench.figures import Figure, processor_s

SIMPY_MESSAGES = 50_000
PYSYNCOBJ_WRITES = 20_000
PYSYNCOBJ_IN_FLIGHT = 5_000
TIMEOUT_S = 40


def with_simpy() -> Iterator[Figure]:
    """Five idle servers, and two simpy processes that pass one message back and forth."""
    cluster = Cluster(size=5, seed=7)
    seconds = processor_s(lambda: cluster.run_for(300_000))
    messages = sum(isinstance(event, MessageDelivered) for event in cluster.trace)
    yield Figure("five idle servers in the simulator", messages / seconds, "messages/s")

    environment = simpy.Environment()
    there = simpy.Store(environment)
    back = simpy.Store(environment)
    environment.process(_forward(there, back))
    environment.process(_forward(back, there))
    there.put("ping")
    seconds = processor_s(environment.run)
    yield Figure("two processes in **simpy**", SIMPY_MESSAGES / seconds, "messages/s")


def _forward(inbox: simpy.Store, outbox: simpy.Store) -> Iterator[simpy.Event]:
    for _ in range(SIMPY_MESSAGES // 2):
        message = yield inbox.get()
        yield outbox.put(message)


def with_pysyncobj() -> Iterator[Figure]:
    """Writes that three servers in one process commit."""
    cluster = Cluster(size=3, seed=3)
    cluster.run_for(1_000)
    cluster.start_workload(clients=100, rate=1_000, read_share=0)
    cluster.run_for(1_000)  # the clients open their sessions
    before = cluster.servers[cluster.leader].commit_index
    seconds = processor_s(lambda: cluster.run_for(5_000))
    writes = cluster.servers[cluster.leader].commit_index - before
    yield Figure("three servers and 100 clients in the simulator", writes / seconds, "writes/s")

    addresses: set[str] = set()
    while len(addresses) < 3:
        addresses.add(f"127.0.0.1:{free_port()}")
    stores = [_Store(address, addresses - {address}) for address in addresses]
    _tick_until(stores, lambda: all(store.isReady() for store in stores))
    seconds = processor_s(lambda: _write(stores))
    yield Figure("three servers of **PySyncObj**", PYSYNCOBJ_WRITES / seconds, "writes/s")


class _Store(SyncObj):
    """A replicated dictionary. Ticking all replicas in one loop is PySyncObj's fastest setup."""

    def __init__(self, address: str, others: set[str]) -> None:
        super().__init__(address, others, conf=SyncObjConf(autoTick=False))
        self.data: dict[str, str] = {}

    @replicated
    def set(self, key: str, value: str) -> None:
        self.data[key] = value


def _tick_until(stores: list[_Store], is_done: Callable[[], bool]) -> None:
    deadline_s = time.monotonic() + TIMEOUT_S
    while not is_done():
        for store in stores:
            store.doTick(0.0)
        if time.monotonic() > deadline_s:
            raise TimeoutError(f"PySyncObj did not finish within {TIMEOUT_S} s")


def _write(stores: list[_Store]) -> None:
    leader = next(store for store in stores if store.getStatus()["leader"] == store.selfNode)
    outcomes: list[int] = []

    def note_outcome(_result: None, outcome: int) -> None:
        outcomes.append(outcome)

    def has_room(sent: int) -> bool:
        return sent - len(outcomes) < PYSYNCOBJ_IN_FLIGHT

    for sent in range(PYSYNCOBJ_WRITES):
        if not has_room(sent):
            _tick_until(stores, partial(has_room, sent))
        leader.set(f"k{sent % 100}", "value", callback=note_outcome)
    _tick_until(stores, lambda: len(outcomes) == PYSYNCOBJ_WRITES)
    assert set(outcomes) == {FAIL_REASON.SUCCESS}


def with_porcupine() -> Iterator[Figure]:
    """Checking Porcupine's test histories, beside the times that were recorded with them."""
    folder = SHARED / "porcupine"
    if not folder.is_dir():
        print("Skipped: Porcupine's test data was not found; set RAFT_LAB_DATA", file=sys.stderr)
        return
    with (folder / "verdicts.csv").open(encoding="utf-8") as file:
        verdicts = list(csv.DictReader(file))
    for prefix, kind in {"jepsen/": "register", "kv/": "key-value"}.items():
        rows = [row for row in verdicts if row["file"].startswith(prefix)]
        histories = [read_porcupine(folder / row["file"]) for row in rows]
        seconds = sum(processor_s(partial(check, history)) for history in histories)
        recorded_ms = 1_000 * sum(float(row["porcupine_seconds"]) for row in rows)
        name = f"checking {len(rows)} {kind} histories (**Porcupine**: {recorded_ms:.3g} ms)"
        yield Figure(name, 1_000 * seconds, "ms")

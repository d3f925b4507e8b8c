"""The cost of checking the invariants at every event: the same run with and without checks."""

from raftcore import Cluster, Config
from raftcore.vocabulary.commands import Get, ReadMode, Set
from tools.bench.measurement import Measurement, best_of, rate

ROUNDS = 15
IDLE_MS, BUSY_MS = 20_000, 2_000
CLIENTS = 30


def idle(checks: bool) -> float:
    """Simulated milliseconds per second, for five servers that only send heartbeats."""
    cluster = led_cluster(5, checks)

    def run() -> int:
        cluster.run_for(IDLE_MS)
        return IDLE_MS

    return rate(run)


def busy(checks: bool) -> float:
    """Simulated milliseconds per second, for five servers and thirty clients that read and write,
    with snapshots.
    """
    cluster = led_cluster(5, checks)
    for number in range(3_000):
        command = (
            Get(f"k{number % 20}", ReadMode.READ_INDEX)
            if number % 4 == 0
            else Set(f"k{number % 20}", f"{number}")
        )
        cluster.submit(f"C{number % CLIENTS + 1}", command)

    def run() -> int:
        cluster.run_for(BUSY_MS)
        return BUSY_MS

    return rate(run)


def led_cluster(size: int, checks: bool) -> Cluster:
    cluster = Cluster(size, seed=7, config=Config(snapshot_every=200), checks=checks)
    cluster.run_for(1_000)
    return cluster


def measurements() -> list[Measurement]:
    lines = []
    for name, load in (("idle", idle), ("busy", busy)):
        without, checked = best_of(
            ROUNDS, lambda load=load: load(False), lambda load=load: load(True)
        )
        cost = without / checked
        measurement = Measurement(
            f"{name}, with checks",
            f"{checked:,.0f} ms/s",
            f"without {without:,.0f}",
            cost,
            is_cost=True,
        )
        lines.append(measurement)
    return lines

"""Costs that must not grow with the length of the run, or with that of the log."""

from collections.abc import Callable

from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Set
from tools.bench.measurement import Measurement, best_of, processor_s
from widgets import Lab
from widgets.play.player import Player

ROUNDS = 5
CALLS = 20
FRAMES = 10
FRAME_GROWTH = 1.2


def idle_second(events: int) -> Callable[[], object]:
    """One more second for five idle servers whose trace has this many events."""
    cluster = Cluster(size=5, seed=5, config=PRODUCTION)
    while len(cluster.trace) < events:
        cluster.run_for(1_000)
    return lambda: cluster.run_for(1_000)


def command(entries: int) -> Callable[[], object]:
    """One more command for three servers whose logs have this many entries."""
    cluster = Cluster(size=3, seed=5, config=replace(PRODUCTION, snapshot_every=0))
    cluster.run_until(lambda view: view.leader is not None)
    for client in range(1, 101):
        for number in range(entries // 100):
            cluster.submit(f"C{client}", Set(f"k{number % 50}", "v"))
    while cluster.view.pending:
        cluster.run_for(1_000)
    return lambda: cluster.client("C1").set("k", "v")


def cost_us(act: Callable[[], object]) -> float:
    """The lowest cost of one call, in microseconds."""
    best_s = min(processor_s(lambda: [act() for _ in range(CALLS)]) for _ in range(ROUNDS))
    return best_s / CALLS * 1e6


def growth(name: str, prepare: Callable[[int], Callable[[], object]], size: int) -> Measurement:
    """The cost at this size, compared with that at a hundredth of it."""
    small = cost_us(prepare(size // 100))
    large = cost_us(prepare(size))
    ours = f"{large:,.0f} µs at {size:,}"
    theirs = f"{small:,.0f} µs at {size // 100:,}"
    return Measurement(name, ours, theirs, large / small, is_cost=True)


def frames_per_s(cluster: Cluster, keys: int) -> float:
    """The frames of a playing lab per second of processor time, with a write before each.

    A paused lab also checks linearizability after a write, which does grow with the history.
    """
    spent_s = 0.0
    with Lab(cluster), Player.of(cluster)._lock:  # noqa: SLF001  its own thread must send no frame
        for number in range(FRAMES):
            cluster.client("C1").set(f"order:{number % keys}", f"at-{cluster.now_ms:.0f}")
            spent_s += processor_s(Player.of(cluster).publish)
    return FRAMES / spent_s


def filled(entries: int, keys: int) -> Cluster:
    """Five servers that have applied this many writes, and kept them all in their logs."""
    cluster = Cluster(size=5, seed=5, config=replace(PRODUCTION, snapshot_every=0))
    cluster.run_for(20_000)  # in a run's first seconds, the liveness check has nothing to do
    for number in range(entries):
        cluster.client("C1").set(f"order:{number % keys}", f"parcel-{number}")
    return cluster


def frame() -> Measurement:
    long = filled(10_000, 1_000)  # the short run is new in each round, so that it stays short
    small, large = best_of(
        ROUNDS, lambda: frames_per_s(filled(10, 10), 10), lambda: frames_per_s(long, 1_000)
    )
    return Measurement(
        "a frame of a playing lab during writes, by entries and keys",
        f"{1e6 / large:,.0f} µs at 10,000 and 1,000",
        f"{1e6 / small:,.0f} µs at 10 and 10",
        small / large,
        f"≤ {FRAME_GROWTH}",
        small / large <= FRAME_GROWTH,
    )


def measurements() -> list[Measurement]:
    return [
        growth("1 s without commands, by events so far", idle_second, 1_000_000),
        growth("a command, by entries in the log", command, 100_000),
        frame(),
    ]

"""Costs that must not grow with the length of the run, or with that of the log."""

import tracemalloc
from collections.abc import Callable
from functools import partial
from statistics import median

from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Set
from tools.bench.measurement import Measurement, at_most, best_of, processor_s
from widgets import Lab
from widgets.play.forks import ForkBuilder
from widgets.play.player import Player

ROUNDS = 5
CALLS = 20
FRAMES = 10
FRAME_GROWTH = 1.2
LONG_MINUTES = 30
MINUTE_MS = 60_000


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


def write(player: Player) -> None:
    player.cluster.client("C99").set("x", "1")
    player.publish()


def fork(player: Player, at_ms: float) -> None:
    """Fork the lab's first run, and show both side by side."""
    builder = ForkBuilder(player.playhead.branches[0], at_ms)
    builder.complete()
    player.playhead.add_fork(builder)
    player.publish()


def act_later(player: Player) -> None:
    """Take an action after a few seconds, so that the distance to a savepoint varies."""
    player.cluster.run_for(3_300)
    player.cluster.isolate("S1")
    player.publish()


def undo(player: Player) -> None:
    player.undo_now()
    player.publish()


def added_mb(work: Callable[[], object]) -> float:
    """The memory that a call allocates and keeps."""
    tracemalloc.start()
    work()
    kept_bytes, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return kept_bytes / 1e6


def long_run(minutes: int) -> list[Measurement]:
    """What a paused lab does on a long run with load and faults, each up to the next frame."""
    cluster = Cluster(size=5, seed=2)
    cluster.start_workload(rate=40)
    cluster.start_nemesis()
    minute_s = processor_s(lambda: cluster.run_for(minutes * MINUTE_MS)) / minutes
    cluster.stop_nemesis()  # a write would also simulate the wait for a leader
    cluster.run_for(5_000)

    with Lab(cluster, playing=False), Player.of(cluster).playhead.lock:
        player = Player.of(cluster)
        writes_s = [processor_s(partial(write, player)) for _ in range(ROUNDS)]
        undos_s = []
        for _ in range(ROUNDS):
            act_later(player)
            undos_s.append(processor_s(partial(undo, player)))
        act_later(player)
        undo_mb = added_mb(partial(undo, player))
        moments_ms = [cluster.now_ms * number / ROUNDS for number in range(1, ROUNDS + 1)]
        forks_s = [processor_s(partial(fork, player, at_ms)) for at_ms in moments_ms]

    def row(name: str, seconds: float, limit: float) -> Measurement:
        ratio = seconds / minute_s
        return Measurement(
            f"after {minutes} minutes: {name}",
            f"{seconds * 1_000:,.0f} ms",
            f"simulating a minute {minute_s:.2f} s",
            ratio,
            f"≤ {limit:g}",
            ratio <= limit,
        )

    return [
        row(f"a fork, slowest of {ROUNDS}", max(forks_s), 1),
        row(f"Undo, slowest of {ROUNDS}", max(undos_s), 0.5),
        row("a write while paused, median", median(writes_s), 0.05),
        at_most(f"after {minutes} minutes: memory of an Undo", undo_mb, 20, "{:.0f} MB"),
    ]


def measurements() -> list[Measurement]:
    return [
        growth("1 s without commands, by events so far", idle_second, 1_000_000),
        growth("a command, by entries in the log", command, 100_000),
        frame(),
        *long_run(LONG_MINUTES),
    ]

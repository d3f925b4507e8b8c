"""What a lab costs in Python, without a browser.

The benchmarks hold the playhead's lock, so that the player's own thread does no work meanwhile.
"""

import gc
from collections.abc import Iterator, MutableMapping
from random import Random
from statistics import fmean, median
from typing import Any

from raftcore import Cluster
from tools.bench.core import MINUTE_MS, busy_cluster
from tools.bench.figures import Figure, processor_s
from widgets import Lab
from widgets.play.player import Player

FRAMES = 300
UNDOS = 12
FEW = 20
MANY = 10_000
KEYS_PER_COMMAND = 500
WRITES = 60


def frame() -> Iterator[Figure]:
    """Building a frame of a playing lab, without the simulation between frames."""
    cluster = busy_cluster()
    cluster.run_for(20_000)  # in a run's first seconds, the liveness check has nothing to do
    times_s = []
    with Lab(cluster), Player.of(cluster).playhead.lock:
        player = Player.of(cluster)
        for _ in range(FRAMES):
            cluster.run_for(20)
            times_s.append(processor_s(player.publish))
        assert player.playing
    yield Figure("Python's work for a frame of a busy run", 1_000 * fmean(times_s), "ms")


def frame_by_size() -> Iterator[Figure]:
    """How a frame's cost grows with the store and with the log. Neither should exceed 1.2."""
    small = _cluster_with(keys=FEW, entries=FEW)
    large = {
        "keys": _cluster_with(keys=MANY, entries=FEW),
        "log entries": _cluster_with(keys=FEW, entries=MANY),
    }
    for what, cluster in large.items():
        # They take turns, so that a change in the machine's speed affects both.
        pairs_s = zip(_frames_s(cluster), _frames_s(small.fork()), strict=True)
        ratio = median(large_s / small_s for large_s, small_s in pairs_s)
        yield Figure(f"A frame with {MANY:,} {what}, relative to {FEW}", ratio, "times")


def add_keys(store: MutableMapping[str, Any], first: int, count: int) -> None:
    for number in range(first, first + count):
        store[f"user:{number}:plan"] = "free"


def _cluster_with(keys: int, entries: int) -> Cluster:
    cluster = Cluster(seed=2, commands=[add_keys])
    client = cluster.client("C1")
    for first in range(0, keys, KEYS_PER_COMMAND):
        client.run(f"ADD_KEYS {first} {min(keys, KEYS_PER_COMMAND)}")
    while cluster.view.servers["S1"].log.last_index < entries:
        for number in range(FEW):
            cluster.submit(f"SET user:{number}:plan free", client=f"C{number + 1}")
        cluster.run_for(50)
    cluster.run_for(20_000)  # as in `frame`
    return cluster


def _frames_s(cluster: Cluster) -> Iterator[float]:
    """The time of each frame, while one key after another is overwritten."""
    keys = sorted(cluster.view.servers["S1"].encoded_store)
    random = Random(1)
    with Lab(cluster), Player.of(cluster).playhead.lock:
        player = Player.of(cluster)
        for number in range(WRITES):
            cluster.submit(f"SET {random.choice(keys)} {number}", client="C1")
            cluster.run_for(50)
            yield processor_s(player.publish)


def undo() -> Iterator[Figure]:
    """Undo in a paused lab, up to the next frame."""
    cluster = busy_cluster()
    cluster.run_for(3 * MINUTE_MS)
    times_s = []
    with Lab(cluster, playing=False), Player.of(cluster).playhead.lock:
        player = Player.of(cluster)
        for _ in range(UNDOS):
            player.cluster.run_for(3_300)  # varies how much Undo must simulate again
            player.cluster.isolate("S1")
            player.publish()
            gc.collect()  # Otherwise a rare full collection can fall into one of the timed calls.
            undo_s = processor_s(player.undo_now)
            frame_s = processor_s(player.publish)
            times_s.append(undo_s + frame_s)
    yield Figure(f"Undo after three busy minutes, mean of {UNDOS}", 1_000 * fmean(times_s), "ms")

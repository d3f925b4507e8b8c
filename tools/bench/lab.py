"""What a lab costs in Python, without a browser.

The benchmarks hold the playhead's lock, so that the player's own thread does no work meanwhile.
"""

from collections.abc import Iterator
from statistics import fmean

from tools.bench.core import MINUTE_MS, busy_cluster
from tools.bench.figures import Figure, processor_s
from widgets import Lab
from widgets.play.player import Player

FRAMES = 300
UNDOS = 5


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
            undo_s = processor_s(player.undo_now)
            frame_s = processor_s(player.publish)
            times_s.append(undo_s + frame_s)
    yield Figure(f"Undo after three busy minutes, slowest of {UNDOS}", 1_000 * max(times_s), "ms")

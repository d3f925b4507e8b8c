"""The cost of showing a run, at any moment and while it plays, for 1,000,000 and for
10,000 events.
"""

import time
from collections.abc import Callable
from random import Random
from statistics import quantiles

from raftcore import Cluster
from tools.bench.measurement import Measurement
from widgets.play.branch import Branch
from widgets.play.frame import LabState
from widgets.play.pane import Pane
from widgets.timeline_view import Timeline
from widgets.views.base import View
from widgets.views.event_feed.event_feed import EventFeed
from widgets.views.forks.fork_tree import ForkTree
from widgets.views.log.log_grid import LogGrid
from widgets.views.narration.narration import NarrationLine
from widgets.views.ring.ring import Ring
from widgets.views.sessions.sessions import Sessions
from widgets.views.status.status_line import StatusLine
from widgets.views.stores.kv_table import KvTable
from widgets.views.transport.transport_bar import TransportBar

SHORT, LONG = 10_000, 1_000_000
MOMENTS = 400
VIEWS = (
    TransportBar,
    ForkTree,
    NarrationLine,
    Ring,
    LogGrid,
    KvTable,
    StatusLine,
    Sessions,
    EventFeed,
)
FRAME_MS = 3.3
"""Simulated time between two frames at the usual speed."""


def run_of(events: int) -> Cluster:
    """A run with this many events and occasional commands."""
    cluster = Cluster(size=5, seed=3)
    while len(cluster.trace) < events:
        cluster.submit(f"C{len(cluster.trace) % 3 + 1}", f"SET k{len(cluster.trace) % 50} v")
        cluster.run_for(50)
    cluster.trace.view()  # folded as it grew, as in a lab
    return cluster


def p95_ms(run: Cluster, show: Callable[[float], object]) -> float:
    """The 95th percentile of the processor time, over random moments."""
    random, taken = Random(1), []
    for _ in range(MOMENTS):
        at_ms = random.uniform(0, run.now_ms)
        start = time.process_time()
        show(at_ms)
        taken.append((time.process_time() - start) * 1000)
    return quantiles(taken, n=20)[-1]


def lab_pane(run: Cluster, *views: type[View]) -> Pane:
    """A run that is shown by these views."""
    pane = Pane(Branch(1, run))
    pane.observers.extend(view() for view in views)
    return pane


def scrub(run: Cluster, *views: type[View]) -> Callable[[float], object]:
    """Draw what these views draw while a person moves through the run."""
    pane = lab_pane(run, *views)
    return lambda at_ms: pane.publish(pane.moment_at(at_ms), LabState(), lambda act: act())


def play(run: Cluster) -> Callable[[float], object]:
    """Draw what a lab draws while the run continues."""
    pane = lab_pane(run, *VIEWS, Timeline)

    def next_frame(_: float) -> None:
        run.run_for(FRAME_MS)
        pane.publish(pane.moment_at(None), LabState(playing=True), lambda act: act())

    return next_frame


def measurement(name: str, most_ms: float, short: float, long: float) -> Measurement:
    return Measurement(
        name,
        f"{long:.2f} ms at {LONG:,}",
        f"{short:.2f} ms at {SHORT:,}",
        long / short,
        f"< {most_ms:g} ms",
        long < most_ms,
    )


def measurements() -> list[Measurement]:
    short, long = run_of(SHORT), run_of(LONG)
    return [
        measurement(
            "view_at, 95 % within",
            20,
            p95_ms(short, short.trace.view_at),
            p95_ms(long, long.trace.view_at),
        ),
        measurement(
            "internal: a scrubbed lab's frame, 95 %",
            50,
            p95_ms(short, scrub(short, *VIEWS)),
            p95_ms(long, scrub(long, *VIEWS)),
        ),
        measurement(
            "internal: a scrubbed timeline, 95 %",
            50,
            p95_ms(short, scrub(short, Timeline)),
            p95_ms(long, scrub(long, Timeline)),
        ),
        measurement(
            "internal: a playing lab's frame, 95 %",
            10,
            p95_ms(short, play(short)),
            p95_ms(long, play(long)),
        ),
    ]

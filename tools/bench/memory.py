"""Memory of a server, a log entry and an event, and the peaks of long runs."""

import gc
import resource
import sys
import tracemalloc
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing import get_context
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore import Config, Scenario
from raftcore.cluster.world import SimWorld
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Message
from tools.bench.measurement import Measurement, beside

ENTRIES = 1_000_000
AT_ONCE = 5_000
EVENTS = 5_000_000
SAMPLE = 50_000


def commit(entries: int, size: int = 9, snapshot_every: int = Config().snapshot_every) -> SimWorld:
    """Commit and apply this many entries on all servers, without a trace."""
    world = SimWorld(
        Scenario(
            size=size, seed=3, config=Config(delay_ms=(10.0, 10.0), snapshot_every=snapshot_every)
        )
    )
    answered = 0

    def absorb(reply: Message) -> None:
        nonlocal answered
        assert isinstance(reply, ClientReply)
        assert reply.reason is None
        answered += 1

    world.network.join("C1", absorb)
    world.clock.run(1_000, limit=100_000)
    leader = next(server for server in world.servers.values() if server.node.state.role is LEADER)
    sent = 0
    while answered < entries:
        while sent < min(entries, answered + AT_ONCE):
            sent += 1
            leader.receive(ClientRequest("C1", sent, Set(f"k{sent % 100}", "value")))
        world.clock.run(world.clock.next_ms + 20, limit=1_000_000)
    world.clock.run(world.clock.next_ms + 1_000, limit=1_000_000)
    assert all(server.node.state.last_applied > entries for server in world.servers.values())
    return world


def save(path: Path) -> None:
    # imports pandas, whose memory does not belong to the other figures
    from tools.bench.recording import idle_and_busy  # noqa: PLC0415

    idle_and_busy(EVENTS).recording.save(path)


def load(path: Path) -> None:
    from raftcore.recording import Recording  # noqa: PLC0415  # as above

    assert len(Recording.load(path).elections)


def load_trace(path: Path) -> None:
    from raftcore.recording import Recording  # noqa: PLC0415  # as above

    run = Recording.load(path)
    assert run.trace.view_at(run.now_ms / 2).leader


def peak_mb(work: Callable[[], object]) -> float:
    """Peak memory of a new process that does this, in millions of bytes."""
    with ProcessPoolExecutor(1, get_context("spawn")) as fresh:
        return fresh.submit(own_peak_mb, work).result()


def own_peak_mb(work: Callable[[], object]) -> float:
    work()
    return (
        resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        * (1 if sys.platform == "darwin" else 1024)
        / 1e6
    )


def bytes_each(make: Callable[[int], object], count: int) -> float:
    """The memory that Python keeps for the result of `make(count)`, divided by the count."""
    tracemalloc.start()
    kept = make(count)
    gc.collect()
    size, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    del kept
    return size / count


def measurements() -> list[Measurement]:
    # imports the checks, which `commit` does not use
    from tools.bench.growth import idle_servers, with_events  # noqa: PLC0415

    with TemporaryDirectory() as folder:
        saved, loaded, with_trace = (
            peak_mb(partial(work, Path(folder, "run.parquet"))) for work in (save, load, load_trace)
        )
    return [
        beside(
            "internal: 9 servers, 1,000,000 entries",
            peak_mb(partial(commit, ENTRIES)),
            500,
            "{:,.0f} MB",
        ),
        beside("5,000,000 events, run and saved", saved, 1_000, "{:,.0f} MB"),
        beside("5,000,000 events, loaded", loaded, 1_000, "{:,.0f} MB"),
        beside("5,000,000 events, loaded as a trace", with_trace, 1_000, "{:,.0f} MB"),
        beside(
            "internal: an idle server, of 5", bytes_each(idle_servers, 5) / 1_000, 50, "{:.0f} kB"
        ),
        beside(
            "internal: an entry on 3 servers and disks",
            bytes_each(partial(commit, size=3, snapshot_every=0), SAMPLE),
            600,
            "{:.0f} bytes",
        ),
        beside("an event of an idle run", bytes_each(with_events, SAMPLE), 200, "{:.0f} bytes"),
    ]

"""What a user of `raftcore` waits for."""

import asyncio
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from solutions.exercises import solutions

from raftcore import Cluster, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus.state import NodeState
from raftcore.course import what_breaks
from raftcore.course.grading import EXERCISES, grade
from raftcore.fuzz import hunt
from raftcore.live import LiveCluster
from raftcore.live.benchmark import measure
from tools.bench.figures import Figure, processor_s
from tools.bench.runner import ROOT

MINUTE_MS = 60_000


def busy_cluster() -> Cluster:
    """Five servers that get 50 writes a second, and whose leader crashes every 10 s."""
    cluster = Cluster(size=5, seed=7)
    cluster.start_workload(rate=50, read_share=0)
    cluster.start_nemesis("crash", every_ms=10_000, leader_share=1)
    return cluster


def large_cluster() -> Iterator[Figure]:
    """The simulator with 51 servers, which get ten writes a second."""
    size = 51
    cluster = Cluster(size=size, seed=7)
    cluster.start_workload(rate=10, read_share=0)
    seconds = processor_s(lambda: cluster.run_for(MINUTE_MS))
    yield Figure(f"simulating a minute of {size} servers", seconds, "s")


def changed_rules() -> Iterator[Figure]:
    """A short search, which ends early and shrinks its harm, and a long one, which finds none."""
    rules_by_verdict = {
        "unsafe": Rules(start_leading=delete_uncommitted),
        "no harm found": Rules(start_leading=lead_as_usual),
    }
    for verdict, rules in rules_by_verdict.items():
        seconds = processor_s(partial(_judge, rules, verdict))
        yield Figure(f'`what_breaks` with the verdict "{verdict}"', seconds, "s")


def _judge(rules: Rules, verdict: str) -> None:
    assert what_breaks(rules).verdict == verdict


def delete_uncommitted(me: NodeState) -> None:
    me.log.replace_from(me.commit_index + 1, [])
    lead_as_usual(me)


def lead_as_usual(me: NodeState) -> None:
    Rules().start_leading(me)


def hunting() -> Iterator[Figure]:
    """One hunt. `tools.bench.search` hunts all planted bugs."""

    def find() -> None:
        found = hunt(PLANTED_BUGS["7"].rules, cores=1, on_progress=lambda _: None)
        assert found

    yield Figure("finding and shrinking planted bug 7, on one core", processor_s(find), "s")


def grading() -> Iterator[Figure]:
    """Grading a correct solution, as in a notebook."""
    rule = "answer_append_entries"
    number = next(number for number, exercise in EXERCISES.items() if exercise.rule == rule)
    _, solution = next(solutions(number, "RIGHT"))
    seconds = processor_s(partial(grade, **{rule: solution}))
    yield Figure(f"grading the exercise `{rule}`", seconds, "s")


def live() -> Iterator[Figure]:
    """Three server processes, measured as by `raft-lab live bench`."""
    # The usual folder for temporary files may be in memory, where fsync does nothing.
    build = ROOT / "build"
    build.mkdir(exist_ok=True)
    with (
        TemporaryDirectory(dir=build) as folder,
        LiveCluster(size=3, data=Path(folder, "raft"), trace=False) as cluster,
    ):
        one = asyncio.run(measure(cluster.data, clients=1, seconds=1))
        many = asyncio.run(measure(cluster.data, clients=64, seconds=2))
    assert one.unanswered == many.unanswered == 0
    yield Figure("live servers: a write of one client", one.median_ms, "ms")
    yield Figure("live servers: 64 clients", many.per_second, "writes/s")

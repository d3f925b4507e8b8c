"""The time of a run with another Raft, compared with the built-in one on the same scenario.

Five servers, with trace and checks, get 200 writes in 20 simulated seconds, and one of them crashes
and restarts every two seconds. A program's time is real time, from the start of its processes on.
Its row needs Go.
"""

import shutil
import time
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore import PRODUCTION, Cluster
from raftcore.custom_rules.rulebook import AnyNode
from tests.helpers.go_raft import build_go_raft
from tests.solutions.plain_raft import PlainRaft
from tools.bench.measurement import Measurement, best_of

ROUNDS = 7


def runs_per_s(node: AnyNode) -> float:
    began = time.perf_counter()
    with Cluster(size=5, node=node, config=PRODUCTION) as cluster:
        for number in range(200):
            cluster.submit(f"C{number % 4 + 1}", f"SET x {number}")
            if number % 10 == 0:
                server = f"S{number // 20 % 5 + 1}"
                (cluster.restart if number % 20 else cluster.crash)(server)
            cluster.run_for(100)
        assert not cluster.violations
    return 1 / (time.perf_counter() - began)


def measurements() -> list[Measurement]:
    nodes: dict[str, tuple[AnyNode, float]] = {"a run with a plain Python node": (PlainRaft, 1.5)}
    with TemporaryDirectory() as folder:
        if shutil.which("go"):
            nodes["  with a program in Go"] = build_go_raft(Path(folder)), 8
        others = (partial(runs_per_s, node) for node, _ in nodes.values())
        built_in, *rates = best_of(ROUNDS, partial(runs_per_s, None), *others)
    return [
        Measurement(
            name,
            f"{1_000 / rate:,.0f} ms",
            f"the built-in Raft {1_000 / built_in:,.0f} ms",
            built_in / rate,
            f"≤ {limit:g}",
            built_in / rate <= limit,
        )
        for (name, (_, limit)), rate in zip(nodes.items(), rates, strict=True)
    ]

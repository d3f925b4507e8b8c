"""The time of elections as a campaign measures them, how well campaigns use all cores, and the time of their table."""

import os
import time
from collections.abc import Callable

from bench.measurement import Measurement, timed
from raftcore import Cluster
from raftcore.study import LocalProcesses, campaign
from raftcore.study.failover import crash_leader, downtime

ELECTIONS, ON_ALL_CORES = 1_000, 2_000
ROUNDS = 2
LONG_MS = 500_000


def shortest_s(work: Callable[[], object], clock: Callable[[], float] = time.process_time) -> float:
    """The shortest time of several calls."""
    times = []
    for _ in range(ROUNDS):
        start = clock()
        work()
        times.append(clock() - start)
    return min(times)


def first_elections() -> None:
    for seed in range(ELECTIONS):
        Cluster(size=5, seed=seed, trace=False).run_until_elected()


def failovers() -> None:
    for seed in range(ELECTIONS):
        downtime(crash_leader(seed))


def efficiency(cores: int) -> float:
    """How much faster all cores are than one, divided by their number."""
    with LocalProcesses(cores) as many, LocalProcesses(1) as one:

        def run_on(workers: LocalProcesses) -> Callable[[], object]:
            return lambda: campaign(crash_leader, measure=downtime, seeds=ON_ALL_CORES, executor=workers, on_progress=str)

        return shortest_s(run_on(one), time.perf_counter) / shortest_s(run_on(many), time.perf_counter) / cores


def elections_table() -> tuple[float, float]:
    """The time of a run, and that of its table of elections."""
    len(Cluster(1).recording.elections)  # imports pandas
    run = Cluster(5)
    start = time.process_time()
    run.run_for(LONG_MS)
    ran = time.process_time()
    len(run.recording.elections)
    return ran - start, time.process_time() - ran


def measurements() -> list[Measurement]:
    first_s, failovers_s = shortest_s(first_elections), shortest_s(failovers)
    cores = os.cpu_count() or 1
    share = efficiency(cores)
    run_s, table_s = elections_table()
    return [
        timed(f"{ELECTIONS:,} elections on one core", first_s, 1),
        timed("  with a crash, as in Figure 16", failovers_s, 1),
        Measurement(f"a campaign on {cores} cores", f"{share:.0%} of them used", "one core", share, "≥ 0.9", share >= 0.9),
        Measurement("a table of elections", f"{table_s:.2f} s", f"the run {run_s:.2f} s", table_s / run_s, "≤ 1", table_s <= run_s),
    ]

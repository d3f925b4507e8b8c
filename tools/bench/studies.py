"""The time of elections as a campaign measures them, how well campaigns use all cores, and the time
of their table.
"""

from raftcore import Cluster
from raftcore._support.stopwatch import Stopwatch
from raftcore.study import LocalProcesses, campaign
from raftcore.study.failover import crash_leader, downtime
from raftcore.workers import count_cores
from tools.bench.measurement import Measurement, best_of, processor_s, timed

ELECTIONS, ON_ALL_CORES = 1_000, 2_000
ROUNDS = 2
LONG_MS = 500_000


def first_elections() -> None:
    for seed in range(ELECTIONS):
        Cluster(size=5, seed=seed, trace=False).run_until_elected()


def failovers() -> None:
    for seed in range(ELECTIONS):
        downtime(crash_leader(seed))


def runs_per_s(workers: LocalProcesses) -> float:
    """The speed of a campaign, in wall-clock time."""
    watch = Stopwatch()
    campaign(crash_leader, measure=downtime, seeds=ON_ALL_CORES, executor=workers, on_progress=str)
    return ON_ALL_CORES / watch.seconds


def efficiency(cores: int) -> float:
    """How much faster all cores are than one, divided by their number."""
    with LocalProcesses(cores) as many, LocalProcesses(1) as one:
        on_one, on_all = best_of(ROUNDS, lambda: runs_per_s(one), lambda: runs_per_s(many))
    return on_all / on_one / cores


def elections_table() -> tuple[float, float]:
    """The time of a run, and that of its table of elections."""
    len(Cluster(1).recording.elections)  # imports pandas
    run = Cluster(5)
    return processor_s(lambda: run.run_for(LONG_MS)), processor_s(lambda: run.recording.elections)


def measurements() -> list[Measurement]:
    first_s, failovers_s = (
        min(processor_s(work) for _ in range(ROUNDS)) for work in (first_elections, failovers)
    )
    cores = count_cores(None)
    share = efficiency(cores)
    run_s, table_s = elections_table()
    return [
        timed(f"{ELECTIONS:,} elections on one core", first_s, 1),
        timed("  with a crash, as in Figure 16", failovers_s, 1),
        Measurement(f"a campaign on {cores} cores", f"{share:.0%} of them used", "one core", share),
        Measurement(
            "a table of elections",
            f"{table_s:.2f} s",
            f"the run {run_s:.2f} s",
            table_s / run_s,
            "≤ 1",
            table_s <= run_s,
        ),
    ]

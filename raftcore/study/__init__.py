"""Studies: the measures of thousands of runs as one table.

`campaign(run, measure=…)` runs a cluster for each seed, on all cores or on any
`concurrent.futures.Executor`, and returns a pandas DataFrame with one row for each run. `grid` and
`draws` vary its parameters.

The other names are ready-made runs, measures and networks, and the experiments of labs/studies.
"""

from raftcore.study.campaign import campaign
from raftcore.study.failover import ALL_CAN_WIN, PAPER_NETWORK, crash_leader, downtime
from raftcore.study.formulas import earliest_timeout, expected_downtime, split_vote_rate
from raftcore.study.lease_guard import LEASE_GUARD, LEASE_MS, METHODS, answered, lose_leader
from raftcore.study.log_repair import BACKTRACKING, messages_to_repair, repair_logs
from raftcore.study.measures import (
    age_of_reads,
    availability,
    client_latency,
    commit_latency,
    elections,
    failovers,
    overwritten_entries,
    throughput,
    traffic,
)
from raftcore.study.networks import (
    MIT_NETWORK,
    empirical,
    late_replies,
    lognormal,
    normal,
    pareto,
    replies,
    spread_over_regions,
)
from raftcore.study.parameters import draws, grid
from raftcore.study.partial_connectivity import FAILURES, lose_links
from raftcore.study.published import FIGURE_16, REFLOATED, compare
from raftcore.study.refloated import AUTHORS_TIMERS, TIMERS, elect_leader, election_time
from raftcore.study.workload import under_load
from raftcore.workers import LocalProcesses

__all__ = [
    "ALL_CAN_WIN",
    "AUTHORS_TIMERS",
    "BACKTRACKING",
    "FAILURES",
    "FIGURE_16",
    "LEASE_GUARD",
    "LEASE_MS",
    "METHODS",
    "MIT_NETWORK",
    "PAPER_NETWORK",
    "REFLOATED",
    "TIMERS",
    "LocalProcesses",
    "age_of_reads",
    "answered",
    "availability",
    "campaign",
    "client_latency",
    "commit_latency",
    "compare",
    "crash_leader",
    "downtime",
    "draws",
    "earliest_timeout",
    "elect_leader",
    "election_time",
    "elections",
    "empirical",
    "expected_downtime",
    "failovers",
    "grid",
    "late_replies",
    "lognormal",
    "lose_leader",
    "lose_links",
    "messages_to_repair",
    "normal",
    "overwritten_entries",
    "pareto",
    "repair_logs",
    "replies",
    "split_vote_rate",
    "spread_over_regions",
    "throughput",
    "traffic",
    "under_load",
]

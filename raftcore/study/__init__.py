"""Studies: the measures of thousands of runs as one table.

`campaign(run, measure=…)` runs a cluster for each seed, on all cores or on any
`concurrent.futures.Executor`, and returns a pandas DataFrame with one row for each run. `grid` and
`draws` vary its parameters.

The other names are ready-made runs, measures and networks. Published experiments have a module for
each paper: `raft_paper`, `thesis`, `refloated`, `lease_guard` and `partial_connectivity`.
The module `etcd` has our measurements of a real cluster.
"""

from raftcore.arguments.public import public_module
from raftcore.study.campaign import campaign
from raftcore.study.load_trial import under_load
from raftcore.study.measures import (
    availability,
    client_latency,
    commit_latency,
    elections,
    throughput,
    traffic,
)
from raftcore.study.networks import (
    MIT_NETWORK,
    empirical,
    late_replies,
    lognormal,
    normal,
    replies,
)
from raftcore.study.parameters import draws, grid
from raftcore.study.published import compare
from raftcore.workers import LocalProcesses, WorkerLostError

__all__ = [
    "MIT_NETWORK",
    "LocalProcesses",
    "WorkerLostError",
    "availability",
    "campaign",
    "client_latency",
    "commit_latency",
    "compare",
    "draws",
    "elections",
    "empirical",
    "grid",
    "late_replies",
    "lognormal",
    "normal",
    "replies",
    "throughput",
    "traffic",
    "under_load",
]

public_module(__name__)

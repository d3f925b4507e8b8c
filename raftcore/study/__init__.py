"""Studies: the measures of thousands of runs as one table.

`campaign(run, measure=…)` runs a cluster for each seed, on all cores or on any `concurrent.futures.Executor`, and returns a pandas
DataFrame with one row for each run. `grid` and `draws` vary its parameters.
"""

from raftcore.study.campaign import campaign
from raftcore.study.parameters import draws, grid
from raftcore.workers import LocalProcesses

__all__ = ["LocalProcesses", "campaign", "draws", "grid"]

"""Worker processes for hunts and campaigns.

`LocalProcesses` is an executor that calls importable functions. `pack` and `unpack` send a
notebook's code to those processes.
"""

from raftcore.workers.cores import count_cores
from raftcore.workers.executor import LocalProcesses
from raftcore.workers.packing import pack, unpack
from raftcore.workers.process import WorkerLostError

__all__ = ["LocalProcesses", "WorkerLostError", "count_cores", "pack", "unpack"]

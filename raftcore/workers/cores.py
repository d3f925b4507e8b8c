"""How many cores this process may use, which may be far fewer than the machine has.

Slurm and `taskset` limit them by affinity; Docker, Kubernetes and JupyterHub by a cgroup's quota.
Both are read on Linux only.
"""

import os
from collections.abc import Iterator
from math import ceil
from pathlib import Path

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import int_argument
from raftcore.errors import ConfigError

OWN_CGROUPS = Path("/proc/self/cgroup")
CGROUPS = Path("/sys/fs/cgroup")


def count_cores(cores: int | None) -> int:
    """The number of worker processes: the given one, or for None the cores that may be used.

    A quota of 1.5 cores counts as 2. Raises ConfigError.
    """
    if cores is None:
        available_count = os.process_cpu_count() or 1
        return min([available_count, *map(ceil, _quotas())])
    count = int_argument("cores", cores)
    if count is None or count < 1:
        raise ConfigError(
            f"cores={short_repr(cores)} must be a whole number, 1 or more; None uses all the "
            "cores that this process may use"
        )
    return count


def _quotas() -> Iterator[float]:
    """The quotas, in cores, of this process's cgroup and of those above it."""
    for line in _read(OWN_CGROUPS).splitlines():
        # A line looks like "0::/user.slice" in cgroup v2, and like "4:cpu,cpuacct:/docker" in v1.
        _, controllers, name = line.split(":", 2)
        if not controllers:  # cgroup v2
            root = CGROUPS
            files = ["cpu.max"]
        elif "cpu" in controllers.split(","):  # cgroup v1
            root = CGROUPS / "cpu"
            files = ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
        else:
            continue
        # Try every ancestor, since in a container the group's files may be at the root.
        group = Path(name.lstrip("/"))
        for folder in (group, *group.parents):
            text = " ".join(_read(root / folder / file) for file in files)
            match text.split():
                case [quota, period] if quota.isdecimal():  # "max" and "-1" mean no limit
                    yield int(quota) / int(period)


def _read(path: Path) -> str:
    """The text of a kernel file; empty if this system does not have it or hides it."""
    try:
        return os.fsdecode(path.read_bytes())
    except OSError:
        return ""

"""Raft on real sockets, real files and real processes, on Linux and macOS.

docs/use/live.md explains it.
"""

import os
from typing import TYPE_CHECKING

from raftcore.arguments.public import public_module

if os.name != "posix":
    raise ImportError("raftcore.live needs Linux, macOS or WSL")


if TYPE_CHECKING:
    from raftcore.live.client import LiveClient
    from raftcore.live.live_cluster import LiveCluster

__all__ = ["LiveClient", "LiveCluster"]

# Both classes are imported lazily, because a server process needs neither.
public_module(
    __name__,
    lazy={"LiveClient": "raftcore.live.client", "LiveCluster": "raftcore.live.live_cluster"},
)

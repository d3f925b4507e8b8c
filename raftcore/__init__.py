"""A complete Raft cluster in simulated time.

from raftcore import Cluster

cluster = Cluster(size=5, seed=7)
cluster.run_for(2_000)
cluster.crash(cluster.leader)
"""

from typing import TYPE_CHECKING

from raftcore._support.lazy_names import lazy_names
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import BASIC, FIGURE_2, Config
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.scenario import Scenario

if TYPE_CHECKING:
    from raftcore.cluster.cluster import Cluster
    from raftcore.consensus.rule_table import Rules
    from raftcore.trace.diff import diff
else:  # live servers and their clients are processes that need no simulated cluster
    __getattr__ = lazy_names(
        __name__, {"Cluster": "raftcore.cluster.cluster", "Rules": "raftcore.consensus.rule_table", "diff": "raftcore.trace.diff"}
    )

__all__ = ["BASIC", "FIGURE_2", "Cluster", "Config", "ReadMode", "Reason", "Role", "Rules", "Scenario", "diff"]


def __dir__() -> set[str]:
    return {*globals(), *__all__}

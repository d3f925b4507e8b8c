"""Recordings and forks for tests of the playhead."""

from msgspec import Struct

from raftcore import Cluster
from widgets.play.forks import ForkBuilder
from widgets.play.playhead import Playhead


class Recorded(Struct, frozen=True, eq=False):
    """A finished run."""

    trace: object
    scenario: object
    config: object
    server_ids: tuple[str, ...]
    now_ms: float


def recorded(cluster: Cluster) -> Recorded:
    return Recorded(
        cluster.trace, cluster.scenario, cluster.config, cluster.server_ids, cluster.now_ms
    )


def forked(head: Playhead) -> Cluster:
    """A fork of the selected run at the moment that is shown."""
    fork = ForkBuilder(head.main.branch, head.shown_ms)
    fork.complete()
    head.add_fork(fork)
    return fork.cluster

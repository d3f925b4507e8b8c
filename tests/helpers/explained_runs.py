"""Clusters that S1 leads, for tests of explanations."""

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view

PLAIN = Config(client_sessions=False)


def led_by_s1(size: int = 5, config: Config = PLAIN) -> Cluster:
    """A cluster with leader S1, whose no-op is committed on all servers."""
    cluster = Cluster(size=size, seed=1, config=config)
    time_out_s1(cluster)
    run_until_view(
        cluster,
        lambda view: (
            view.leader == "S1" and all(it.commit_index == 1 for it in view.servers.values())
        ),
    )
    return cluster


def time_out_s1(cluster: Cluster) -> None:
    cluster.run_for(150)  # until then the leader guard holds, as if there had been a leader before
    cluster.time_out("S1")


def ask_s1(cluster: Cluster, text: str = "SET x 1", wait_ms: float = 60) -> None:
    cluster.submit(text, through="S1")
    cluster.run_for(wait_ms)

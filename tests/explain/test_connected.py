"""The status line, Why?, liveness and the table of outages agree on who is connected."""

from itertools import permutations
from typing import Any

import pytest

from raftcore import PRODUCTION, Cluster, Config
from raftcore.checks.liveness.overdue import overdue
from raftcore.explain import why_no_leader
from raftcore.explain.eligible_leaders import eligible_leaders
from raftcore.staging import cluster_with_leader
from widgets.text.cluster_status import cluster_status

SLOW = (20_000, 20_000)


def with_links(**fault: Any) -> Cluster:
    # Without the extensions, nothing is ever overdue while links have faults.
    cluster = cluster_with_leader(seed=1, size=3, config=PRODUCTION)
    for source, target in permutations(cluster.view.servers, 2):
        cluster.set_link(source, target, **fault)
    return cluster


def causes_of_outages(cluster: Cluster) -> list[str]:
    return [cause for cause in cluster.recording.outages["cause"] if cause != "start"]


@pytest.mark.parametrize("wait_ms", [1, 12_000])
@pytest.mark.parametrize(
    "fault, word, cause",
    [
        ({"delay_ms": SLOW}, "slow", "links too slow"),
        ({"loss": 0.99}, "lossy", "links too slow"),
        ({"up": False}, "cut", "links cut"),
    ],
)
def test_all_agree_that_no_majority_is_connected(
    fault: dict[str, Any], word: str, cause: str, wait_ms: float
) -> None:
    cluster = with_links(**fault)
    since_ms = cluster.now_ms
    cluster.run_for(wait_ms)
    view = cluster.view

    assert cluster_status(view).tone == "alarm"
    assert word in why_no_leader(view)
    assert not eligible_leaders(view, view.config)
    assert overdue(view, since_ms, view.config, cluster.trace.view_at) is None
    assert causes_of_outages(cluster) == [cause]


@pytest.mark.parametrize("config", [Config(delay_ms=SLOW), Config(loss=1)])
def test_the_configured_network_counts_too(config: Config) -> None:
    cluster = Cluster(size=3, config=config)
    cluster.run_for(1_000)

    assert cluster_status(cluster.view).tone == "alarm"
    assert "S1, S2 and S3 are separated" in why_no_leader(cluster.view)
    assert not eligible_leaders(cluster.view, config)


def test_a_small_delay_leaves_servers_connected() -> None:
    cluster = with_links(delay_ms=(30, 30))
    cluster.run_for(1_000)

    assert cluster_status(cluster.view).tone == "calm"
    assert "slow" not in why_no_leader(cluster.view)
    assert not causes_of_outages(cluster)


def test_only_cut_links_rule_out_a_late_commit() -> None:
    assert "may be slow to commit" in cluster_status(with_links(delay_ms=SLOW).view).text
    assert "can't commit:" in cluster_status(with_links(up=False).view).text

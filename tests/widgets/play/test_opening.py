"""A lab on a new cluster opens just before its first election."""

import pytest

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.actions import Crash
from widgets.play.opening import LEAD_MS, skip_to_first_election
from widgets.play.speed import DEFAULT_SPEED


@pytest.mark.parametrize("size", [1, 3, 5, 9])
def test_a_leader_appears_within_two_seconds_unless_the_vote_is_split(size: int):
    split_votes = 0
    for seed in range(1, 20):
        cluster = Cluster(size=size, seed=seed)
        skip_to_first_election(cluster)
        opened_ms = cluster.now_ms
        assert not any(server.current_term for server in cluster.view.servers.values())
        run_until_view(cluster, lambda view: view.leaders)
        if cluster.totals.term == 1:
            assert cluster.now_ms - opened_ms < 2_000 * DEFAULT_SPEED
        else:
            split_votes += 1
    assert split_votes < 5


def test_nothing_is_skipped_in_a_run_that_has_begun():
    cluster = Cluster(size=3)
    cluster.run_for(1)
    skip_to_first_election(cluster)
    assert cluster.now_ms == 1


def test_a_scheduled_action_is_not_skipped():
    cluster = Cluster(size=3)
    cluster.act(Crash(50.0, "S1"))
    skip_to_first_election(cluster)
    assert 50 <= cluster.now_ms <= 50 + LEAD_MS


@pytest.mark.parametrize("timeouts_ms", [(2, 4), (1e10, 1e11)])
def test_a_timeout_that_comes_at_once_or_hardly_ever_skips_nothing(
    timeouts_ms: tuple[float, float],
):
    cluster = Cluster(size=3, config=Config(election_timeout_ms=timeouts_ms, heartbeat_ms=1))
    skip_to_first_election(cluster)
    assert cluster.now_ms == 0

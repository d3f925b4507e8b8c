"""What lab 12 says about its elections."""

from typing import Any

import pytest
from helpers.notebooks import cluster_of, names_after_analysis

LAB = "12_election_timing.ipynb"


@pytest.fixture(scope="module")
def names() -> dict[str, Any]:
    return names_after_analysis(LAB)


def test_equal_timeouts_elect_nobody_until_a_person_helps():
    cluster = cluster_of(LAB, 1)
    cluster.run_for(10_000)
    assert cluster.view.leaders == ()
    assert min(server.current_term for server in cluster.view.servers.values()) > 60
    cluster.run_for(75)
    cluster.time_out("S3")
    cluster.run_for(60)
    assert cluster.leader == "S3"


def test_a_little_randomness_is_enough_and_more_helps_the_worst_case(names):
    times = names["upper"]
    median = times.median()
    assert median["150 to 155"] > 2 * median["150 to 300"] > 2 * median["150 to 200"]
    assert times["150 to 155"].max() > 2 * times["150 to 200"].max() > 2 * times["150 to 300"].max()


def test_downtime_follows_the_timeout(names):
    mean = names["lower"].mean()
    assert mean["12 to 24"] == pytest.approx(30, abs=5)
    assert mean["150 to 300"] == pytest.approx(175, abs=10)


def test_short_timeouts_replace_healthy_leaders(names):
    assert [elections for _, elections, _ in names["rows"]] == [319, 21, 1, 1, 1]
    assert names["rows"][0][2] == "95%"


def test_a_timer_that_refusals_reset_makes_the_worst_case_worse(names):
    raft, mine = sorted(names["raft"]), sorted(names["mine"])
    assert mine[25] < 1.2 * raft[25]
    assert mine[-5] > 1.5 * raft[-5]

"""Slow links and disks are called slow, and an answer names the faults that make them matter."""

from itertools import product
from typing import Any

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.texts.quorums import current_quorums
from widgets.text.cluster_status import cluster_status, lacks_majority


def after_a_write() -> Cluster:
    cluster = Cluster(size=3, seed=3)
    cluster.client().set("a", 1)
    cluster.run_for(100)
    assert cluster.leader == "S1"
    return cluster


def answers(cluster: Cluster) -> list[str]:
    view = cluster.view
    return [
        why_no_leader(view),
        why_not_committed(view, view.servers["S1"].log.last_index),
        *(why_pending(view, operation) for operation in view.waiting),
    ]


def assert_a_write_succeeds_and_nothing_denies_it(cluster: Cluster) -> None:
    operation = cluster.submit("SET b 2")
    while cluster.view.pending:
        view = cluster.view
        assert not lacks_majority(view, view.servers["S1"])
        assert all("a majority is" not in caption.text for caption in current_quorums(view))
        for text in (cluster_status(view).text, *answers(cluster)):
            for denial in ("can't commit", "lost its", "o leader can", "Only a leader", "in time"):
                assert denial not in text
        cluster.run_for(20)
    assert (operation.outcome, cluster.view.last_elected_term) == ("ok", 1)


@pytest.mark.parametrize("is_s2_down", [False, True])
@pytest.mark.parametrize("fault", [{"delay_ms": 310}, {"delay_ms": 500}, {"loss": 0.92}])
def test_a_leader_with_late_replies_commits(fault: dict[str, Any], is_s2_down: bool) -> None:
    cluster = after_a_write()
    for follower in cluster.followers:
        cluster.set_link(follower, "S1", **fault)
    if is_s2_down:
        cluster.crash("S2")
    assert_a_write_succeeds_and_nothing_denies_it(cluster)
    assert "longer than an election timeout" in why_no_leader(cluster.view)


def test_a_leader_commits_in_a_network_that_has_slowed_down() -> None:
    cluster = after_a_write()
    for delay_ms in (80, 160, 240, 320, 400):
        cluster.set_config(delay_ms=delay_ms)
        cluster.run_for(700)
    assert_a_write_succeeds_and_nothing_denies_it(cluster)


def test_a_client_whose_request_arrives_is_said_to_lack_only_the_reply() -> None:
    cluster = after_a_write()
    cluster.set_link("S1", "C1", up=False)
    operation = cluster.submit("SET b 2")
    cluster.run_for(100)
    assert "S1 leads term 1, but its replies can't reach C1" in why_pending(cluster.view, operation)


@pytest.mark.parametrize("slow, stop", list(product(["S1", "S3"], [Cluster.crash, Cluster.pause])))
def test_a_stopped_voter_is_named_if_it_makes_a_slow_one_necessary(slow: str, stop: Any) -> None:
    cluster = after_a_write()
    stop(cluster, "S2")
    cluster.set_disk(slow, sync_ms=2_000)
    cluster.submit("SET b 2")
    cluster.run_for(660)
    for answer in answers(cluster):
        if "There is a leader" not in answer:
            assert "S2 has crashed" in answer or "S2 is paused" in answer


@pytest.mark.parametrize("sync_ms, outlasts", [(100, False), (400, True), (2_000, True)])
def test_a_sync_that_outlasts_the_election_timeout_is_named(sync_ms: int, outlasts: bool) -> None:
    cluster = after_a_write()
    for follower in cluster.followers:
        cluster.set_disk(follower, sync_ms=sync_ms)
    cluster.crash("S1")
    cluster.run_for(3_000 if outlasts else 200)
    expected = Mentions("sync … shortest election timeout … 150 ms … without a leader")
    assert (why_no_leader(cluster.view) == expected) == outlasts


def test_a_leader_that_has_removed_itself_is_named() -> None:
    cluster = after_a_write()
    cluster.remove_server("S1")
    cluster.run_for(80)
    assert why_no_leader(cluster.view) == Mentions("S1 … last leader … removed")


def test_both_tables_say_that_a_failed_sync_halted_the_leader() -> None:
    cluster = after_a_write()
    cluster.set_disk("S1", sync_fails=True)
    cluster.submit("SET b 2")
    cluster.run_for(1_000)
    assert cluster.recording.leaderships["ended_by"].iloc[0] == "halted"
    assert list(cluster.recording.outages["cause"]) == ["start", "leader halted"]

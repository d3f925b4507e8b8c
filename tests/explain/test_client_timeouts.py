"""A client's timeout gives the cause, wherever its last request happened to be."""

import pytest
from helpers.samples import sample

from raftcore import Cluster, UnknownOutcomeError


def quiet_cluster(seed: int = 0, **settings) -> Cluster:
    cluster = Cluster(seed=seed, client_limit_ms=1_000 + 37 * seed, **settings)
    cluster.run_for(1_000)
    return cluster


@pytest.mark.parametrize("command", ["SET x 1", "GET x"])
@pytest.mark.parametrize("has_session", [True, False])
@pytest.mark.parametrize("hits_leader", [True, False])
@pytest.mark.parametrize("fault, cause", [("crash", "crashed"), ("pause", "paused")])
def test_a_missing_majority(
    command: str,
    has_session: bool,
    hits_leader: bool,
    fault: str,
    cause: str,
    subtests: pytest.Subtests,
):
    for seed in sample(range(8), every=4):
        with subtests.test(seed=seed):
            cluster = quiet_cluster(seed)
            if has_session:
                cluster.client().set("x", 0)
            names = [cluster.leader, *cluster.followers] if hits_leader else cluster.followers
            getattr(cluster, fault)(*names[:3])
            with pytest.raises(UnknownOutcomeError, match=f"{cause}.*majority"):
                cluster.client().run(command)


@pytest.mark.parametrize("seed", range(8))
def test_a_client_that_is_cut_off_from_the_leader(seed: int):
    cluster = quiet_cluster(seed)
    cluster.partition({"C1", *cluster.followers[:2]}, {cluster.leader, *cluster.followers[2:]})
    with pytest.raises(UnknownOutcomeError, match=f"partition.*{cluster.leader} leads.*heal"):
        cluster.client().cas("x", None, 1)


def test_a_late_result_gives_the_cause_at_the_time():
    cluster = quiet_cluster()
    followers = cluster.followers
    cluster.crash(*followers)
    operations = [cluster.submit("SET x 1"), cluster.submit("SET x 2")]
    cluster.run_for(3_000)
    cluster.restart(*followers)
    cluster.run_for(1_000)
    events = cluster.trace.to_bytes()
    for operation in operations:
        with pytest.raises(UnknownOutcomeError, match=r"crashed.*majority"):
            operation.result()
    assert cluster.trace.to_bytes() == events


def test_an_expired_session():
    cluster = quiet_cluster(session_timeout_ms=1)
    with pytest.raises(UnknownOutcomeError, match="expired"):
        cluster.client().set("x", 1)


def test_without_a_trace_it_is_still_a_timeout():
    cluster = quiet_cluster(trace=False)
    cluster.crash(*cluster.followers)
    with pytest.raises(UnknownOutcomeError):
        cluster.client().set("x", 1)


def test_a_retry_that_fails_without_a_session_may_have_been_applied():
    cluster = quiet_cluster(client_sessions=False)
    cluster.client().set("x", 1)
    cluster.set_link(cluster.leader, "C1", up=False)
    swap = cluster.submit("CAS x 1 2")
    cluster.run_for(100)
    cluster.heal()
    with pytest.raises(UnknownOutcomeError, match=r"retry.*session.*applied"):
        swap.result()

"""A wait names its cause once, and no other. Without that cause, the same wait ends in time."""

import pytest
from helpers.samples import sample
from helpers.seeds import seeds

from raftcore import FIGURE_2, PRODUCTION, Cluster, ConditionNotReached, Config, UnknownOutcomeError
from raftcore.checks import why_pending

DISK, BANDWIDTH, CATCH_UP, REMOVED = CAUSES = "a disk that", "Mbit/s", "catching up", "removed"
VALUE = "x" * 50_000


def converged(seed: int, config: Config, size: int = 3, **settings) -> Cluster:
    cluster = Cluster(size, seed, config.replace(client_limit_ms=3_000, **settings))
    cluster.client().set("x", 0)
    cluster.run_until_converged()
    return cluster


def causes_in(text: str) -> list[str]:
    """Each cause, as often as the text names it."""
    return [cause for cause in CAUSES for _ in range(text.count(cause))]


def convergence_errors(cluster: Cluster) -> list[str]:
    """The errors at several instants, since a cause must not depend on where the messages are."""
    errors = []
    for limit_ms in (500, 7, 13, 61, 170):
        with pytest.raises(ConditionNotReached) as caught:
            cluster.run_until_converged(limit_ms)
        errors.append(str(caught.value))
    return errors


def write_explanations(cluster: Cluster) -> list[str]:
    """What Why?, `run_until` and the client's timeout say about a write that gets no answer."""
    operation = cluster.submit(f"SET x {VALUE}")
    with pytest.raises(ConditionNotReached) as wait:
        cluster.run_until(lambda: not cluster.view.pending, limit_ms=2_000)
    answer = why_pending(cluster.view, operation)
    with pytest.raises(UnknownOutcomeError) as timeout:
        operation.result()
    return [answer, str(wait.value), " ".join(timeout.value.__notes__)]


@pytest.fixture(params=sample(seeds(2, weekly=20), every=2))
def seed(request) -> int:
    return request.param


@pytest.fixture(params=[Config(), FIGURE_2, PRODUCTION], ids=["default", "figure 2", "production"])
def config(request) -> Config:
    return request.param


def test_the_slow_disk_of_a_follower_delays_only_convergence(seed: int, config: Config):
    cluster = converged(seed, config)
    control = cluster.fork()
    cluster.set_disk(cluster.followers[0], sync_ms=5_000)
    operation = cluster.submit("SET x 1")
    assert not causes_in(why_pending(cluster.view, operation))
    operation.result()
    for error in convergence_errors(cluster):
        assert causes_in(error) == [DISK]
    control.client().set("x", 1)
    control.run_until_converged(500)


@pytest.mark.parametrize("hits_leader", [False, True])
def test_a_slow_disk_that_the_majority_needs(seed: int, config: Config, hits_leader: bool):
    cluster = converged(seed, config)
    follower, crashed = cluster.followers
    cluster.crash(crashed)
    assert cluster.fork().client().set("x", VALUE)
    cluster.set_disk(cluster.leader if hits_leader else follower, sync_ms=9_000)
    for text in write_explanations(cluster) + convergence_errors(cluster):
        assert causes_in(text) == [DISK]


def test_a_full_link(seed: int):
    assert converged(seed, PRODUCTION, bandwidth_mbps=10).client().set("x", VALUE)
    cluster = converged(seed, PRODUCTION, bandwidth_mbps=0.1)
    for text in write_explanations(cluster) + convergence_errors(cluster):
        assert causes_in(text) == [BANDWIDTH]


@pytest.mark.parametrize("snapshot_every", [0, 5])
def test_a_new_server_that_catches_up(seed: int, config: Config, snapshot_every: int):
    def growing_cluster(bandwidth_mbps: float) -> Cluster:
        cluster = converged(
            seed, config, bandwidth_mbps=bandwidth_mbps, snapshot_every=snapshot_every
        )
        for number in range(30):
            cluster.client().set(f"key{number}", "x" * 5_000)
        cluster.run_until_converged()
        cluster.add_server()
        return cluster

    # Going back one entry at a time takes a round trip, of at most 41 ms, for each of 33 entries.
    growing_cluster(100).run_until_converged(500 if config.fast_backtracking else 500 + 33 * 41)
    for error in convergence_errors(growing_cluster(1)):
        assert causes_in(error) == [BANDWIDTH, CATCH_UP]


def with_removed_server(seed: int, **settings) -> tuple[Cluster, str]:
    cluster = converged(seed, Config(), size=4, bandwidth_mbps=1, **settings)
    removed = cluster.followers[0]
    cluster.crash(removed)
    cluster.remove_server(removed)
    cluster.run_until_converged()
    cluster.run_for(300)
    cluster.restart(removed)
    return cluster, removed


def test_a_removed_server_that_disrupts(seed: int):
    cluster, removed = with_removed_server(seed)
    for text in write_explanations(cluster):
        assert causes_in(text).count(REMOVED) == 1
        assert removed in text
        assert "bandwidth_mbps" not in text


@pytest.mark.parametrize("cure", ["crash", "pause", "isolate", "pre_vote", "leader_guard"])
def test_a_harmless_removed_server_is_not_named(seed: int, cure: str):
    if hasattr(Cluster, cure):
        cluster, removed = with_removed_server(seed)
        getattr(cluster, cure)(removed)
    else:
        cluster, _ = with_removed_server(seed, **{cure: True})
    operation = cluster.submit(f"SET x {VALUE}")
    cluster.run_for(350)
    assert REMOVED not in why_pending(cluster.view, operation)
    assert operation.result()


@pytest.mark.parametrize("fault", [Cluster.crash, Cluster.pause, Cluster.isolate])
def test_a_follower_that_no_majority_needs_does_not_hold_up_an_election(fault):
    cluster = converged(1, Config())
    follower = cluster.followers[0]
    fault(cluster, follower)
    with pytest.raises(ConditionNotReached) as caught:
        cluster.run_until_elected(1_000)
    assert follower not in str(caught.value)

"""`servers_at` and `stores_at` show the state at a moment, with the servers in natural order."""

import pytest

from raftcore import Cluster


def test_s10_comes_after_s9() -> None:
    cluster = Cluster(size=11, seed=1)
    cluster.client().set("x", 1)
    cluster.run_until_converged()
    names = [f"S{number}" for number in range(1, 12)]
    assert list(cluster.recording.servers_at()["server"]) == names
    assert list(cluster.recording.stores_at()["server"]) == names


@pytest.mark.parametrize("early_ms, term", [(0, 1), (1e-13, 1), (1e-7, 0)])
def test_a_moment_includes_an_event_that_it_misses_only_by_a_rounding_error(
    early_ms: float, term: int
) -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(10)
    cluster.time_out("S1")
    cluster.run_for(10)
    servers = cluster.recording.servers_at(10 - early_ms).set_index("server")
    assert servers.loc["S1", "term"] == term

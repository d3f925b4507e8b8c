"""A likely guess at a feature that exists gets an error that names the right call."""

import pytest

from raftcore import PRODUCTION, Cluster, ConfigError
from raftcore.checks import check, history

GUESSES = {
    "cluster.set": "client().set",
    "cluster.get": ".get(key)",
    "cluster.put": "client().set",
    "cluster.slow_disk": "set_disk",
    "cluster.chaos": "start_nemesis",
    "cluster.cut('S1', 'S2', one_way=True)": "set_link",
    "cluster.restart('S1', wipe=True)": "wipe(",
    "cluster.recording.availability": "study.availability",
}


@pytest.mark.parametrize("guess, right_call", GUESSES.items())
def test_an_error_names_the_right_call(guess: str, right_call: str):
    with pytest.raises((AttributeError, ConfigError)) as error:
        eval(guess, {"cluster": Cluster(size=3)})
    assert right_call in str(error.value)


def test_a_wiped_server_is_to_be_replaced_by_a_new_one():
    cluster = Cluster(size=3, seed=2)
    cluster.client().set("a", "1")
    name = cluster.followers[0]
    cluster.crash(name)
    cluster.wipe(name)
    cluster.restart(name)
    assert "create_server" in str(cluster.violations[0])


@pytest.mark.parametrize("clock_rate, unchecked_count", [(1, 0), (0.1, 1)])
def test_a_verdict_counts_the_reads_that_it_left_out(clock_rate: float, unchecked_count: int):
    cluster = Cluster(size=3, config=PRODUCTION, reads="lease")
    cluster.client().set("city", "Oslo")
    cluster.set_clock_rate(cluster.leader, clock_rate)
    cluster.client().get("city")
    result = check(history(cluster))
    assert result.unchecked_reads == unchecked_count
    assert ("without 1 read" in result.sentence) == bool(unchecked_count)

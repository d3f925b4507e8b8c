"""A verdict on a read names its command, its value, and the write that it has missed."""

from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import Cluster, Rules
from raftcore.checks import check, history


def read_at_once(server, request):
    server.reads.append(request)


@pytest.mark.parametrize("seed", seeds(6, weekly=60))
def test_an_outdated_read_is_named_with_the_last_write_of_its_key(seed):
    random = Random(seed)
    key, old, *values = random.choice(["x", "city"]), *random.sample(range(100), 3)
    cluster = Cluster(seed=seed, rules=Rules(answer_read=read_at_once))
    cluster.client("C1").set(key, old)
    old_leader = cluster.leader
    cluster.isolate(old_leader)
    for value in values:
        cluster.client("C2").set(key, value)
    cluster.client("C2").set("other", 1)
    cluster.run_for(1)
    assert cluster.submit(f"GET {key}", client="C3", through=old_leader).result() == old

    write = f"SET {key} {values[-1]}"
    assert str(cluster.violations[0]) == Mentions(f"C3's GET {key} returned {old} … C2's {write}")
    assert check(history(cluster)).sentence == Mentions(f"C3 GET {key} -> {old} … C2 {write}")


def test_a_write_of_another_key_is_not_called_missed():
    cluster = Cluster(rules=Rules(answer_read=read_at_once))
    cluster.client("C1").set("x", 1)
    old_leader = cluster.leader
    cluster.isolate(old_leader)
    cluster.client("C2").set("y", 2)
    cluster.run_for(1)
    cluster.submit("GET x", client="C3", through=old_leader).result()
    assert str(cluster.violations[0]) == Mentions("GET x returned 1 … happened to be up to date")

"""A new server joins the largest group of a partition, and can't reach an isolated server."""

from contextlib import suppress
from itertools import permutations
from random import Random

import pytest
from helpers.samples import sample

from raftcore import PRODUCTION, Cluster, ControlError


def cut_off_from(cluster: Cluster, server: str) -> set[str]:
    """The addresses to which the ring shows this server's link as cut."""
    links = cluster.view.links.items()
    return {target for (source, target), link in links if source == server and not link.up}


def act_at_random(cluster: Cluster, random: Random) -> None:
    """Try an action that repairs no link."""
    one, other = random.sample(cluster.server_ids, 2)
    actions = [
        cluster.add_server,
        cluster.create_server,
        lambda: cluster.create_server(one),
        lambda: cluster.remove_server(one),
        lambda: cluster.crash(one),
        lambda: cluster.restart(one),
        lambda: cluster.set_config(delay_ms=(1, random.randint(2, 20))),
        lambda: cluster.set_link(one, other, loss=0.1),
        lambda: cluster.submit("SET x 1", client=f"C{random.randint(1, 3)}", through=one),
    ]
    with suppress(ControlError):
        random.choice(actions)()


@pytest.mark.parametrize("seed", sample(range(6), every=3))
@pytest.mark.parametrize("kind", ["isolate", "partition"])
def test_nothing_crosses_whatever_actions_follow(kind: str, seed: int) -> None:
    cluster = Cluster(size=5, seed=seed, config=PRODUCTION)
    if kind == "isolate":
        side = {"S1"}
        free_clients = {"C1", "C2", "C3"}
        cluster.isolate("S1")
    else:
        side = {"S1", "S2", "C1"}
        free_clients = {"C2", "C3"}
        cluster.partition(side)
    random = Random(seed)
    for _ in range(25):
        cluster.run_for(150)
        act_at_random(cluster, random)

    delivered = cluster.recording.messages.query("outcome == 'delivered'")
    for source, target in zip(delivered["source"], delivered["target"], strict=True):
        assert (source in side) == (target in side) or {source, target} & free_clients
    for server in set(cluster.server_ids) - side:
        assert cut_off_from(cluster, server) == side
    cuts = cluster.recording.faults.query("kind in ('cut', 'isolate', 'partition')")
    assert list(cuts["kind"]) == [kind]
    assert set(cuts["servers"].iloc[0].split()) == side - {"C1"}


@pytest.mark.parametrize(
    "groups, unreachable",
    [
        (["S1 S2 S3"], "S4"),
        (["S1 S2"], "S1 S2"),
        (["S3 S4", "S1 S2"], "S3 S4"),
        (["S1 C1", "S2 S3 C2"], "S1 S4 C1"),
        (["C1"], "C1"),
    ],
)
def test_new_server_joins_the_last_of_the_largest_groups(
    groups: list[str], unreachable: str
) -> None:
    cluster = Cluster(size=4)
    cluster.isolate("S2")  # the partition replaces this
    cluster.partition(*(group.split() for group in groups))
    assert cut_off_from(cluster, cluster.create_server()) == set(unreachable.split())


@pytest.mark.parametrize("size", [1, 2, 3])
def test_every_isolated_server_stays_isolated_until_a_heal(size: int) -> None:
    cluster = Cluster(size=size)
    servers = cluster.server_ids
    for server in servers:
        cluster.isolate(server)
    assert cut_off_from(cluster, cluster.create_server()) == set(servers)
    cluster.heal()
    assert not cut_off_from(cluster, cluster.create_server())


def test_mended_isolation_and_single_cuts_do_not_affect_a_new_server() -> None:
    cluster = Cluster(size=3)
    cluster.isolate("S1")
    cluster.cut("S1", "C1")
    for source, target in permutations(cluster.server_ids, 2):
        cluster.set_link(source, target, up=True)
    cluster.cut("S1", "S2")
    assert not cut_off_from(cluster, cluster.create_server())


def test_server_with_a_reused_name_stays_isolated() -> None:
    cluster = Cluster(size=3, config=PRODUCTION)
    cluster.isolate("S3")
    cluster.crash("S3")
    cluster.run_for(1_000)
    cluster.remove_server("S3")
    cluster.run_for(1_000)
    assert cut_off_from(cluster, cluster.create_server("S3")) == {"S1", "S2"}


def test_nemesis_also_repairs_the_links_of_a_server_that_joined_its_partition() -> None:
    cluster = Cluster(size=3)
    cluster.start_nemesis(kinds=["partition"])
    cluster.run_until(lambda _: bool(cut_off_from(cluster, "S1")), limit_ms=30_000)
    new_server = cluster.create_server()
    assert cut_off_from(cluster, new_server)
    cluster.stop_nemesis()
    cluster.run_for(5_000)
    assert not cut_off_from(cluster, new_server)

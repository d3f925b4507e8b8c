"""A sentence says from whom a server is "cut off", unless from all. A label means the majority."""

import re
from itertools import combinations, permutations
from random import Random

import pytest

from raftcore import Cluster
from raftcore.facts.reach import sides
from raftcore.trace.faults import FaultTracker
from widgets.text.cluster_status import cluster_status
from widgets.view_data.series import series_of
from widgets.view_data.server_faults import server_faults
from widgets.views.commit_plot.commit_history import BandReader
from widgets.views.log.logs import partition_labels


def with_random_cuts(seed: int) -> Cluster:
    random = Random(seed)
    cluster = Cluster(size=random.choice([3, 4, 5, 7]), seed=seed)
    cluster.run_until_elected()
    cluster.run_for(100)
    names = cluster.server_ids
    side = random.sample(names, random.randrange(len(names)))
    for one, other in combinations(names, 2):
        if (one in side) != (other in side) or random.random() < 0.2:
            cluster.cut(one, other)
    return cluster


def names_in(text: str) -> set[str]:
    names = set(re.findall(r"S\d", text))
    for first, last in re.findall(r"S(\d)–S(\d)", text):
        names.update(f"S{number}" for number in range(int(first), int(last)))
    return names


def check_claim(cluster: Cluster, subjects: set[str], rest: str) -> None:
    """`rest` names those from whom the subjects are cut off, or else it means all."""
    for name in subjects:
        peers = names_in(rest) or set(cluster.server_ids) - {name}
        for peer in peers:
            assert set(permutations((name, peer))) <= cluster.view.cut_ms.keys()


@pytest.mark.parametrize("seed", range(40))
def test_in_the_status_line(seed: int):
    cluster = with_random_cuts(seed)
    text = cluster_status(cluster.view).text
    names = r"S\d(?:(?:, | and )S\d)*"
    for subjects, rest in re.findall(rf"({names}) (?:is|are) cut off( from S\d)?", text):
        # The name before a comma may end the previous clause.
        own_subjects = subjects.removeprefix(f"{cluster.view.latest_leader.id}, ")
        check_claim(cluster, names_in(own_subjects), rest)


@pytest.mark.parametrize("seed", range(6))
def test_a_server_that_still_hears_another_is_not_cut_off_from_all(seed: int):
    cluster = Cluster(size=3, seed=seed)
    cluster.client().set("x", 1)
    leader = cluster.leader
    name, other = Random(seed).sample(cluster.followers, 2)
    cluster.cut(leader, name)
    cluster.set_link(name, other, up=False)
    assert f"{name} is cut off from {leader}" in cluster_status(cluster.view).text


@pytest.mark.parametrize("seed", range(40))
def test_in_the_lanes_of_the_plot(seed: int):
    cluster = with_random_cuts(seed)
    tracker = FaultTracker(cluster.server_ids, cluster.view.config)
    for fault in server_faults(tracker, sides(cluster.view), cluster.view.configuration):
        if "cut off" in fault.labels:
            names = cluster.server_ids
            reachable = [name for name in names if (fault.server, name) not in cluster.view.cut_ms]
            assert 2 * len(reachable) <= len(names)


@pytest.mark.parametrize("seed", range(12))
def test_only_voters_decide_which_side_is_cut_off(seed: int):
    random = Random(seed)
    cluster = Cluster(size=random.choice([5, 7]), seed=seed)
    cluster.client().set("x", 1)
    *removed, ally, rival = random.sample(cluster.followers, len(cluster.followers))
    for name in removed:
        cluster.remove_server(name)
        cluster.run_for(300)
    cluster.partition({cluster.leader, ally})
    cluster.run_for(20)
    for series in (series_of(cluster), BandReader().up_to(cluster.trace, cluster.now_ms)):
        *_, band = series.faults.bands
        cut_off = {fault.server for fault in band.server_faults if "cut off" in fault.labels}
        assert cut_off == set(partition_labels(cluster.view)) == {*removed, rival}

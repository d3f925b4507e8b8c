"""A typed command stays on its client's side, and the screen shows which side that is."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from widgets.play.commands import SubmitText
from widgets.play.frame import Frame
from widgets.play.run_adapter import ClusterAdapter
from widgets.views.commands.command_bar import CommandBar
from widgets.views.commands.state import CommandBarState


def state_of(cluster: Cluster) -> CommandBarState:
    return CommandBar().view_state(Frame(view=cluster.view))


def two_regions() -> Cluster:
    regions = {"us": ["S1", "S2", "C1"], "eu": ["S3", "C2", "C4"]}
    return Cluster(regions=regions, round_trips_ms={("us", "eu"): 70})


def senders_of_three_commands(cluster: Cluster, client: str) -> list[str]:
    for number in range(3):
        ClusterAdapter(cluster).execute(SubmitText(client, f"SET x {number}"))
    return [action.client for action in cluster.scenario.actions[-3:]]


def test_a_command_for_a_waiting_client_in_the_minority_is_queued_until_the_partition_heals():
    cluster = Cluster(seed=2)
    cluster.client("C1").set("city", "Paris")
    cluster.partition({"S1", "S2", "C1"}, {"S3", "S4", "S5", "C2"})
    cluster.submit("SET city Berlin", client="C1")
    cluster.client("C2").set("color", "red")
    cluster.run_for(100)

    ClusterAdapter(cluster).execute(SubmitText("C1", "SET city Madrid", cluster.leader))
    cluster.run_for(1_000)
    assert cluster.servers[cluster.leader].kv_store["city"] == "Paris"
    assert state_of(cluster)["request"]["details"] == Mentions("Madrid … queued … Berlin")
    assert state_of(cluster)["waiting_client"] == "C1"

    cluster.heal()
    cluster.run_for(2_000)
    assert cluster.servers[cluster.leader].kv_store["city"] == "Madrid"
    assert state_of(cluster)["request"]["status"] == "ok"


@pytest.mark.parametrize(
    "minority, senders",
    [
        ({"S1"}, ["C1", "C2", "C3"]),
        ({"S1", "C1"}, ["C1", "C1", "C1"]),
        ({"S1", "C2"}, ["C1", "C3", "C4"]),
        ({"S1", "C1", "C3"}, ["C1", "C3", "C1"]),
    ],
)
def test_a_substitute_is_on_the_same_side(minority, senders):
    cluster = Cluster(size=3)
    cluster.partition(minority, {"S2", "S3"})
    assert senders_of_three_commands(cluster, "C1") == senders


@pytest.mark.parametrize("ends", [("C1", "S1"), ("S1", "C1")])
@pytest.mark.parametrize("fault", [{"up": False}, {"loss": 0.5}, {"delay_ms": (90, 99)}])
def test_a_client_with_a_faulty_link_has_no_substitute(ends, fault):
    cluster = Cluster(size=3)
    cluster.set_link(*ends, **fault)
    assert senders_of_three_commands(cluster, "C1") == ["C1", "C1", "C1"]
    cluster.heal()
    assert senders_of_three_commands(cluster, "C1") == ["C2", "C3", "C4"]


@pytest.mark.parametrize("is_cut_off", [False, True])
def test_a_substitute_is_in_the_same_region(is_cut_off):
    cluster = two_regions()
    if is_cut_off:
        cluster.partition({"S3"})
    assert senders_of_three_commands(cluster, "C2") == ["C2", "C4", "C2"]


@pytest.mark.parametrize(
    "next_action, servers",
    [
        (lambda cluster: cluster.run_for(1), ["S3"]),
        (lambda cluster: cluster.heal(), ["S1", "S2", "S3"]),
        (lambda cluster: cluster.partition({"S1"}), ["S2", "S3"]),
        (lambda cluster: cluster.partition({"S1", "C2"}), ["S1"]),
        (lambda cluster: cluster.set_link("S3", "S1", up=True), ["S1", "S3"]),
    ],
)
def test_an_unused_client_is_shown_where_its_first_command_finds_it(next_action, servers):
    cluster = two_regions()
    cluster.partition({"S3"})
    next_action(cluster)
    assert state_of(cluster)["reachable_servers"]["C2"] == servers
    cluster.submit("SET x 1", client="C2")
    assert state_of(cluster)["reachable_servers"]["C2"] == servers


def test_a_client_whose_link_was_mended_reaches_beyond_its_region():
    cluster = two_regions()
    cluster.partition({"S3"})
    cluster.submit("SET x 1", client="C2")
    cluster.set_link("C2", "S1", up=True)
    assert state_of(cluster)["reachable_servers"]["C2"] == ["S1", "S3"]


def test_the_bar_counts_the_queued_commands_that_it_does_not_name():
    cluster = Cluster(seed=2)
    for city in ("Oslo", "Lima", "Rome", "Bern"):
        cluster.submit(f"SET city {city}")
    assert state_of(cluster)["request"]["details"] == Mentions("Bern … queued … Oslo … 2 more")

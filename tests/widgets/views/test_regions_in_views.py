"""The ring names regions, and the Partition menu cuts them off."""

import pytest
from helpers.three_regions import REGIONS, led_from_us

from widgets.views.commands.command_bar import region_splits
from widgets.views.ring.ring import ring_state
from widgets.views.ring.ring_svg import ring_svg


def test_the_ring_names_regions_and_shows_no_faulty_link():
    cluster = led_from_us()
    cluster.crash("S3")
    state = ring_state(cluster.view)
    assert [server["region"] for server in state["servers"]] == list(REGIONS)
    assert state["links"] == []
    assert all(f">{region}<" in ring_svg(cluster.view) for region in REGIONS)


@pytest.mark.parametrize("region", REGIONS)
def test_only_the_clients_of_a_region_that_is_cut_off_get_no_answer(region: str):
    cluster = led_from_us()
    cluster.start_workload(rate=2, clients=3)
    (split,) = (split for split in region_splits(cluster.view) if region in split["label"])
    cluster.partition(*split["groups"])
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x 1", client=client)
    cluster.run_for(8_000)
    answers = cluster.recording.operations.query("outcome == 'ok'")
    assert set(answers["client_region"]) == set(REGIONS) - {region}


@pytest.mark.parametrize("is_workload_first", [True, False])
def test_a_workload_is_cut_off_with_its_region_by_one_fault(is_workload_first: bool):
    cluster = led_from_us()
    if is_workload_first:
        cluster.start_workload(rate=5)
        cluster.run_for(2_000)
    cluster.partition(REGIONS["us"])
    cut_ms = cluster.now_ms
    cluster.start_workload(rate=5)
    cluster.run_for(8_000)
    operations = cluster.recording.operations
    later_operations = operations[operations["submitted_at_ms"] > cut_ms]
    assert set(later_operations["client_region"]) == {"us", "eu", "asia"}
    assert set(later_operations.query("outcome == 'ok'")["client_region"]) == {"eu", "asia"}
    assert list(cluster.recording.faults["kind"]) == ["partition"]
    assert list(cluster.fork().trace) == list(cluster.trace)


def test_a_nemesis_reconnects_the_clients_that_its_partitions_cut_off():
    cluster = led_from_us()
    cluster.start_workload(rate=5)
    cluster.start_nemesis("partition", every_ms=400)
    cluster.run_for(4_100)
    assert list(cluster.recording.faults["kind"]) == ["partition"] * 10
    assert all(link.up for link in cluster.view.links.values())

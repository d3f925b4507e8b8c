"""What lab 06 says about its clusters, after what it asks the student to do."""

import pytest
from helpers.notebooks import cluster_of

from raftcore import Cluster
from raftcore.cluster.cluster import run_until_view

LAB = "06_persistence.ipynb"


@pytest.mark.parametrize("power_loss, left", [(False, 3), (True, 2)])
def test_an_entry_without_a_sync_survives_only_the_end_of_the_process(power_loss: bool, left: int):
    cluster = cluster_of(LAB, 1)
    assert cluster.leader == "S1"
    assert cluster.view.servers["S1"].log.last_index == 3
    cluster.crash("S1", power_loss=power_loss)
    cluster.restart("S1")
    assert cluster.view.servers["S1"].log.last_index == left


def test_the_third_slow_disk_delays_the_client(capsys):
    cluster_of(LAB, 2)
    waits = [int(line.split()[-2]) for line in capsys.readouterr().out.splitlines()]
    assert len(set(waits[:3])) == 1
    assert min(waits[3:]) > waits[0] + 90


def test_only_the_value_without_an_answer_is_lost_and_sent_again():
    cluster = cluster_of(LAB, 3)
    assert [server.log.last_index for server in cluster.view.servers.values()] == [4, 3, 3]
    run_until_view(cluster, lambda view: view.leader and view.servers[view.leader].encoded_store)
    assert (cluster.leader, dict(cluster.view.servers["S3"].encoded_store)) == ("S3", {"x": "1"})
    cluster.run_for(1_000)
    assert {server.encoded_store["x"] for server in cluster.view.servers.values()} == {"2"}


def test_the_records_of_the_file_begin_where_the_lab_says():
    content = cluster_of(LAB, 4).files("S1")["wal.1"]
    begins = [
        offset
        for offset in range(len(content))
        if content[offset : offset + 4] == bytes.fromhex("3cc3a55a")
    ]
    assert begins == [16, 56, 109]
    for begin, text in zip(
        begins, (b"hard_state\x01\xa2S1", b"log_suffix\x01", b"log_suffix\x02"), strict=True
    ):
        assert text in content[begin : begin + 60]


def test_a_torn_record_is_dropped_and_a_damaged_one_is_not(capsys):
    torn, damaged = cluster_of(LAB, 5), cluster_of(LAB, 6)
    assert "184 of 1,500 letters are left\nS1 runs: True\nentries: 2\n" in capsys.readouterr().out
    assert torn.view.servers["S1"].alive
    assert "checksum" in damaged.view.servers["S1"].halted


@pytest.mark.parametrize("forgets", [True, False])
def test_two_servers_lead_one_term_if_a_disk_forgets(forgets: bool):
    cluster: Cluster = cluster_of(LAB, 7)
    cluster.set_disk("S3", loses_writes=forgets)
    cluster.time_out("S1")
    cluster.run_for(60)
    cluster.crash("S3")
    cluster.restart("S3")
    cluster.time_out("S2")
    cluster.run_for(100)
    assert [(server.id, server.current_term) for server in cluster.view.leaders] == [
        ("S1", 1),
        ("S2", 1),
    ][: 1 + forgets]
    assert (
        "Election Safety" in {violation.property for violation in cluster.violations}
    ) is forgets

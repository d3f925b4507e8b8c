"""What the user has given a cluster comes back in its logs, its tables and its code."""

import pytest

from raftcore import Cluster


@pytest.mark.parametrize("seed", range(3))
def test_the_entries_of_a_client_have_consecutive_numbers(seed):
    cluster = Cluster(seed=seed)
    for number in range(4):
        cluster.client("C1").set("city", number)
    entries = list(cluster.servers[cluster.leader].log)[-4:]
    first = entries[0].sequence_num
    assert [entry.sequence_num for entry in entries] == [first, first + 1, first + 2, first + 3]


@pytest.mark.parametrize("options", [{}, {"checks": "full"}])
def test_code_and_tests_have_full_checks_only_if_the_run_had_them(options):
    cluster = Cluster(**options)
    cluster.run_until_elected()
    for code in (cluster.as_code(), cluster.as_test()):
        assert ('checks="full"' in code) == bool(options)


@pytest.mark.parametrize("server", ["S1", "S2", "S3"])
def test_a_fault_of_all_links_of_a_server_names_every_end(server):
    cluster = Cluster(size=3)
    cluster.run_for(500)
    cluster.set_link(server, loss=0.5)
    cluster.run_for(100)
    [fault] = cluster.recording.faults.itertuples()
    assert {"S1", "S2", "S3"} <= set(f"{fault.servers} {fault.detail}".split())

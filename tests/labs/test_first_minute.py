"""What the README's first minute says, however long the reader takes between clicks."""

import pytest
from helpers.notebooks import cluster_of

from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.commands import Set
from widgets.views.commands.command_bar import splits


@pytest.mark.parametrize("pause_ms", [50, 130, 400, 3_000])
def test_the_minoritys_entry_is_overwritten_and_its_client_finds_the_majority(pause_ms: int):
    cluster = cluster_of("00_tour.ipynb", 1)

    def servers_with(key: str) -> list[str]:
        return [
            name for name, server in cluster.view.servers.items() if key in server.encoded_store
        ]

    cluster.client("C1").set("mykey", "myvalue")
    cluster.run_for(pause_ms)
    cluster.crash("S2")
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.restart("S2")
    cluster.run_for(pause_ms)

    old = cluster.leader
    assert old
    minority, majority = splits(cluster.view)[0]["groups"]
    cluster.partition(minority, majority)
    cluster.run_until(lambda cluster: cluster.leader in majority)
    cluster.submit("SET color green", through=cluster.leader)
    cluster.run_until(lambda _: servers_with("color") == majority)
    cluster.run_for(pause_ms)

    cluster.submit("SET city Berlin", through=old)
    cluster.run_for(50)
    log = cluster.view.servers[old].log
    index, entry = log.last_index, log[log.last_index]
    assert (entry.command, servers_with("city")) == (Set("city", "Berlin"), [])
    run_until_view(cluster.fork(), lambda view: not view.pending, limit_ms=3_000)
    cluster.run_for(pause_ms)
    cluster.heal()
    cluster.run_for(1_000)
    assert cluster.view.servers[old].log[index] != entry
    assert servers_with("city") == servers_with("color") == list(cluster.server_ids)

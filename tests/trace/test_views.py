"""What a view says about stores, logs and waiting commands."""

from raftcore import Cluster
from raftcore.trace.view import OperationView
from raftcore.vocabulary.commands import Set


def take(store, key):
    return store.pop(key)


def test_a_key_that_a_custom_command_deletes_leaves_the_servers_and_their_views():
    cluster = Cluster(size=3, commands=[take])
    client = cluster.client()
    client.set("city", "Oslo")
    assert client.call("take", "city") == "Oslo"
    cluster.run_until_converged()
    for name, server in cluster.servers.items():
        assert "city" not in server.kv_store
        assert "city" not in cluster.view.servers[name].encoded_store


def test_a_log_differs_from_its_own_prefix():
    cluster = Cluster(size=3, logs={"S1": "1 1", "S2": "1", "S3": "1"})
    long, short, other_short = (server.log for server in cluster.view.servers.values())
    assert long != short == other_short


def test_an_operation_has_no_request_number_before_its_first_request():
    assert OperationView("C1", 1, Set("city", "Oslo"), invoked_at_ms=0.0).request_num is None

"""A likely guess at a feature that exists gets an error that names the right call."""

import pytest

from raftcore import Cluster, ConfigError

GUESSES = {
    "cluster.set": "client().set",
    "cluster.get": "client().get",
    "cluster.put": "client().set",
    "cluster.slow_disk": "set_disk",
    "cluster.chaos": "start_nemesis",
    "cluster.cut('S1', 'S2', one_way=True)": "set_link",
    "cluster.restart('S1', wipe=True)": "wipe(",
    "cluster.recording.availability": "study.availability",
    "Cluster(heartbeat_interval=50)": "heartbeat_ms",
    "Cluster(packet_loss=0.1)": "'loss'",
    "Cluster(num_nodes=3)": "'size'",
    "Cluster(electionTimeout=200)": "election_timeout_ms",
    "Cluster(answer_request_vote=print)": "rules=Rules(answer_request_vote=",
    "cluster.kill('S1')": "crash",
    "cluster.kill_leader()": "crash",
    "cluster.add_node('S4')": "add_server",
    "cluster.get_leader()": "'leader'",
    "cluster.servers['S1'].stop()": "crash",
    "cluster.servers['S1'].votedFor": "voted_for",
    "cluster.recover('S1')": "restart",
    "cluster.delay('S1', 'S2', 100)": "set_link",
    "cluster.client().put('a', 1)": "set(",
    "cluster.client().incr('n')": "commands=",
    "cluster.wait_for_leader()": "run_until_elected",
    "cluster.messages": "recording.messages",
    "cluster.save('run.parquet')": "recording.save",
    "cluster.recording.plot()": "figures",
}


@pytest.mark.parametrize("guess, right_call", GUESSES.items())
def test_an_error_names_the_right_call(guess: str, right_call: str):
    with pytest.raises((AttributeError, ConfigError)) as error:
        eval(guess, {"Cluster": Cluster, "cluster": Cluster(size=3)})
    assert right_call in str(error.value)
    assert str(error.value).count(",") <= 4, "the call is buried in a list"


def test_a_wiped_server_is_to_be_replaced_by_a_new_one():
    cluster = Cluster(size=3, seed=2)
    cluster.client().set("a", "1")
    name = cluster.followers[0]
    cluster.crash(name)
    cluster.wipe(name)
    cluster.restart(name)
    assert "add_server" in str(cluster.violations[0])


@pytest.mark.parametrize("name", ["stop_clients", "start_logging", "set_color", "create_topic"])
def test_a_name_that_only_looks_like_ours_gets_no_single_suggestion(name: str):
    with pytest.raises(AttributeError, match=r"client, .*crash, "):
        getattr(Cluster(), name)

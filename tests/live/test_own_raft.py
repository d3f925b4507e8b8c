"""Server processes run a user's node or rules."""

import asyncio

import pytest
from solutions.plain_raft import PlainRaft

from raftcore import ConfigError, ControlError, Rulebook, Rules, ServerNotFound
from raftcore.consensus import election
from raftcore.live import LiveClient, LiveCluster
from raftcore.live.client import execute
from raftcore.vocabulary.events import Halted, Printed

pytestmark = pytest.mark.slow


def run(cluster: LiveCluster, command: str, limit_ms: float = 20_000):
    async def ask():
        async with LiveClient(cluster.data, limit_ms=limit_ms) as client:
            return await execute(client, command)

    return asyncio.run(ask())


class Greets(PlainRaft):
    def on_start(self, saved):
        print("hello")
        super().on_start(saved)


@pytest.mark.parametrize("node", [Greets, {"S1": Greets, "S2": Greets}])
def test_nodes_keep_a_value_when_all_servers_are_killed(node):
    with LiveCluster(node=node) as cluster:
        assert run(cluster, "SET x 1").ok
        cluster.kill()
        cluster.start()
        assert run(cluster, "GET x").value == "1"
        with pytest.raises(ControlError, match="only the built-in Raft can"):
            cluster.transfer_leadership("S1")
        cluster.stop()
        assert cluster.view.servers["S1"].node == "Greets"
        assert {event.text for event in cluster.trace if type(event) is Printed} == {"hello"}
        assert cluster.violations == ()


def test_rules_reach_the_servers():
    def only_s2(me):
        if me.id == "S2":
            election.start_election(me)
        me.reset_election_timer()

    with LiveCluster(rules=Rules(start_election=only_s2)) as cluster:
        assert run(cluster, "SET x 1").ok
        cluster.kill("S2")
        assert run(cluster, "SET x 2", limit_ms=1_500).ok is None


def test_a_node_that_raises_ends_its_server_and_says_why():
    class Fails(PlainRaft):
        def on_command(self, command):
            raise KeyError(3)

    with LiveCluster(size=1, node=Fails) as cluster:
        run(cluster, "SET x 1", limit_ms=2_000)
        cluster.stop()
        reasons = [event.reason for event in cluster.trace if type(event) is Halted]
        assert ["Fails raised KeyError: 3" in reason for reason in reasons] == [True]


def test_what_does_not_fit_a_live_cluster_is_refused(tmp_path):
    with pytest.raises(ConfigError, match="need a simulated cluster"):
        LiveCluster(rules=Rulebook(reference=Rules()))
    with pytest.raises(ServerNotFound):
        LiveCluster(node={"S4": PlainRaft})
    LiveCluster(size=1, data=tmp_path).close()
    with pytest.raises(ConfigError, match="different configuration"):  # its servers trust leases
        LiveCluster(data=tmp_path, node=PlainRaft)

"""hashicorp/raft runs in the lab. tests/labs/test_other_rafts.py has its livelock."""

import pytest
from helpers.needs import needs

from raftcore import Cluster
from raftcore.fuzz.runner import run_seed
from raftcore.nodes import AppendEntries, Entry, Hashicorp, Saved
from raftcore.nodes.protocol import NodeConfig, OnMessage, OnStart, SaveEntries, SaveTermAndVote
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev

pytestmark = needs(Hashicorp)


@pytest.mark.parametrize("size", [1, 3])
def test_writes_survive_a_crash_of_all_servers(size):
    with Cluster(size=size, node=Hashicorp) as cluster:
        client = cluster.client("C1")
        client.set("x", 1)
        leader = cluster.leader
        cluster.take_snapshot(leader)
        client.set("y", 2)
        assert cluster.view.servers[leader].log.base_index
        for server in cluster.server_ids:
            cluster.crash(server)
            cluster.restart(server)
        assert (client.get("x"), client.get("y")) == (1, 2)
        assert not cluster.violations


@pytest.mark.parametrize("servers", [["S1", "S2", "S3"], ["S1"], ["S2", "S3"]], ids=" ".join)
def test_a_follower_catches_up_from_a_snapshot_also_beside_the_built_in_raft(servers):
    with Cluster(size=3, node=dict.fromkeys(servers, Hashicorp)) as cluster:
        cluster.time_out("S1")
        cluster.run_for(100)
        assert cluster.leader == "S1"
        cluster.crash("S3")
        cluster.client("C1").set("x", 1)
        cluster.take_snapshot("S1")
        cluster.client("C1").set("x", 2)
        cluster.restart("S3")
        cluster.run_for(1_500)
        assert len({server.commit_index for server in cluster.view.servers.values()}) == 1
        assert ev.SnapshotInstalled in map(type, cluster.trace)
        assert not cluster.violations


def test_a_new_term_is_saved_before_its_entries():
    process, config = Hashicorp(), NodeConfig((150, 300), 50, pre_vote=False, check_quorum=True)
    process.step(OnStart(0, "S1", ["S2", "S3"], 1, config, Saved(0, None, None, [])))
    output = process.step(OnMessage(1, "S2", AppendEntries(3, "S2", 0, 0, (Entry(3, None),), 0)))
    process.close()
    assert [type(record) for record in output.save] == [SaveTermAndVote, SaveEntries]


def test_a_run_repeats_and_another_seed_gives_another_one():
    def run(seed: int) -> list[ev.Event]:
        with Cluster(size=5, seed=seed, node=Hashicorp) as cluster:
            for _ in range(2):
                cluster.client("C1").set("x", 1)
                cluster.crash(cluster.leader)
            cluster.run_for(1_000)
            return list(cluster.trace)

    assert run(1) == run(1) != run(2) == run(2)


@pytest.mark.slow
def test_the_first_random_runs_find_only_the_entries_that_it_keeps_after_a_snapshot():
    verdicts = {run_seed(seed, Rulebook.of(None, Hashicorp)).verdict for seed in range(3)}
    assert verdicts <= {"no violation", "Log After a Snapshot"}

"""etcd's Raft library runs in the lab, alone and beside other Rafts."""

import pytest
from helpers.needs import needs
from helpers.random_runs import random_runs
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Config, RuleError
from raftcore.errors import UnknownRulesError
from raftcore.nodes import Etcd, Role
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import InstallSnapshot

MIXES = {
    "only etcd": Etcd,
    "etcd leads the built-in Raft": {"S1": Etcd},
    "the built-in Raft leads etcd": {"S2": Etcd, "S3": Etcd},
    "etcd leads a plain Raft": {"S1": Etcd, "S2": PlainRaft, "S3": PlainRaft},
    "a plain Raft leads etcd": {"S1": PlainRaft, "S2": Etcd, "S3": Etcd},
}

needs_etcd = needs(Etcd)


def led_by_s1(node=Etcd, **config) -> Cluster:
    cluster = Cluster(size=3, node=node, config=Config(**config))
    cluster.time_out("S1")
    cluster.run_for(140)
    assert cluster.leader == "S1"
    return cluster


def events(cluster: Cluster, kind: type, server: str) -> list:
    return [event for event in cluster.trace if type(event) is kind and event.server == server]


@needs_etcd
def test_writes_survive_a_crash_of_all_servers():
    with led_by_s1() as cluster:
        client = cluster.client("C1")
        client.set("x", 1)
        cluster.take_snapshot("S1")
        client.set("y", 2)
        for server in cluster.server_ids:
            cluster.crash(server)
            cluster.restart(server)
        assert (client.get("x"), client.get("y")) == (1, 2)
        assert not cluster.violations


@needs_etcd
def test_etcd_panics_if_a_disk_loses_what_it_has_acknowledged():
    with led_by_s1() as cluster:
        cluster.set_disk("S3", loses_writes=True)
        cluster.client("C1").set("x", 1)
        cluster.run_for(100)
        cluster.crash("S3")
        cluster.restart("S3")
        with pytest.raises(RuleError, match="Was the raft log corrupted, truncated, or lost"):
            cluster.run_for(200)


@needs_etcd
def test_a_sole_server_commits():
    with Cluster(
        size=1, node=Etcd, config=Config(pre_vote=True, check_quorum=True, leader_guard=True)
    ) as cluster:
        cluster.client("C1").set("x", 1)
        assert cluster.client("C1").get("x") == 1
        assert not cluster.violations


@needs_etcd
@pytest.mark.parametrize("node", MIXES.values(), ids=MIXES)
def test_a_follower_catches_up_although_its_first_snapshot_is_lost(node):
    with led_by_s1(node) as cluster:
        cluster.crash("S3")
        cluster.client("C1").set("x", 1)
        cluster.take_snapshot("S1")
        cluster.run_for(100)
        cluster.restart("S3")
        while not is_snapshot_sent(cluster):
            assert cluster.step()
            assert cluster.now_ms < 2_000
        cluster.crash("S3")
        cluster.run_for(40)
        assert not events(cluster, ev.SnapshotInstalled, "S3")
        cluster.restart("S3")
        cluster.run_for(500)
        assert events(cluster, ev.SnapshotInstalled, "S3")
        assert len({server.commit_index for server in cluster.view.servers.values()}) == 1
        assert not cluster.violations


def is_snapshot_sent(cluster: Cluster) -> bool:
    sent = events(cluster, ev.Restarted, "S3")[-1].at_ms
    return any(
        type(event) is ev.MessageSent
        and event.at_ms >= sent
        and type(event.message) is InstallSnapshot
        for event in cluster.trace
    )


@needs_etcd
@pytest.mark.parametrize("pre_vote", [False, True])
def test_an_isolated_follower_raises_its_term_only_without_pre_vote(pre_vote):
    with led_by_s1(pre_vote=pre_vote) as cluster:
        cluster.isolate("S3")
        cluster.run_for(1_000)
        assert (cluster.view.servers["S3"].current_term == 1) is pre_vote


@needs_etcd
@pytest.mark.parametrize("check_quorum", [False, True])
def test_an_isolated_leader_steps_down_only_with_check_quorum(check_quorum):
    with led_by_s1(check_quorum=check_quorum, heartbeat_ms=40) as cluster:
        cluster.isolate("S1")
        cluster.run_for(400)
        assert (cluster.view.servers["S1"].role is Role.LEADER) is not check_quorum


@needs_etcd
def test_timers_are_those_of_the_config_and_not_one_for_each_tick():
    with led_by_s1(election_timeout_ms=(200, 220), heartbeat_ms=40) as cluster:
        cluster.run_for(1_000)
        waits = {
            server: [
                event.deadline_ms - event.at_ms for event in events(cluster, ev.TimerSet, server)
            ]
            for server in ("S1", "S2")
        }
    assert waits["S1"][-20:] == pytest.approx([40] * 20)
    assert 25 < len(waits["S2"]) < 40
    assert all(200 <= wait_ms <= 220 for wait_ms in waits["S2"])


@needs_etcd
def test_a_run_repeats_and_another_seed_gives_another_one():
    def run(seed: int) -> list[ev.Event]:
        with Cluster(
            size=5,
            seed=seed,
            node=Etcd,
            config=Config(pre_vote=True, check_quorum=True, leader_guard=True),
        ) as cluster:
            for _ in range(2):
                cluster.client("C1").set("x", 1)
                cluster.crash(cluster.leader)
            cluster.run_for(1_000)
            return list(cluster.trace)

    assert run(1) == run(1) != run(2)


@needs_etcd
@pytest.mark.slow
@pytest.mark.parametrize("node", [Etcd, {"S1": Etcd, "S2": Etcd, "S3": PlainRaft}])
def test_random_runs_raise_no_alarm(node):
    assert not random_runs(range(3), node=node).failed


@needs_etcd
def test_code_imports_it_by_name_and_a_scenario_does_not_start_it():
    with Cluster(size=3, node={"S1": Etcd}) as cluster:
        assert "from raftcore.nodes import Etcd\n" in cluster.as_code()
        assert "node={'S1': Etcd}" in cluster.as_code()
        with pytest.raises(UnknownRulesError, match="never starts a node"):
            Cluster.from_scenario(cluster.scenario)

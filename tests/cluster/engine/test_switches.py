"""Raft's extensions can be switched in a running cluster."""

from itertools import product
from random import Random

import pytest
from helpers.samples import sample
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, Recording, Scenario, diff
from raftcore.actions import SetConfig, StartWorkload, Submit
from raftcore.errors import ConfigError, ControlError
from raftcore.vocabulary.events import PreVoteStarted, SnapshotTaken

SWITCHES = ("pre_vote", "check_quorum", "leader_guard", "fast_backtracking")


def with_deaf_leader(seed=4, **settings):
    cluster = Cluster(size=3, seed=seed, checks="full", **settings)
    deaf = cluster.run_until_elected()
    cluster.run_for(200)
    for follower in cluster.followers:
        cluster.set_link(follower, deaf, up=False)
    cluster.run_for(2_000)
    return cluster, deaf


def random_switches(random):
    names = random.sample(SWITCHES, random.randint(1, 2))
    switches = {name: random.random() < 0.5 for name in names}
    if random.random() < 0.3:
        switches["snapshot_every"] = random.choice([0, 2, 7])
    return switches


def switched_run(seed):
    """Random faults, commands and switches, some of them as bare actions."""
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, checks="full", **random_switches(random))
    cluster.start_nemesis(every_ms=300)
    for number in range(8):
        cluster.run_for(random.uniform(0, 300))
        if random.random() < 0.3:
            cluster.act(SetConfig(cluster.now_ms, **random_switches(random)))
        else:
            cluster.set_config(**random_switches(random))
        cluster.submit(f"SET x {number}")
    cluster.run_for(300)
    return cluster


def run_code(code):
    names = {}
    exec(code, names)
    return names["cluster"]


def test_check_quorum_ends_the_term_of_a_deaf_leader_in_a_fork():
    cluster, deaf = with_deaf_leader()
    fork = cluster.fork()
    fork.set_config(pre_vote=True, check_quorum=True)
    assert fork.config.leader_guard
    for run in (cluster, fork):
        run.run_for(2_000)
    assert cluster.leader == deaf
    assert fork.leader not in (deaf, None)


@pytest.mark.parametrize("seed", sample(range(42), every=7))
def test_every_copy_of_a_run_follows_its_switches(seed, tmp_path):
    cluster = switched_run(seed)
    assert not cluster.violations
    cluster.recording.save(tmp_path / "run.parquet")
    recording = Recording.load(tmp_path / "run.parquet")
    from_file = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    from_file.run_to(cluster.now_ms)
    copies = [
        recording,
        from_file,
        cluster.fork(),
        Cluster.from_url(cluster.to_url("https://example.org")),
        run_code(cluster.as_code()),
    ]
    for copy in copies:
        assert diff(copy, cluster) is None
        assert copy.config == cluster.config == cluster.view.config


@pytest.mark.parametrize("seed", sample(range(40), every=5))
def test_a_switch_before_the_first_step_gives_the_run_of_that_setting(seed):
    random = Random(seed)
    first, second = random_switches(random), random_switches(random)
    switched = Cluster(size=3, seed=seed, **first)
    switched.set_config(**second)
    fixed = Cluster(size=3, seed=seed, **(first | second))
    assert switched.config == fixed.config
    for cluster in (switched, fixed):
        cluster.start_workload(rate=30)
        cluster.run_for(500)
        cluster.isolate("S1")
        cluster.run_for(700)
        cluster.heal()
        cluster.run_for(500)
    assert switched.recording.messages.equals(fixed.recording.messages)
    assert switched.situations.keys() - {"timing_changed"} == fixed.situations.keys()
    assert switched.recording.parameters == fixed.recording.parameters


@pytest.mark.parametrize(
    "settings, guards",
    [
        ({}, [True, False, True]),
        ({"leader_guard": False}, [False, False, False]),
        ({"config": PRODUCTION}, [True, True, True]),
        ({"reads": "lease"}, [True, True, True]),
    ],
)
def test_the_guard_follows_pre_vote_unless_it_was_given(settings, guards):
    cluster = Cluster(size=3, **settings)
    for pre_vote, guard in zip((True, False, True), guards, strict=True):
        cluster.set_config(pre_vote=pre_vote)
        cluster.set_config(loss=0.1)
        cluster = cluster.fork()
        assert (cluster.config.pre_vote, cluster.config.leader_guard) == (pre_vote, guard)


@pytest.mark.parametrize("guard", [False, True])
def test_a_guard_that_was_switched_by_itself_stays(guard):
    cluster = Cluster(size=3)
    cluster.set_config(leader_guard=guard)
    for pre_vote in (True, False):
        cluster.set_config(pre_vote=pre_vote)
        assert cluster.config.leader_guard is guard


def test_the_guard_follows_pre_vote_in_a_loaded_scenario_and_in_a_bare_action():
    cluster = Cluster.from_scenario(Scenario.from_json(Cluster().scenario.to_json()))
    cluster.set_config(pre_vote=True)
    assert cluster.config.leader_guard
    cluster = Cluster()
    cluster.act(SetConfig(10.0, pre_vote=True))
    cluster.run_for(20)
    assert cluster.config.leader_guard


@pytest.mark.parametrize("config", [Config(), Config(pre_vote=True), PRODUCTION], ids=repr)
@pytest.mark.parametrize("pre_vote", [False, True])
def test_a_switch_does_the_same_however_the_run_was_stored(config, pre_vote, tmp_path):
    original = Cluster(size=3, config=config)
    original.recording.save(tmp_path / "run.parquet")
    copies = [
        Cluster.from_scenario(Recording.load(tmp_path / "run.parquet").scenario),
        Cluster.from_scenario(Scenario.from_json(original.scenario.to_json())),
        Cluster.from_url(original.to_url("https://example.org/")),
    ]
    for cluster in copies:
        cluster.set_config(pre_vote=pre_vote)
        assert cluster.config.leader_guard == (pre_vote or config.leader_guard)


def test_a_switch_restarts_no_timer_and_reaches_stopped_and_new_servers():
    cluster = Cluster(size=3, seed=1)
    cluster.run_until_converged()
    crashed, paused = cluster.followers
    timers = [server.timer_ms for server in cluster.view.servers.values()]
    cluster.set_config(check_quorum=True)
    assert [server.timer_ms for server in cluster.view.servers.values()] == timers
    cluster.crash(crashed)
    cluster.pause(paused)
    cluster.set_config(pre_vote=True, snapshot_every=1)
    cluster.restart(crashed)
    cluster.resume(paused)
    cluster.run_until_converged()
    cluster.add_server()
    cluster.client().set("x", 1)
    cluster.run_until_converged()
    cluster.partition(*([name] for name in cluster.server_ids))
    cluster.run_for(1_000)
    for kind in (PreVoteStarted, SnapshotTaken):
        servers = {event.server for event in cluster.trace if type(event) is kind}
        assert servers == set(cluster.server_ids)


@pytest.mark.parametrize(
    "seed, answer_ms, setting", list(product(range(3), (1, 60), ("leader_guard", "pre_vote")))
)
def test_heartbeats_from_before_the_guard_give_no_lease(seed, answer_ms, setting):
    """Their receivers have promised nothing, and elect another leader (thesis 6.4.1)."""
    cluster = Cluster(size=3, seed=seed, delay_ms=1, checks="full")
    old_leader = cluster.run_until_elected()
    for client in ("C1", "C2"):
        cluster.client(client).set("x", "old")
    for follower in cluster.followers:
        cluster.set_link(follower, old_leader, delay_ms=answer_ms)
    cluster.run_for(200 + 13 * seed)
    new_leader = cluster.followers[0]
    cut_outgoing(cluster, old_leader)
    cluster.time_out(new_leader)
    cluster.run_for(10)
    cluster.submit("SET x new", client="C2", through=new_leader).result()
    cluster.set_config(**{setting: True})
    reads = []
    for number in range(3, 9):
        reads.append(cluster.submit("GET x lease", client=f"C{number}", through=old_leader))
        cluster.run_for(8)
    assert [read.result() for read in reads] == ["new"] * len(reads)


def cut_outgoing(cluster, server):
    """Answers that are on their way still arrive, but news of a later term come too late."""
    for peer in set(cluster.server_ids) - {server}:
        cluster.set_link(server, peer, up=False)
        cluster.set_link(peer, server, delay_ms=500)


def test_a_leader_gets_a_lease_soon_after_the_guard_is_on():
    cluster = Cluster(size=3, seed=1, delay_ms=10, check_quorum=True)
    leader = cluster.run_until_converged()
    cluster.set_config(leader_guard=True)
    assert cluster.view.servers[leader].lease_until_ms <= cluster.now_ms
    cluster.run_for(100)
    start_ms = cluster.now_ms
    cluster.submit("GET x lease", through=leader).result()
    assert cluster.now_ms - start_ms == pytest.approx(20)
    assert cluster.leader == leader


def test_the_guard_stays_while_reads_rely_on_leases():
    by_default = Cluster(size=3, reads="lease")
    by_workload = Cluster(size=3, config=PRODUCTION)
    by_workload.start_workload(requests=["GET x lease"])
    for cluster in (by_default, by_workload):
        cluster.run_for(500)
        config, actions = cluster.config, cluster.scenario.actions
        with pytest.raises(ControlError, match=r"leader_guard.*lease.*6\.4\.1"):
            cluster.set_config(leader_guard=False, loss=0.5)
        assert (cluster.config, cluster.scenario.actions) == (config, actions)
        cluster.set_config(check_quorum=False)
    by_workload.stop_workload()
    by_workload.set_config(leader_guard=False)
    assert not by_workload.config.leader_guard


@pytest.mark.parametrize("change", [{"pre_vote": "yes"}, {"snapshot_every": -1}, {"no_op": False}])
def test_a_bad_switch_is_refused_by_name(change):
    cluster = Cluster()
    with pytest.raises(ConfigError, match=next(iter(change))):
        cluster.set_config(**change)
    assert cluster.scenario.actions == ()


@pytest.mark.parametrize("guard_from_ms", [None, 100.0, 300.0])
def test_copied_code_repeats_stored_lease_reads_without_a_guard(guard_from_ms):
    actions = [StartWorkload(200.0, clients=3, rate=20, read_share=0.5)]
    if guard_from_ms:
        actions.append(SetConfig(guard_from_ms, leader_guard=True))
    actions.sort(key=lambda action: action.at_ms)
    config = replace(Config(reads="lease"), leader_guard=False)
    cluster = Cluster.from_scenario(Scenario(size=3, seed=1, config=config, actions=tuple(actions)))
    cluster.run_for(800)
    assert diff(run_code(cluster.as_code()), cluster) is None


@pytest.mark.parametrize("seed", range(6))
def test_copied_code_repeats_lease_reads_whenever_the_guard_is_switched(seed):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, leader_guard=seed % 2 == 0)
    for _ in range(5):
        cluster.set_config(leader_guard=random.random() < 0.5)
        cluster.act(Submit(cluster.now_ms, "C1", "GET x lease"))
        cluster.run_for(100)
    assert diff(run_code(cluster.as_code()), cluster) is None


@pytest.mark.parametrize("factor", [0.5, 3])
@pytest.mark.parametrize("wait_ms", [5, 15, 30])
def test_new_timeouts_do_not_move_a_round_past_the_switch_of_the_guard(factor, wait_ms):
    cluster = Cluster(size=3, seed=1, delay_ms=1, heartbeat_ms=10)
    leader = cluster.run_until_converged()
    for follower in cluster.followers:
        cluster.set_link(follower, leader, delay_ms=60)
    cluster.run_for(100)
    cluster.set_config(leader_guard=True)
    for follower in cluster.followers:
        cluster.set_link(leader, follower, up=False)
    cluster.run_for(wait_ms)
    cluster.set_config(election_timeout_ms=(150 * factor, 300 * factor))
    for _ in range(10):  # The answers to earlier rounds arrive.
        cluster.run_for(7)
        assert cluster.view.servers[leader].lease_until_ms <= cluster.now_ms


@pytest.mark.parametrize("settings", [{}, {"pre_vote": True}, {"config": PRODUCTION}])
def test_a_file_and_a_link_switch_alike(settings):
    cluster = Cluster(size=3, **settings)
    from_file = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    from_link = Cluster.from_url(cluster.to_url("https://example.org"))
    for copy in (from_file, from_link):
        copy.set_config(pre_vote=not cluster.config.pre_vote)
        assert copy.config.leader_guard

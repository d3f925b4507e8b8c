"""Runs with each action and each setting, made through the methods of Cluster.

Calls are written as text, since the text names the fact in the record. A line's number is its seed.
"""

from contextlib import nullcontext, suppress
from functools import cache
from typing import Any

import raftcore
from promise import application
from promise.facts import Facts, lines, run_summary
from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, RuleError, Scenario, actions
from raftcore.arguments.public import public_members
from raftcore.vocabulary.events import MessageSent

ACTIONS = """
    crash(leader); run_for(400); restart(leader)
    set_disk(leader, sync_ms=90); run_for(150); crash(leader); restart(leader)
    set_disk(leader, sync_ms=90); run_for(150); crash(leader, power_loss=False); restart(leader)
    crash(*server_ids); run_for(50); restart(*server_ids)
    pause(leader); run_for(450); resume(leader)
    pause(one, other); run_for(350); resume(other, one)
    time_out(one); time_out(other)
    set_timers({one: 1, other: 4})
    cut(leader, one); run_for(500); mend(leader, one)
    set_link(one, leader, up=False); set_link(other, leader, up=False); run_for(400)
    set_link(leader, one, delay_ms=(40, 120), loss=0.3); run_for(300); heal()
    set_link(leader, one, duplication=0.5); set_link(other, leader, reordering=0.5)
    partition([leader], [one, other]); run_for(600); heal()
    partition([leader, "C101"], [one, other]); run_for(400)
    isolate(one); run_for(600); heal()
    set_config(election_timeout_ms=(70, 110), heartbeat_ms=25); crash(leader)
    set_config(delay_ms=(2, 40), loss=0.2)
    submit("SET a 1"); submit("GET a"); submit("APPEND a b", client="C2", through=one)
    add_server(); run_for(400); remove_server(one)
    remove_server(leader); run_for(300)
    create_server(); create_server("S7"); change_membership([one, other, "S4"], ["S7"])
    stop_workload(); crash(create_server()); change_membership([leader, one, "S4"]); run_for(4000)
    transfer_leadership(one)
    isolate(one); transfer_leadership(one)
    crash(one); run_for(200); take_snapshot(leader); restart(one)
    take_snapshot(one); run_for(30); crash(one); restart(one)
    set_clock_rate(one, 5); set_clock_rate(leader, 0.5)
    set_disk(leader, sync_fails=True)
    set_disk(one, capacity_bytes=1); run_for(200); set_disk(one, capacity_bytes=None)
    set_disk(one, loses_writes=True); run_for(200); crash(one); restart(one)
    set_disk(one, reads_fail=True); crash(one); restart(one)
    flip_bit(one); crash(one); restart(one)
    swap_rules(Rules(answer_request_vote=own_vote), one); crash(leader); swap_rules(Rules())
    drop_message(message)
    duplicate_message(message)
    delay_message(message, 70)
    hold_message(message); run_for(150); release_message(message)
    act(Crash(now_ms, one)); step(); step()
    start_workload()
    start_workload(clients=3, rate=60, read_share=0.8, keys=2); run_for(300); stop_workload()
    start_workload(clients=1, rate=200)
    start_workload(requests=["ADD n 2", "ADD n -1", "TAKE n", "STAMP", "GET n"], rate=40)
    start_workload(counter)
    start_workload([counter, visitor, doubter], clients=4); run_until_finished()
    start_workload([visitor, counter]); run_for(150); stop_workload()
    stop_workload(); start_nemesis(); run_for(6000)
    start_nemesis("crash", every_ms=150, leader_share=0.9); run_for(600); stop_nemesis()
    start_nemesis("pause", every_ms=200, duration_ms=90); run_for(600)
    start_nemesis("partition", every_ms=150); run_for(600); stop_nemesis()
    start_nemesis(["loss", "delay"], every_ms=100); run_for(600); stop_nemesis()
    crash(leader, one); submit("SET a " + "x" * 300_000); run_for(2500)
    set_link(leader, create_server(), delay_ms=(400, 450)); add_server("S4"); run_for(6000)
    start_workload(rate=300, keys=100)
    start_workload(clients=2, always_busy=True, value_bytes=50)
    start_workload(clients=1, rate=100, open_loop=True); crash(leader)
    start_workload(counter, sticky_reads=True)
    crash(one); wipe(one); restart(one)
    set_config(pre_vote=True, check_quorum=True); isolate(leader); run_for(600); heal()
    set_config(leader_guard=True, fast_backtracking=False, snapshot_every=3); crash(leader)
"""
"""Each line acts on a busy cluster. `one` and `other` are followers, and `message` is in flight."""

SETTINGS = """
    size=None
    size=1
    size=2, seed=0
    size=4, seed=2**32 - 1
    size=7, config=PRODUCTION
    logs={"S1": "1 1 4 4", "S2": "1 1 2 2 3", "S3": "1"}
    logs={"S1": "1 2", "S2": "1"}, term=6
    checks="full"
    election_timeout_ms=(100, 130), heartbeat_ms=35
    delay_ms=(1, 50), delay_quantiles=(0, 0.1, 1)
    reply_delays_ms=(1, 3, 30)
    late_replies_ms=(0, 5, 80)
    loss=0.15
    sync_ms=0
    sync_ms=25
    max_entries_per_message=2
    max_bytes_per_message=4
    max_messages_in_flight=1
    pre_vote=True
    check_quorum=True
    leader_guard=True
    snapshot_every=0
    snapshot_every=4
    snapshot_every=6, snapshot_chunk_bytes=64, loss=0.1
    reads="log"
    reads="stale"
    reads="lease"
    reads="lease", config=PRODUCTION, max_clock_drift=0.4
    client_sessions=False, loss=0.1
    session_timeout_ms=150
    client_retry_ms=70, client_limit_ms=200
    size=1, delay_ms=(0, 0), sync_ms=0
    no_op=False
    fast_backtracking=False, loss=0.1
    bandwidth_mbps=0.1
    bandwidth_mbps=0.1, overload_protection=False
    regions={"us": ["S1", "S2"], "eu": ["S3"]}, round_trips_ms={("us", "eu"): 40}
"""

PRESETS = {"FIGURE_2": FIGURE_2, "PRODUCTION": PRODUCTION}


def common_names() -> dict[str, Any]:
    """What the calls of any script may use."""
    public = {name: getattr(raftcore, name) for name in raftcore.__all__}
    return {**vars(actions), **vars(application), **public}


def busy_cluster(seed: int, config: Config) -> Cluster:
    cluster = Cluster(
        3, seed, config, commands=application.COMMANDS, invariants=[application.is_small]
    )
    cluster.run_until_elected()
    cluster.start_workload(clients=2, read_share=0.2, shares_keys=True)
    cluster.run_for(200)
    return cluster


def play(cluster: Cluster, calls: str) -> None:
    cluster.run_until(lambda: cluster.leader and isinstance(cluster.trace[-1], MessageSent))
    names = {name: getattr(cluster, name) for name in public_members(cluster) if name in calls}
    one, other, *_ = (server for server in cluster.server_ids if server != cluster.leader)
    names |= {"one": one, "other": other, "message": cluster.trace[-1].id}
    # The program `doubter` fails on purpose, which `run_until_finished` reports.
    with suppress(RuleError) if "doubter" in calls else nullcontext():
        exec(calls, common_names() | names)
    cluster.run_for(400)


@cache
def action_runs() -> list[tuple[str, str, Scenario]]:
    """The name, summary and scenario of each run."""
    results = []
    for seed, calls in enumerate(lines(ACTIONS)):
        for preset, config in PRESETS.items():
            with busy_cluster(seed, config) as cluster:
                play(cluster, calls)
                results.append((f"{preset}: {calls}", run_summary(cluster), cluster.scenario))
    return results


def action_facts() -> Facts:
    for name, summary, _ in action_runs():
        yield name, summary
    for size in (4, 5):
        with Cluster(size, seed=size, snapshot_every=10) as cluster:
            cluster.start_workload(rate=10)
            cluster.start_nemesis(["crash", "pause", "partition", "loss", "delay"], every_ms=200)
            cluster.run_for(6_000)
            yield f"all random faults on {size} servers", run_summary(cluster)
            with cluster.fork(700) as fork:
                fork.run_for(400)
                yield f"a fork of {size} servers", run_summary(fork)


def setting_facts() -> Facts:
    for seed, settings in enumerate(lines(SETTINGS)):
        arguments = {"size": 3, "seed": seed} | eval(f"dict({settings})", dict(PRESETS))
        with Cluster(**arguments) as cluster:
            leader = cluster.run_until_elected()
            cluster.start_workload(clients=4, rate=30, read_share=0.3)
            cluster.run_for(300)
            cluster.isolate(leader)
            cluster.run_for(800)
            cluster.heal()
            cluster.run_for(300)
            cluster.crash(leader)
            cluster.restart(leader)
            cluster.time_out(leader)
            cluster.run_for(200)
            yield settings, run_summary(cluster)
    with Cluster(1, delay_ms=(0, 0), sync_ms=0, commands=application.COMMANDS) as cluster:
        cluster.start_workload(application.counter)
        cluster.run_until_finished()
        yield "programs whose commands take no time", run_summary(cluster)
    with Cluster(1, sync_ms=80) as cluster:
        for number in range(1, 25):
            cluster.run_until_elected()
            cluster.submit(f"SET a {'x' * 40 * number}", client=f"C{number}")
            cluster.run_for(200)
            cluster.crash("S1")
            cluster.restart("S1")
        yield "power losses during long writes", run_summary(cluster)
    # With many queues on one uplink, even another order of additions moves a message in time.
    for seed in range(4):
        with Cluster(5, seed, bandwidth_mbps=1) as cluster:
            cluster.run_until_elected()
            cluster.start_workload(clients=20, always_busy=True, value_bytes=700)
            cluster.run_for(1_500)
            yield f"many queues on one uplink, seed {seed}", run_summary(cluster)


def eventful_run(config: Config) -> Cluster:
    """A run with most kinds of rows in its tables, which ends with work in progress."""
    cluster = busy_cluster(3, config.replace(snapshot_every=25, client_limit_ms=700))
    script = """
        submit("SET lost 1", through=leader); run_for(50); isolate(leader); run_for(700); heal()
        submit("CAS a 1 2"); submit("ADD n 9"); submit("ADD n -1"); submit("SET b [1, null]")
        crash(one); run_for(200); take_snapshot(leader); restart(one)
        set_disk(leader, sync_ms=400); run_for(300); crash(leader); set_disk(leader, sync_ms=1)
        restart(*[name for name in server_ids if not servers[name].alive])
        pause(one, other); run_for(750); resume(one, other)
        set_link(leader, one, loss=0.3, duplication=0.5); set_clock_rate(other, 1.1)
        cut(one, other); set_link(leader, other, reordering=0.5, delay_ms=(20, 40))
        heal(); partition([leader], [one, other]); run_for(400); heal()
        time_out(one); time_out(other)
        add_server(); start_workload([counter, visitor], sticky_reads=True); run_for(400)
        transfer_leadership(one)
        remove_server("S4")
        flip_bit(one); set_disk(one, sync_fails=True); submit("DELETE a"); submit("SET c true")
        pause(other); submit("SET late 2.5", through=leader); submit("GET late")
    """
    for calls in lines(script):
        play(cluster, calls)
    return cluster

"""The same scenario gives the same trace, byte for byte: in another process, after a replay, with
or without events.
"""

import os
import subprocess
import sys
from random import Random

import pytest
from helpers.paths import ROOT
from helpers.recorded_runs import run_of
from helpers.samples import sample
from helpers.seeds import seeds

from raftcore import Cluster, Config, Scenario
from raftcore.errors import ControlError, RaftLabError
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import MessageSent

PROGRAM = """
import sys
from hashlib import sha256
from raftcore.fuzz.runs.random_run import RandomRun
for seed in map(int, sys.argv[1:]):
    run = RandomRun(seed)
    run.run_faults(rounds=60)
    print(seed, len(run.cluster.trace), sha256(run.cluster.trace.to_bytes()).hexdigest())
"""


def replayed(scenario: Scenario, at_ms: float) -> Cluster:
    cluster = Cluster.from_scenario(scenario)
    cluster.run_for(at_ms)
    return cluster


@pytest.mark.slow
def test_processes_with_other_hash_seeds_make_the_same_traces() -> None:
    """In each of them, sets of strings have another order."""
    run_seeds = sample(range(8), every=3, start=1)
    outputs = []
    for hash_seed in ("0", "1", "4242"):
        environment = os.environ | {"PYTHONHASHSEED": hash_seed}
        done = subprocess.run(
            [sys.executable, "-c", PROGRAM, *map(str, run_seeds)],
            env=environment,
            cwd=ROOT,
            capture_output=True,
            text=True,
            check=True,
        )
        outputs.append(done.stdout)
    assert len(outputs[0].splitlines()) == len(run_seeds)
    assert outputs[0] == outputs[1] == outputs[2]


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(seeds(16, weekly=40), every=5, start=3))
def test_a_scenario_repeats_a_run_with_actions(seed: int) -> None:
    """Among them actions between two events of one instant, refused ones, and links and syncs that
    take no time.
    """
    run = RandomRun(seed)
    random = Random(seed)
    for _ in range(12):
        run.run_faults(rounds=4)
        for _ in range(random.randrange(6)):
            run.cluster.step()
    cluster = run.cluster
    cluster.run_for(0)  # the rest of this instant
    assert replayed(cluster.scenario, cluster.now_ms).trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize(
    "config",
    [
        Config(delay_ms=(0, 0), sync_ms=0),
        Config(delay_ms=(5, 5), sync_ms=5),
    ],
)
def test_actions_between_events_of_one_instant_come_last_in_it(config: Config) -> None:
    cluster = Cluster(3, 5, config)
    for number in range(400):
        cluster.step()
        if number % 20 == 0:
            cluster.submit(Set("x", str(number)))
            cluster.set_link("S1", "S2", loss=number / 1_000)
        if number % 90 == 30:
            cluster.crash("S3")
        if number % 90 == 60:
            cluster.restart("S3")
    cluster.run_for(0)  # the rest of this instant
    again = replayed(cluster.scenario, cluster.now_ms)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()


def test_refused_actions_and_reads_of_the_state_change_nothing(subtests: pytest.Subtests) -> None:
    """The order in which clients and links were first used has no effect."""
    cluster = Cluster(5, 3)
    calls = {
        "invalid loss": lambda: cluster.set_link("S5", "S4", loss=7),
        "invalid delay": lambda: cluster.set_link("S4", "C2", delay_ms=(5, 1)),
        "unknown server": lambda: cluster.partition({"C9"}, {"S1", "S9"}),
        "restart of a running server": lambda: cluster.restart("S1"),
    }
    for case, refused in calls.items():
        with subtests.test(case), pytest.raises(RaftLabError):
            refused()
    cluster.client("C2")
    cluster.set_link("S1", "S2", loss=0.5)
    cluster.isolate("S5")
    cluster.partition({"S1", "C1", "S2"}, {"C2", "S3"})
    cluster.run_for(700)
    cluster.heal()
    cluster.run_for(700)
    assert replayed(cluster.scenario, 1_400).trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize("seed", sample(range(10), every=3))
def test_a_run_without_a_trace_is_the_same(seed: int) -> None:
    watched = run_of(seed)
    scenario = watched.scenario
    unwatched = Cluster(
        scenario.size, seed, scenario.config, trace=False, logs=scenario.logs, term=scenario.term
    )
    for action in watched.scenario.actions:
        unwatched.act(action)
    unwatched.run_for(watched.now_ms)
    for name, server in watched._world.servers.items():
        other = unwatched._world.servers[name]
        assert (other.alive, other.node.state.log.entries) == (
            server.alive,
            server.node.state.log.entries,
        )
        assert (other.node.state.role, other.node.state.current_term) == (
            server.node.state.role,
            server.node.state.current_term,
        )
        assert other._machine.kv_store == server._machine.kv_store


def test_removing_the_loss_of_one_link_changes_no_delay() -> None:
    """Neither on other links nor on its own."""
    lossy, calm = Cluster(5, 9), Cluster(5, 9)
    lossy.set_link("S1", "S2", loss=0.3, duplication=0.3)
    for cluster in (lossy, calm):
        cluster.run_for(400)
    delays = [delays_by_link(cluster) for cluster in (lossy, calm)]
    for link, drawn in delays[0].items():
        same = min(len(drawn), len(delays[1][link]))
        assert same
        assert drawn[:same] == pytest.approx(delays[1][link][:same])


def delays_by_link(cluster: Cluster) -> dict[tuple[str, str], list[float]]:
    """The delays on each link, in the order of sending, without duplicates."""
    delays: dict[tuple[str, str], list[float]] = {}
    for event in cluster.trace:
        if isinstance(event, MessageSent) and not event.copy_of:
            delays.setdefault((event.source, event.target), []).append(
                event.deliver_at_ms - event.at_ms
            )
    return delays


def test_another_seed_is_another_run() -> None:
    traces = {replayed(Scenario(size=3, seed=seed), 1_000).trace.to_bytes() for seed in range(5)}
    assert len(traces) == 5


def test_scheduled_and_immediate_actions_of_one_time_keep_their_order() -> None:
    cluster = Cluster(3, 4)
    cluster.act(act.Crash(100.0, "S1"))
    cluster.run_for(99)
    cluster.act(act.Restart(100.0, "S1"))
    cluster.run_for(1)
    cluster.crash("S1")
    cluster.run_for(500)
    assert [type(action) for action in cluster.scenario.actions] == [
        act.Crash,
        act.Restart,
        act.Crash,
    ]
    assert replayed(cluster.scenario, 600).trace.to_bytes() == cluster.trace.to_bytes()


def test_a_fork_continues_with_what_was_scheduled_before_it() -> None:
    cluster = Cluster(3, 4)
    cluster.run_for(100)
    crash, restart = act.Crash(300.0, "S1"), act.Restart(500.0, "S1")
    cluster.act(crash)
    cluster.act(restart)
    cluster.run_to(400)
    cluster.crash("S2")
    cluster.run_to(600)
    fork = cluster.fork(350)
    for run, taken in (
        (fork, (crash, restart)),
        (fork.fork(200), (crash, restart)),
        (fork.fork(50), ()),
    ):
        run.run_to(600)
        assert run.scenario.actions == taken
    assert cluster.fork().trace.to_bytes() == cluster.trace.to_bytes()


def test_a_fork_does_not_try_again_what_was_refused() -> None:
    cluster = Cluster(3, 4)
    cluster.act(act.Restart(100.0, "S1"))
    with pytest.raises(ControlError):
        cluster.run_to(200)
    cluster.run_to(200)
    assert cluster.fork().trace.to_bytes() == cluster.trace.to_bytes()


def test_what_was_refused_later_may_be_possible_in_a_fork() -> None:
    cluster = Cluster(3, 4)
    cluster.act(act.Crash(300.0, "S1"))
    cluster.run_to(200)
    cluster.crash("S1")
    with pytest.raises(ControlError):
        cluster.run_to(400)
    fork = cluster.fork(100)
    fork.run_to(400)
    assert fork.scenario.actions == (act.Crash(300.0, "S1"),)


def test_a_fork_of_a_repeated_run_leaves_out_what_was_done_later() -> None:
    """A scenario does not say when its actions were scheduled."""
    repeated = replayed(
        Scenario(size=3, seed=4, actions=(act.Crash(100.0, "S1"), act.Restart(300.0, "S1"))),
        500,
    )
    fork = repeated.fork(200)
    fork.run_to(500)
    assert fork.scenario.actions == (act.Crash(100.0, "S1"),)

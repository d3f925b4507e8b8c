"""A fork that starts from a savepoint equals one that replays the run from time 0."""

import gc
import weakref
from collections import Counter
from collections.abc import Container
from copy import copy
from enum import Enum
from itertools import pairwise
from random import Random
from types import BuiltinFunctionType, FunctionType, ModuleType, NoneType
from typing import Any
from unittest.mock import patch

import pytest
from helpers.interrupt_at_line import at_line, interrupt, lines_of
from helpers.samples import sample
from helpers.seeds import seeds
from msgspec import UNSET, Struct
from msgspec.structs import asdict

from raftcore import Cluster, Config, Rules
from raftcore._support.copying import copy_state
from raftcore.checks.monitor import Monitor
from raftcore.cluster.api.forks import begin_fork
from raftcore.cluster.control.scripting import run_until_view
from raftcore.cluster.engine import cluster_checks, simulation
from raftcore.cluster.state import savepoints
from raftcore.cluster.state.savepoints import COPY_BYTES_PER_EVENT
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.errors import ControlError, RuleError
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.statemachine.store import Store
from raftcore.trace.trace import KEYFRAME_EVERY, Trace
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply

EVERY = 300

SEEDS = [
    *sample(range(4), every=4, start=3),
    *(
        pytest.param(seed, marks=pytest.mark.slow)
        for seed in sample(seeds(10, weekly=18)[4:], every=4)
    ),
]


@pytest.fixture(autouse=True)
def frequent_savepoints(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(simulation, "SAVEPOINT_EVERY", EVERY)
    monkeypatch.setattr(savepoints, "SAVEPOINT_EVERY", EVERY)
    monkeypatch.setattr(cluster_checks, "MONITOR_EVERY", 2 * EVERY)
    monkeypatch.setattr(savepoints, "COPY_BYTES_PER_EVENT", 100_000)


def busy(**options: Any) -> Cluster:
    cluster = Cluster(3, 2, **options)
    cluster.start_workload(rate=40)
    cluster.run_to(1_000)
    return cluster


def random_run(seed: int, open_loop: bool = False) -> Cluster:
    run = RandomRun(seed, checks=True)
    run.run_faults(rounds=30)
    run.cluster.start_workload(rate=40, read_share=0, open_loop=open_loop)
    run.cluster.start_nemesis()
    while len(run.cluster._simulation.savepoints) < 3:
        run.cluster.run_for(200)
    run.cluster.run_for(200)
    return run.cluster


def requests_of(cluster: Cluster) -> list[object]:
    """The requests, with the fields of each gesture, since gestures compare by identity.

    A gesture's number is left out, since no two gestures have the same.
    """
    return [
        asdict(request) | {"gesture": asdict(request.gesture) | {"number": None}}
        for request in cluster._simulation.requested_actions
    ]


def assert_equal_runs(one: Cluster, other: Cluster) -> None:
    assert one.trace.to_bytes() == other.trace.to_bytes()
    assert one.view == copy(other.trace).view_at(other.now_ms)  # folded from the start
    assert one.violations == other.violations
    assert one.situations == other.situations
    assert one.scenario == other.scenario
    assert one.totals == other.totals
    assert requests_of(one) == requests_of(other)
    assert one.scenario.gestures == other.scenario.gestures
    assert list(map(one.files, one.server_ids)) == list(map(other.files, other.server_ids))


def checked_fork(cluster: Cluster, at_ms: float, without: Container[int] = ()) -> Cluster:
    """A fork from a savepoint, compared with a replay after it and its parent have continued."""
    cluster.trace.view()  # so that there are keyframes to inherit
    fork = begin_fork(cluster, at_ms, without)
    with patch.object(cluster._simulation, "savepoints_for_fork", return_value=[]):
        replay = begin_fork(cluster, at_ms, without)
    assert fork.now_ms > replay.now_ms == 0
    cluster.run_for(100)
    for run in (fork, replay):
        run.run_to(at_ms)
        run.submit("SET fork 1")
        run.run_for(500)
    assert_equal_runs(fork, replay)
    return fork


def replayed(cluster: Cluster) -> Cluster:
    again = Cluster.from_scenario(cluster.scenario)
    again.run_to(cluster.now_ms)
    return again


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("open_loop", [False, True])
def test_forks_of_forks_of_random_runs_equal_replays(seed: int, open_loop: bool):
    cluster = random_run(seed, open_loop)
    first_ms = cluster._simulation.savepoints[0].world.now_ms
    random = Random(seed)
    fork = cluster
    for _ in range(2):
        fork = checked_fork(fork, random.uniform(first_ms, fork.now_ms))
    checked_fork(cluster, cluster.now_ms)
    assert cluster.trace.to_bytes() == replayed(cluster).trace.to_bytes()
    expected = replayed(fork).recording
    for table in ("events", "log", "entries", "operations", "violations"):
        assert getattr(fork.recording, table).equals(getattr(expected, table))


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("open_loop", [False, True])
def test_undoing_any_of_the_latest_actions_equals_a_replay(seed: int, open_loop: bool):
    cluster = random_run(seed, open_loop)
    random = Random(seed)
    for _ in range(3):
        run = cluster._simulation
        for _ in range(3):
            cluster.run_for(random.choice([0, 30, 300]))
            if random.random() < 0.5:
                run.prepare_undo()
            run.expects_undo = random.random() < 0.8
            at_ms = cluster.now_ms + random.choice([0, 0, 20])
            cluster.act(act.SetClockRate(at_ms, cluster.server_ids[0], random.uniform(0.9, 1.1)))
            cluster.submit("SET x 1")
        cluster.run_for(30)
        run.prepare_undo()
        undone = len(run.requested_actions) - random.randint(1, 4)
        cluster = checked_fork(cluster, run.requested_actions[undone].action.at_ms, {undone})


def test_few_savepoints_are_kept_for_undo_and_none_unless_a_lab_asks():
    cluster = busy()
    run = cluster._simulation
    for expects_undo, kept in [(False, 0), (True, savepoints.MAX_UNDO_SAVEPOINTS)]:
        for _ in range(10):
            cluster.run_for(200)
            run.expects_undo = expects_undo
            cluster.submit("SET x 1")
        assert len(run._undo_savepoints) == kept


def test_the_savepoint_before_the_latest_action_stays_while_the_run_continues():
    cluster = busy()
    run = cluster._simulation
    run.prepare_undo()
    cluster.crash("S1")
    for _ in range(10):
        cluster.run_for(200)
        run.prepare_undo()
    assert begin_fork(cluster, 1_000, without={1}).now_ms == 1_000


def test_a_saved_monitor_has_no_cycle_that_would_keep_it_in_memory():
    saved = busy()._simulation.checks.saved_monitor()
    assert id(saved) not in reachable(*gc.get_referents(saved))


def reachable(*roots: object) -> dict[int, object]:
    """All data that these objects refer to, apart from traces and rulebooks."""
    found: dict[int, object] = {}
    waiting = list(roots)
    while waiting:
        value = waiting.pop()
        is_code = isinstance(value, type | FunctionType | ModuleType | Enum | Rulebook)
        is_trace = isinstance(value, Trace) or getattr(value, "__name__", "") == "append"
        if id(value) in found or is_code or is_trace:
            continue
        found[id(value)] = value
        if isinstance(value, Struct):  # some are hidden from the garbage collector
            waiting += [getattr(value, name) for name in value.__struct_fields__]
        else:
            waiting += gc.get_referents(value)
    return found


def is_mutable(value: object) -> bool:
    if isinstance(value, Struct):
        return not value.__struct_config__.frozen
    plain = NoneType | int | float | str | bytes | tuple | frozenset | BuiltinFunctionType
    return value is not UNSET and not isinstance(value, plain)


def fields(value: object) -> list[str]:
    slots = [name for base in type(value).__mro__ for name in getattr(base, "__slots__", ())]
    return [name for name in slots if hasattr(value, name)]


def attributes(objects: dict[int, object]) -> Counter[tuple[type, str]]:
    owners = filter(is_mutable, objects.values())
    return Counter((type(one), name) for one in owners for name in fields(one))


@pytest.mark.parametrize("seed", SEEDS)
def test_a_copy_has_every_field_and_shares_nothing_mutable(seed: int):
    run = random_run(seed)._simulation
    monitor = run.checks.update_monitor()
    original = reachable(run.world, monitor)
    world, _ = savepoints.copy_world(run.world, Trace(()))
    copied = reachable(world, copy_state(monitor))
    shared = (original.keys() & copied.keys()) - {id(run.world.scenario.logs)}
    assert [original[key] for key in shared if is_mutable(original[key])] == []
    assert attributes(copied) == attributes(original)


def test_scheduled_actions_stay_scheduled_unless_they_are_undone():
    cluster = busy(config=Config(delay_quantiles=(0, 0.1, 1)))
    cluster.act(act.Crash(2_000, "S1"))
    cluster.run_to(3_000)
    assert not checked_fork(cluster, 1_900).servers["S1"].alive
    undone = checked_fork(cluster, 3_000, without={1})
    assert undone.servers["S1"].alive
    assert checked_fork(undone, 1_900).servers["S1"].alive


def test_an_action_that_was_refused_later_is_tried_again():
    cluster = busy()
    cluster.act(act.Crash(2_000, "S1"))
    cluster.run_to(1_900)
    cluster.crash("S1")
    with pytest.raises(ControlError):
        cluster.run_to(3_000)
    cluster.run_to(3_000)
    assert checked_fork(cluster, 1_800).scenario.actions[-1] == act.Crash(2_000, "S1")
    checked_fork(cluster, 3_000)


def test_actions_at_the_instant_of_a_savepoint_are_taken_once():
    cluster = busy(config=Config(delay_ms=(0, 0), sync_ms=0))
    for number in range(30):
        cluster.submit(f"SET x {number}")
    assert cluster._simulation.savepoints[-1].world.now_ms == 1_000
    cluster.run_for(1)
    checked_fork(cluster, 1_000, without={1})
    checked_fork(checked_fork(cluster, 1_001), 1_001)
    checked_fork(replayed(cluster), 1_001)


def test_an_action_scheduled_for_the_instant_of_a_scenarios_action_keeps_its_order():
    recorded = busy()
    recorded.crash("S1")
    cluster = Cluster.from_scenario(recorded.scenario)
    cluster.act(act.Crash(1_000, "S2"))
    cluster.run_to(1_000)
    assert_equal_runs(cluster.fork(), cluster)
    checked_fork(cluster, 1_000)


def test_a_held_message_keeps_its_id():
    cluster = busy()
    run_until_view(cluster, lambda view: view.messages)
    message = max(cluster.view.messages)
    cluster.hold_message(message)
    cluster.run_for(1_000)
    cluster.release_message(message)
    checked_fork(cluster, cluster.now_ms)


def test_a_fork_has_only_the_violations_of_its_own_past():
    cluster = busy()
    for server in cluster.server_ids:
        cluster.set_disk(server, loses_writes=True)
    cluster.run_to(2_000)
    for server in cluster.server_ids:
        cluster.crash(server)
        cluster.restart(server)
    cluster.run_to(4_000)
    assert checked_fork(cluster, 4_000).violations
    assert not checked_fork(cluster, 999).violations


def test_a_fork_checks_only_recent_events_again():
    cluster = busy()
    cluster.run_to(8_000)
    with patch.object(Monitor, "absorb", autospec=True, side_effect=Monitor.absorb) as absorb:
        cluster.fork()
    checked = sum(len(call.args[1]) for call in absorb.call_args_list)
    assert checked < len(cluster.trace) / 4


def my_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return election.answer_request_vote(me, request)


def counter(steps: list[int]) -> Cluster:
    """A run whose command adds the last of these steps, and whose invariant comes and goes."""

    def add(store: Store) -> None:
        store["count"] = store.get("count", 0) + steps[-1]

    invariants = {"is_low": lambda store: store["count"] % 40 < 20}
    cluster = Cluster(3, 2, commands=[add], invariants=invariants)
    cluster.start_workload(requests=["ADD", "GET count"], rate=80)
    cluster.act(act.Crash(900, "S1"))
    cluster.act(act.Restart(1_900, "S1"))
    cluster.run_to(2_000)
    return cluster


def test_forks_with_commands_and_invariants_equal_replays():
    fork = counter([1])
    for at_ms in (2_000, 2_400, 1_800, 1_000):
        fork = checked_fork(fork, at_ms)
    assert fork.violations


def test_a_changed_command_is_noticed_after_a_savepoint():
    steps = [1]
    cluster = counter(steps).fork()
    cluster.client().run("ADD")
    steps.append(2)
    with pytest.raises(RuleError, match="ADD"):
        cluster.fork()


def test_swapped_rules_are_replayed_from_the_savepoint_before_the_swap():
    cluster = busy()
    cluster.swap_rules(Rules(answer_request_vote=my_vote))
    cluster.run_to(2_000)
    assert begin_fork(cluster, 2_000).now_ms <= 1_000
    assert begin_fork(cluster, 2_000, reference=Rules()).now_ms == 0
    checked_fork(cluster, 2_000)


@pytest.mark.parametrize(
    "options",
    [
        {"rules": Rules(answer_request_vote=my_vote)},
        {"checks": "full"},
        {"trace": False},
    ],
)
def test_runs_that_cannot_be_copied_are_replayed_from_the_start(options: dict[str, Any]):
    cluster = busy(**options)
    assert begin_fork(cluster, 1_000).now_ms == 0
    assert cluster.fork().totals == cluster.totals


@pytest.mark.parametrize("checks", [True, False, "full"])
def test_a_fork_shares_the_past_but_does_not_keep_the_future(checks: Any):
    cluster = busy(checks=checks)
    cluster.run_to(2_000)
    cluster.trace.view()
    fork = cluster.fork(1_000)
    assert fork.trace.inherited == len(fork.trace)
    assert all(mine is theirs for mine, theirs in zip(fork.trace, cluster.trace, strict=False))
    assert fork.trace.view_after(KEYFRAME_EVERY) is cluster.trace.view_after(KEYFRAME_EVERY)
    parts = [weakref.ref(part) for part in (cluster, cluster.trace, cluster._simulation.world)]
    last = cluster.trace[-1]
    del cluster
    gc.collect()
    assert [part() for part in parts] == [None] * 3
    assert not any(isinstance(holder, list) for holder in gc.get_referrers(last))


def test_old_savepoints_are_thinned_evenly(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(simulation, "MAX_SAVEPOINTS", 10)
    cluster = busy()
    cluster.run_for(10_000)
    positions = [savepoint.position for savepoint in cluster._simulation.savepoints]
    assert len(positions) == 10
    assert max(end - start for start, end in pairwise([0, *positions])) < len(cluster.trace) / 4


def test_copies_of_large_disks_do_not_pile_up(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(savepoints, "COPY_BYTES_PER_EVENT", COPY_BYTES_PER_EVENT)
    cluster = busy()
    cluster.submit(f"SET large {'x' * 100_000}")
    cluster.run_for(3_000)
    worlds = [savepoint.world for savepoint in cluster._simulation.savepoints]
    copied_bytes = sum(disk.used_bytes for world in worlds for disk in world.disks.values())
    assert copied_bytes < 300 * len(cluster.trace)
    checked_fork(cluster, cluster.now_ms)


@pytest.mark.slow
def test_an_interrupt_leaves_usable_savepoints():
    def run_and_fork(cluster: Cluster) -> None:
        cluster.run_for(600)
        cluster.fork()

    measured = busy()
    run_and_fork(busy())  # fills the caches, which would add lines
    lines = lines_of(lambda: run_and_fork(measured))
    for line in sample(range(1, lines, lines // 15 + 1), every=3, start=2):
        cluster = busy()
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            run_and_fork(cluster)
        checked_fork(cluster, cluster.now_ms)

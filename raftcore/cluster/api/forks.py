"""Creates a fork of a run, and checks that it has repeated the past."""

import weakref
from collections.abc import Collection
from contextlib import suppress
from functools import partial
from math import inf
from typing import TYPE_CHECKING

from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore.cluster.api.handle import ClusterHandle, cluster_of, simulation_of
from raftcore.cluster.engine.fork_point import ForkPoint, has_same_past
from raftcore.cluster.engine.requests import actions_after_undo, actions_for_fork
from raftcore.cluster.engine.run_relations import live_targets
from raftcore.cluster.engine.simulation import Simulation
from raftcore.consensus.rule_table import Rules
from raftcore.errors import (
    ConfigError,
    RaftLabError,
    RuleError,
)
from raftcore.formats.scenario import Scenario
from raftcore.trace.handle import fixed_run
from raftcore.user_code.determinism import different_past_message, nondeterministic_node
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.times import precise_time
from raftcore.vocabulary.validation import check_time

if TYPE_CHECKING:
    from raftcore.cluster.api.cluster import Cluster


def begin_fork(
    cluster: Cluster, at_ms: float, without: Collection[int] = (), reference: Rules | None = None
) -> Cluster:
    """Create a fork at a savepoint or at time 0. Its `run_to(at_ms)` then replays the rest.

    Args:
        cluster: The run to fork.
        at_ms: The simulated time at which to fork.
        without: For an Undo, the actions to leave out, as positions in `requested_actions`.
            Unlike another fork, an Undo keeps the actions that are requested after `at_ms`.
        reference: Rules to compare the custom ones with; by default the same as in `cluster`.

    Raises:
        ConfigError: The time is outside the run.
    """
    at_ms = check_time("fork at", at_ms)
    cluster = fixed_run(cluster)
    if at_ms > cluster.now_ms:
        raise ConfigError(
            f"can't fork at {precise_time(at_ms)}: the run has only reached "
            f"{precise_time(cluster.now_ms)}"
        )
    simulation = simulation_of(cluster)
    if reference is None:
        reference = simulation.initial_rules.reference
    with simulation.lock:  # another thread may act, and swap the rules
        functions = simulation.world.rules.functions
        programs = simulation.world.rules.programs
        inherited_requests = actions_for_fork(simulation.requested_actions, at_ms, without)
        later_requests = []
        if without:
            later_requests = actions_after_undo(
                simulation.requested_actions, simulation.planned_requests, at_ms, without
            )
        savepoints = simulation.savepoints_for_fork(at_ms, without)
        # An Undo keeps the later actions, so the numbers that were drawn for them stay used.
        drawn_ms = inf if without else at_ms
        randoms = {
            name: random.fork(drawn_ms) for name, random in simulation.caller_randoms.items()
        }
    rules = replace(
        simulation.initial_rules, functions=functions, programs=programs, reference=reference
    )
    with unattended():
        fork = cluster.from_scenario(
            simulation.world.scenario, rules, trace=simulation.has_trace, checks=cluster.checks
        )
        simulation_of(fork).begin_replay(
            simulation, savepoints, inherited_requests + later_requests
        )
    simulation_of(fork).caller_randoms = randoms
    relations = simulation_of(fork).relations
    find_parent = partial(_cluster_unless_freed, type(cluster), weakref.ref(simulation))
    relations.origin = ForkPoint(find_parent, at_ms, len(inherited_requests))
    relations.replay_parent = cluster
    with simulation.lock:
        forks = [*live_targets(simulation.relations.forks), simulation_of(fork)]
        simulation.relations.forks = [weakref.ref(run) for run in forks]
    return fork


def start_again(cluster: Cluster, size: int, config: Config) -> Cluster:
    """A new run with the cluster's seed and first rules, and empty logs. Raises RaftLabError."""
    simulation = simulation_of(cluster)
    return type(cluster)(
        size, cluster.scenario.seed, config, simulation.initial_rules, checks=cluster.checks
    )


def complete_fork(fork: ClusterHandle, parent: Cluster) -> None:
    """Check the replayed past, share it with the parent, and release the parent."""
    simulation = simulation_of(fork)
    _check_past(simulation, parent)
    if simulation.has_trace:
        simulation.require_trace().inherit_replayed(parent.trace)
    simulation.relations.replay_parent = None


def _check_past(fork: Simulation, parent: Cluster) -> None:
    """Raise RuleError if this fork differs from its origin. Only custom code can cause that."""
    parent_simulation = simulation_of(parent)
    with parent_simulation.lock:  # another thread may be running it
        differing_commands = fork.world.commands.differing_from(parent_simulation.world.commands)
    if differing_commands:
        # These custom commands had other results in the replay. Other custom code may have
        # caused that by giving them different entries, so the error names that code too.
        other_code = fork.world.custom_rules | fork.initial_rules.program_code()
        raise RuleError(different_past_message(other_code | differing_commands))
    custom_code = fork.world.custom_rules | fork.initial_rules.application_code()
    if not custom_code or not fork.has_trace:
        return
    if not has_same_past(fork.require_trace(), parent.trace, fork.world.now_ms):
        repeat = partial(repeat_run, type(parent), parent.scenario, fork.world.now_ms)
        raise RuleError(
            nondeterministic_node(fork.initial_rules, repeat) or different_past_message(custom_code)
        )


def _cluster_unless_freed(
    kind: type[Cluster], reference: weakref.ref[Simulation]
) -> Cluster | None:
    simulation = reference()
    return None if simulation is None else cluster_of(kind, simulation)


def replay_to(cluster: Cluster, at_ms: float) -> None:
    """Run to this time, leaving out the scheduled actions that are refused.

    In a run that a release has corrected, a saved action may no longer be possible.
    """
    simulation = simulation_of(cluster)
    while True:
        refused_count = len(simulation.refused_actions)
        try:
            cluster.run_to(at_ms)
        except RaftLabError:
            if len(simulation.refused_actions) == refused_count:
                raise
        else:
            return


@unattended()
def repeat_run(kind: type[Cluster], scenario: Scenario, until_ms: float, rules: Rulebook) -> None:
    """Repeat a run just to call its custom code again. Any error that it raises is ignored."""
    with suppress(Exception), kind.from_scenario(scenario, rules, checks=False) as cluster:
        cluster.run_to(until_ms)

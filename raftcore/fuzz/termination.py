"""Checks that client programs which finish without faults also finish after the faults end.

A program may be endless or slow on purpose. So a run without faults shows which programs finish,
and how long they take.

Throughout, `needed_ms` maps the name of each program that finishes without faults to the time that
it takes then.
"""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore.checks.liveness.convergence import convergence_limit_ms
from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import AnyRules, Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.state.program_state import ProgramState, describe_waits
from raftcore.errors import RuleError
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.application import SETUP_CLIENT, TERMINATION, programs_in
from raftcore.fuzz.liveness.liveness_after_heal import has_faults, heal_all
from raftcore.fuzz.runs.application_runs import STALLS_MS
from raftcore.fuzz.sent_commands import sent_commands
from raftcore.statemachine.command_text import format_command
from raftcore.trace.trace import Trace
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import StartWorkload, Submit
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.regions import farthest_client_ms, farthest_server_ms

PATIENCE_MS = max(STALLS_MS)
"""How long a correct program may wait, for example until a lease expires."""

MAX_COMMANDS = 1_000
"""Programs count as endless if they need more commands than this, or more than PATIENCE_MS."""

TRIAL_SEEDS = range(3)
"""The seeds of the runs without faults. A deadlock may depend on the order of commands."""

SLOWDOWN = 10
"""How many times longer than without faults a program may take, in addition to PATIENCE_MS."""

LONGEST_BACKOFF_MS = 60_000
"""A program that sleeps longer than this may only be backing off, so its run has no verdict."""

RECOVERY_MS = 1_500
"""Time for the clients to find the leader and to retry."""

MAX_EVENTS = 100_000
"""How many events after the faults are searched for the moment at which programs got stuck."""

SLICE_MS = 100.0
"""The simulated time between two checks of whether the programs have finished."""


class Unfinished(NamedTuple):
    """Programs that should have finished.

    Attributes:
        scenario: The run up to the end of its faults.
        names: The names of the programs.
    """

    violation: Violation
    scenario: Scenario
    names: tuple[str, ...]


class TerminationResult(NamedTuple):
    """The verdict on the programs of one run.

    Attributes:
        is_exercised: Whether any program was expected to finish.
        unfinished: The programs that were expected to finish, but did not.
        endless: The names of the programs that don't finish with this seed even without faults.
    """

    is_exercised: bool
    unfinished: Unfinished | None = None
    endless: frozenset[str] = frozenset()


def check_termination(cluster: Cluster, is_patient: bool) -> TerminationResult:
    """Heal the cluster, and let its programs finish.

    With `is_patient`, programs get more than PATIENCE_MS to finish. That is too slow for the many
    replays of the shrinker, which therefore waits only briefly, and confirms its result later.

    Once a program has raised an exception, the check does not apply, since the others may be
    waiting for that one.
    """
    cluster.run_for(0)  # as in a replay, the check sees all that happens at this time
    programs = programs_of(cluster)
    if any(program.raised for program in programs):
        return TerminationResult(False)
    if not any(program.is_unfinished for program in programs):
        return TerminationResult(True)
    if cluster.config.bandwidth_mbps:  # overload can outlast the faults, so no time limit holds
        return TerminationResult(False)
    needed_ms = _times_without_faults(cluster)
    result = _check_expected(cluster, needed_ms, is_patient)
    running_names = frozenset(program.name for program in programs if program.is_unfinished)
    return result._replace(endless=running_names.difference(needed_ms))


def _check_expected(
    cluster: Cluster, needed_ms: dict[str, float], is_patient: bool
) -> TerminationResult:
    """Check the programs that finish within `needed_ms` in a run without faults."""
    if not needed_ms:
        return TerminationResult(False)

    if has_faults(cluster):  # or a counterexample would end with a needless step
        heal_all(cluster)
    scenario = cluster.scenario
    healed_ms = scenario.actions[-1].at_ms
    usual_ms = max(needed_ms.values())
    _run_while(cluster, lambda: not cluster.leader, convergence_limit_ms(cluster.config))
    # First wait briefly: for the election, twice the usual time, and the clients' recovery.
    waited_ms = cluster.now_ms - healed_ms + 2 * usual_ms + RECOVERY_MS
    late_programs = _run_programs(cluster, needed_ms, healed_ms + waited_ms)
    if not late_programs:
        return TerminationResult(True)
    stuck_ms = _last_progress_ms(cluster, needed_ms, healed_ms)
    programs = programs_of(cluster)

    if is_patient:
        waited_ms = _limit_ms(usual_ms)
        rules = simulation_of(cluster).world.rules
        # a copy without a trace is several times faster
        with Cluster.from_scenario(scenario, rules, checks=False, trace=False) as copy:
            copy.run_to(healed_ms)
            late_programs = _run_programs(copy, needed_ms, healed_ms + waited_ms)
            programs = programs_of(copy)
            if any(program.raised for program in programs):
                cluster.run_to(max(cluster.now_ms, copy.now_ms))  # so that the hunt reports it
        if not late_programs:
            return TerminationResult(True)
        longest_sleep_ms = max(program.longest_sleep_ms for program in late_programs)
        may_be_backing_off = longest_sleep_ms > max(usual_ms, LONGEST_BACKOFF_MS)
        if may_be_backing_off:
            return TerminationResult(False)

    names = tuple(sorted({program.name for program in late_programs}))
    since_text = (
        "the start" if isinstance(scenario.actions[-1], StartWorkload) else "the faults ended"
    )
    sentence = (
        f"{', '.join(names)} finished within {usual_ms:,.0f} ms in a run without faults, but here "
        f"not within {waited_ms / 1_000:,.0f} s after {since_text}: {describe_waits(programs)}"
    )
    violation = Violation(TERMINATION, stuck_ms, sentence, (), ())
    cluster.run_for(SLICE_MS)  # later actions must not become part of the counterexample
    return TerminationResult(True, Unfinished(violation, scenario, names))


@unattended()
def stuck_since_ms(scenario: Scenario, rules: AnyRules) -> float | None:
    """When the programs of a deadlock made their last progress, or None if they stay busy.

    That may be long after the faults, for example if a program backs off or a lease expires.
    """
    healed_ms = scenario.actions[-1].at_ms
    with Cluster.from_scenario(scenario, rules, checks=False) as cluster:
        cluster.run_to(healed_ms)
        needed_ms = _times_without_faults(cluster)
        limit_ms = _limit_ms(max(needed_ms.values(), default=0.0))
        max_events = len(cluster.trace) + MAX_EVENTS
        _run_while(cluster, lambda: len(cluster.trace) < max_events, limit_ms)
        progress_ms = _last_progress_ms(cluster, needed_ms, healed_ms)
        # The programs count as stuck if they made no progress in the later half of this time.
        is_stuck = cluster.now_ms - progress_ms > progress_ms - healed_ms
    return progress_ms if is_stuck else None


def programs_of(cluster: Cluster) -> list[ProgramState]:
    return simulation_of(cluster).world.programs


def expected_to_finish(cluster: Cluster) -> tuple[list[ClientId], float]:
    """The clients whose programs must finish after the faults, and how long they may take."""
    needed_ms = _times_without_faults(cluster)
    clients = [program.client for program in programs_of(cluster) if program.name in needed_ms]
    return clients, _limit_ms(max(needed_ms.values(), default=0.0))


def _limit_ms(usual_ms: float) -> float:
    return SLOWDOWN * usual_ms + PATIENCE_MS


@unattended()
def endless_programs(
    rules: Rulebook, start: StartWorkload, setup: Sequence[Command], config: Config | None
) -> set[str]:
    """The names of the programs that finish in none of a few runs without faults."""
    names = set(start.programs or ())
    for seed in TRIAL_SEEDS:
        try:
            needed_ms = _time_programs(rules, start, setup, seed, config or Config())
        except RuleError:  # the hunt's own runs report it, with a seed
            return set()
        names -= needed_ms.keys()
        if not names:
            break
    return names


def _times_without_faults(cluster: Cluster) -> dict[str, float]:
    scenario = cluster.scenario
    start = programs_in(scenario)
    assert start is not None  # the cluster has programs
    setup = [
        action.command
        for action in scenario.actions
        if isinstance(action, Submit) and action.client == SETUP_CLIENT
    ]
    rules = simulation_of(cluster).world.rules
    return _time_programs(rules, start, setup, scenario.seed, scenario.config)


def _time_programs(
    rules: Rulebook, start: StartWorkload, setup: Sequence[Command], seed: int, config: Config
) -> dict[str, float]:
    """How long each program takes on one server without faults, if all its clients finish."""
    rules = rules.with_correct_raft()
    # rare heartbeats make the run cheap
    config = replace(config, heartbeat_ms=900, election_timeout_ms=(2_000, 4_000))
    if config.regions:  # the one server stands for a leader in the worst place
        distance_ms = farthest_client_ms(config) + farthest_server_ms(config)
        delay_ms = tuple(distance_ms + bound_ms for bound_ms in config.delay_ms)
        config = replace(config, delay_ms=delay_ms, regions=(), round_trips_ms=())
    with Cluster(
        size=1, seed=seed, config=config, rules=rules, checks=False, trace=False
    ) as cluster:
        simulation = simulation_of(cluster)
        _run_while(cluster, lambda: not cluster.leader)  # or the setup might time out
        operations = [simulation.submit(command, client=SETUP_CLIENT) for command in setup]
        _run_while(cluster, lambda: not all(operation.answer for operation in operations))
        start_ms = cluster.now_ms
        cluster.act(replace(start, at_ms=start_ms))
        cluster.run_for(0)
        programs = programs_of(cluster)
        _run_while(
            cluster,
            lambda: (
                any(program.is_unfinished for program in programs)
                and simulation.world.workload_commands <= MAX_COMMANDS
            ),
        )
    endless_names = {
        program.name for program in programs if program.is_unfinished or program.raised
    }
    needed_ms: dict[str, float] = {}
    for program in programs:
        if program.name not in endless_names and program.ended_ms is not None:
            needed_ms[program.name] = max(
                needed_ms.get(program.name, 0.0), program.ended_ms - start_ms
            )
    return needed_ms


def _run_while(
    cluster: Cluster, condition: Callable[[], bool], limit_ms: float = PATIENCE_MS
) -> None:
    end_ms = cluster.now_ms + limit_ms
    while cluster.now_ms < end_ms and condition():
        cluster.run_for(SLICE_MS)


def _run_programs(cluster: Cluster, names: Collection[str], until_ms: float) -> list[ProgramState]:
    """Run until these programs have finished, and return those that have not.

    The result is empty if any program raises an exception.
    """
    while True:
        programs = programs_of(cluster)
        if any(program.raised for program in programs):
            return []
        late_programs = [
            program for program in programs if program.is_unfinished and program.name in names
        ]
        if not late_programs or cluster.now_ms >= until_ms:
            return late_programs
        cluster.run_to(min(cluster.now_ms + SLICE_MS, until_ms))


def _last_progress_ms(cluster: Cluster, names: Collection[str], healed_ms: float) -> float:
    """The time after which these programs change nothing, and their answers only repeat."""
    clients = {program.client for program in programs_of(cluster) if program.name in names}
    start_ms = max(healed_ms, _last_change_ms(cluster.trace, clients))
    first_answer_ms: dict[object, float] = {}
    for event in cluster.trace:
        if type(event) is Completed and event.client in clients and event.at_ms >= start_ms:
            answer = event.client, format_command(event.command), event.ok, event.value
            first_answer_ms.setdefault(answer, event.at_ms)
    return max(first_answer_ms.values(), default=start_ms)


def _last_change_ms(trace: Trace, clients: Collection[ClientId]) -> float:
    """When a command of these clients last gave a key a different value."""
    executions = [
        (execution.position, command.invoked.client, execution.changes)
        for command in sent_commands(trace)
        for execution in command.executions.values()
    ]
    store: dict[str, str | None] = {}
    change_ms = 0.0
    for position, client, changes in sorted(executions):
        if client in clients and any(store.get(key) != value for key, value in changes):
            change_ms = trace[position].at_ms
        store.update(changes)
    return change_ms

"""What a hunt needs for a user's own commands, invariants and client programs.

A hunt is a search for bugs with random runs. The user's code is called the "application" here.

Setup commands prepare the store, such as a bank's accounts. Later commands may rely on them, so the
setup runs before any fault, and shrinking must not remove any of it.
"""

from collections.abc import Sequence
from contextlib import suppress

from raftcore.checks.invariants.commands import CLIENT_PROGRAMS, DeterministicCommands
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ConfigError, RuleError
from raftcore.formats.scenario import Scenario
from raftcore.statemachine.command_text import format_command, parse_commands
from raftcore.trace.trace import Trace
from raftcore.user_code.applications.client_programs import AnyPrograms
from raftcore.user_code.applications.commands import CommandSet
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import StartWorkload, Submit
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.events import Called, Completed, InvariantChecked, Invoked

SETUP_CLIENT = "C100"

TERMINATION = "Termination"
"""The property that programs which finish without faults also finish after them."""


def checked_commands(argument: str, value: object, rulebook: Rulebook) -> tuple[Command, ...]:
    """Parse the argument `setup` or `requests`. Raises ConfigError or CommandError."""
    application = rulebook.application_names()
    commands = parse_commands(argument, value, application.commands if application else ())
    CommandSet(rulebook.commands, rulebook.timeout_s).check_all(commands)
    return commands


def checked_programs(workload: AnyPrograms, clients: int | None) -> StartWorkload | None:
    """The action that starts these client programs, or None without any. Raises ConfigError."""
    if workload is None:
        if clients is not None:
            raise ConfigError("clients needs a client program to run, such as workload=worker")
        return None
    # A throwaway cluster validates the arguments, and builds the action.
    with Cluster(size=1) as cluster:
        cluster.start_workload(workload, clients=clients)
        return programs_in(cluster.scenario)


def programs_in(scenario: Scenario) -> StartWorkload | None:
    """The action that starts the client programs, if there is one."""
    starts = (action for action in scenario.actions if isinstance(action, StartWorkload))
    return next((start for start in starts if start.programs), None)


def has_application(scenario: Scenario) -> bool:
    """Whether the run has custom commands, invariants or client programs."""
    return bool(scenario.application or scenario.programs)


def custom_properties(rulebook: Rulebook) -> list[str]:
    """The names of the properties that only a run with this application has."""
    names = list(rulebook.invariants)
    if rulebook.commands:
        names.append(DeterministicCommands.name)
    if rulebook.programs:
        names += [CLIENT_PROGRAMS, TERMINATION]
    return names


def exercised_custom_properties(cluster: Cluster) -> list[str]:
    """The names from `custom_properties` that this run has exercised."""
    names = {CLIENT_PROGRAMS} if cluster.scenario.programs else set()
    called_indexes: set[Index] = set()
    for event in cluster.trace:
        if type(event) is InvariantChecked:
            names.add(event.name)
        elif type(event) is Called:
            # determinism is tested only once a second call can be compared with the first
            if event.index in called_indexes:
                names.add(DeterministicCommands.name)
            called_indexes.add(event.index)
    return sorted(names)


def first_exception(trace: Trace) -> str | None:
    """The description of the first exception in a custom command, or None."""
    return next((event.value for event in trace if type(event) is Called and event.raised), None)


def run_setup(cluster: Cluster, commands: Sequence[Command]) -> None:
    """Run the commands in order. Raises RuleError if one fails and no violation explains that."""
    if not commands:
        return
    operations = [
        simulation_of(cluster).submit(command, client=SETUP_CLIENT) for command in commands
    ]
    limit_ms = len(commands) * cluster.config.client_limit_ms
    with suppress(ConditionNotReached):
        run_until_view(cluster, lambda _: operations[-1].answer is not None, limit_ms, {Completed})
    if simulation_of(cluster).violations:
        return
    for operation in operations:
        subject = f"the setup command {format_command(operation.command)}"
        if operation.answer is None or operation.answer.ok is None:
            raise RuleError(f"{subject} got no answer, although there were no faults")
        if not operation.answer.ok:
            raise RuleError(
                f"{subject} must succeed, but it failed with {operation.answer.value!r}"
            )


def count_steps(cluster: Cluster, until_ms: float) -> int:
    """The number of commands that clients began, and of faults, up to this time."""
    actions = cluster.scenario.until(until_ms).actions
    faults = sum(not isinstance(action, Submit | StartWorkload) for action in actions)
    commands = sum(type(event) is Invoked and event.at_ms <= until_ms for event in cluster.trace)
    return commands + faults


def count_setup(trace: Trace) -> int:
    """The number of setup commands that succeeded before any other client began."""
    count = 0
    for event in trace:
        if type(event) is Invoked and event.client != SETUP_CLIENT:
            break
        if type(event) is Completed and event.ok:
            count += 1
    return count

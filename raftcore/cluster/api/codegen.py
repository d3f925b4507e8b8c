"""Writes a run as Python for a notebook cell or a test file.

Each action becomes one line. A test ends with assertions about the run's outcome.

The run may come from a file that somebody else wrote, so nothing in it may turn into code. Values
are written with `repr`, comments have only printable characters, and `CustomRule` accepts only
valid Python names. Rules from other packages are imported only if the run is `trusted`.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from typing import Any, TypeAlias

from msgspec import NODEFAULT, UNSET, json
from msgspec.structs import fields, replace

from raftcore.cluster.api.servers import ClusterState, ServerState
from raftcore.cluster.clients.client_calls import result_of
from raftcore.cluster.state.lease_reads import lacks_lease, workload_lacks_lease
from raftcore.formats.scenario import Scenario
from raftcore.statemachine.command_text import format_command
from raftcore.trace.view import ClusterView
from raftcore.user_code.common.rule_code import (
    ProgramSources,
    Reference,
    RuleNames,
    commands_code,
    invariants_code,
    node_code,
    rules_code,
    table_code,
)
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.actions import Action, method_name
from raftcore.vocabulary.commands import Cas, Command, Delete, ReadMode, Set
from raftcore.vocabulary.config import Config, changed_settings
from raftcore.vocabulary.custom_rule import NODE, SERVER_CLASS
from raftcore.vocabulary.events import Completed, outcome_of

INDENT = "    "

Refused: TypeAlias = Mapping[int, type[Exception]]
"""The error with which each action may be refused, by the action's position in the scenario."""

NONE_REFUSED: Refused = {}


def as_code(
    scenario: Scenario,
    now_ms: float,
    trusted: bool = False,
    state_invariants: bool = False,
    reference: Reference = None,
    refused: Refused = NONE_REFUSED,
    programs: ProgramSources = None,
) -> str:
    """Lines of Python that repeat the run up to now.

    Args:
        scenario: The run's settings and actions.
        now_ms: The time at which the code stops.
        trusted: Whether to import the run's rules even if they come from other packages.
        state_invariants: Whether the run had `checks="full"`.
        reference: The rules with which the run compared its custom ones.
        refused: The errors that actions may raise, by position in the scenario.
        programs: Where the client programs are defined. A scenario has only their names.
    """
    names = RuleNames(trusted, reference, programs)
    errors = {error.__name__ for error in refused.values()}
    lines = ["from contextlib import suppress"] if refused else []
    lines += import_lines(scenario, ["Cluster", *errors], names)
    lines.append("")
    lines += _run_lines(scenario, now_ms, names, state_invariants, refused)
    return "\n".join(lines) + "\n"


def as_test(
    scenario: Scenario,
    now_ms: float,
    view: ClusterView,
    trusted: bool = False,
    state_invariants: bool = False,
    reference: Reference = None,
    programs: ProgramSources = None,
) -> str:
    """Generate a pytest test that repeats the run and asserts its outcome. See `as_code`."""
    names = RuleNames(trusted, reference, programs)
    head = [
        *import_lines(scenario, ["Cluster"], names),
        "",
        "",
        f"def test_{_outcome(view)}_at_{now_ms:.0f}_ms() -> None:",
    ]
    has_workload = any(isinstance(action, act.StartWorkload) for action in scenario.actions)
    operations = {} if has_workload else _latest_operations(scenario, view)
    body = [
        *_run_lines(scenario, now_ms, names, state_invariants, operation_positions=operations),
        "",
        *_assertions(view),
        *(_workload_assertions(view) if has_workload else _operation_assertions(operations)),
    ]
    return "\n".join([*head, *(INDENT + line if line else "" for line in body)]) + "\n"


# ---- the run


def import_lines(scenario: Scenario, names: list[str], rule_names: RuleNames) -> Iterator[str]:
    """The imports for these raftcore names and for the scenario's Config and rules."""
    changed_settings = _changed_settings(scenario)
    swaps = [action for action in scenario.actions if isinstance(action, act.SwapRules)]
    custom_rules = [
        *scenario.rules,
        *(rule for action in swaps for rule in action.rules),
        *(rule_names.reference or ()),
    ]
    uses_rules_class = (
        bool(swaps)
        or rule_names.reference is not None
        or any(rule.rule not in (SERVER_CLASS, NODE) for rule in scenario.rules)
    )
    has_rulebook = rules_code(scenario.rules, rule_names).startswith("Rulebook(")
    is_replayed = _has_refused_workload(scenario)
    is_used = {
        "Config": bool(changed_settings) and not is_replayed,
        "Scenario": is_replayed,
        "Rulebook": has_rulebook,
        "Rules": uses_rules_class,
    }
    imported_names = sorted([*names, *(name for name in is_used if is_used[name])])
    if imported_names:
        yield f"from raftcore import {', '.join(imported_names)}"
    bare_kinds = {type(scenario.actions[position]) for position in _bare_positions(scenario)}
    if bare_kinds and not is_replayed:
        kind_names = sorted(kind.__name__ for kind in bare_kinds)
        yield f"from raftcore.actions import {', '.join(kind_names)}"
    yield from dict.fromkeys(map(rule_names.definition, custom_rules))
    functions = [*(command.source for command in scenario.commands), *scenario.invariants]
    yield from dict.fromkeys(map(rule_names.function_definition, functions))
    yield from map(rule_names.program_definition, scenario.programs)


def _run_lines(
    scenario: Scenario,
    now_ms: float,
    rule_names: RuleNames,
    state_invariants: bool,
    refused: Refused = NONE_REFUSED,
    operation_positions: Collection[int] = (),
) -> Iterator[str]:
    """The lines that create the cluster and repeat its actions.

    The Submit actions at `operation_positions` are assigned to variables, for later assertions.
    """
    variables = _operation_variables(operation_positions)
    checks = ['checks="full"'] if state_invariants else []
    if _has_refused_workload(scenario):
        yield from _replay_lines(scenario, now_ms, rule_names, checks)
        return
    yield f"cluster = Cluster({', '.join([*cluster_arguments(scenario, rule_names), *checks])})"
    bare_positions = _bare_positions(scenario)
    clock_ms = 0.0
    for position, action in enumerate(scenario.actions):
        if action.at_ms > clock_ms:
            clock_ms = action.at_ms
            yield f"cluster.run_to({clock_ms!r})"
        if position in bare_positions:
            call = f"cluster.{_act_call(action)}"
        else:
            call = f"cluster.{_action_call(action, rule_names)}"
        if position in refused:
            yield f"with suppress({refused[position].__name__}):  # not possible with correct rules"
            yield INDENT + call
        elif position in variables:
            yield f"{variables[position]} = {call}"
        else:
            yield call
    # In a network without delays, many events may follow the last action at the same time.
    if now_ms > clock_ms or scenario.actions:
        yield f"cluster.run_to({now_ms!r})"


def _replay_lines(
    scenario: Scenario, now_ms: float, rule_names: RuleNames, checks: list[str]
) -> Iterator[str]:
    """Lines that repeat the scenario as a whole, for a run that calls can't make."""
    arguments = ["scenario", *_code_arguments(scenario, rule_names), *checks]
    if scenario.programs:
        programs = (f"{name!r}: {rule_names.of_program(name)}" for name in scenario.programs)
        arguments.append(f"workload={{{', '.join(programs)}}}")
    yield "# start_workload would refuse the lease reads of this run, which has no leader guard."
    yield f"scenario = Scenario.from_json({json.format(scenario.to_json(), indent=0)!r})"
    yield f"cluster = Cluster.from_scenario({', '.join(arguments)})"
    yield f"cluster.run_to({now_ms!r})"


def cluster_arguments(scenario: Scenario, rule_names: RuleNames) -> Iterator[str]:
    """The arguments of Cluster: size, seed, and what differs from the defaults."""
    yield f"size={scenario.size}"
    yield f"seed={scenario.seed}"
    changed_settings = _changed_settings(scenario)
    if changed_settings:
        yield f"config=Config({_keywords(changed_settings)})"
    if scenario.logs:
        yield f"logs={scenario.logs}"
    if scenario.term:
        yield f"term={scenario.term}"
    yield from _code_arguments(scenario, rule_names)


def _code_arguments(scenario: Scenario, rule_names: RuleNames) -> Iterator[str]:
    """The arguments of Cluster that pass the user's own code."""
    rules = rules_code(scenario.rules, rule_names)
    if rules:
        yield f"rules={rules}"
    if node := node_code(scenario.rules, rule_names):
        yield f"node={node}"
    if scenario.commands:
        yield f"commands={commands_code(scenario.commands, rule_names)}"
    if scenario.invariants:
        yield f"invariants={invariants_code(scenario.invariants, rule_names)}"


def settings_code(scenario: Scenario) -> str:
    """The settings and the initial state that differ from the defaults, as keyword arguments."""
    settings = _changed_settings(scenario)
    if scenario.logs:
        settings["logs"] = scenario.logs
    if scenario.term:
        settings["term"] = scenario.term
    return _keywords(settings)


def _changed_settings(scenario: Scenario) -> dict[str, object]:
    """The settings that differ from the defaults, except those that Cluster sets itself."""
    settings = changed_settings(scenario.config)
    for name in ("regions", "round_trips_ms"):
        if name in settings:
            settings[name] = dict(getattr(scenario.config, name))
    # Cluster overrides these two settings when it runs another Raft.
    if any(rule.rule == NODE for rule in scenario.rules):
        settings.pop("leader_guard", None)
        settings.pop("snapshot_chunk_bytes", None)
    return settings


def _keywords(values: Mapping[str, object]) -> str:
    return ", ".join(f"{name}={_value(value)}" for name, value in values.items())


def _value(value: object) -> str:
    return repr(value.value if isinstance(value, ReadMode) else value)


def _action_call(action: Action, rule_names: RuleNames) -> str:
    """The Cluster method call for this action, with optional fields passed by keyword."""
    method = method_name(type(action))
    if isinstance(action, act.Partition):
        return f"{method}({', '.join(repr(list(group)) for group in action.groups)})"
    if isinstance(action, act.Submit):
        return _submit_call(action)
    if isinstance(action, act.StartWorkload) and action.programs:
        programs = ", ".join(map(rule_names.of_program, action.programs))
        settings = act.given_fields(action, ("clients", "sticky_reads"))
        return f"{method}([{programs}], {_keywords(settings)})"
    arguments = []
    for field in fields(type(action))[1:]:  # the first one is at_ms
        value = getattr(action, field.name)
        if field.default is NODEFAULT:
            arguments.append(_argument(field.name, value, rule_names))
        elif value != field.default:
            arguments.append(f"{field.name}={_argument(field.name, value, rule_names)}")
    return f"{method}({', '.join(arguments)})"


def _with_configs(scenario: Scenario) -> Iterator[tuple[Action, Config]]:
    """Each action, with a Config that has the `reads` and the `leader_guard` in force."""
    config = Config(reads=scenario.config.reads, leader_guard=scenario.config.leader_guard)
    for action in scenario.actions:
        yield action, config
        if isinstance(action, act.SetConfig) and action.leader_guard is not UNSET:
            config = replace(config, leader_guard=action.leader_guard)


def _has_refused_workload(scenario: Scenario) -> bool:
    """Whether a workload makes lease reads without a guard, as files from before 2.0.0 can."""
    has_node = any(rule.rule == NODE for rule in scenario.rules)  # It reads in its own way.
    pairs = _with_configs(scenario)
    return not has_node and any(workload_lacks_lease(action, config) for action, config in pairs)


def _bare_positions(scenario: Scenario) -> set[int]:
    """The positions of the actions that their own method would refuse or change."""
    positions = set()
    for position, (action, config) in enumerate(_with_configs(scenario)):
        match action:
            case act.Submit() if lacks_lease(action.command, config):  # A hunt does so on purpose.
                positions.add(position)
            case act.SetConfig(pre_vote=False) if action.leader_guard is UNSET:
                positions.add(position)
    return positions


def _act_call(action: Action) -> str:
    if not isinstance(action, act.Submit):
        settings = act.given_fields(action, act.CHANGEABLE)
        return f"act(SetConfig({action.at_ms!r}, {_keywords(settings)}))"
    arguments = [action.at_ms, action.client, format_command(action.command), action.through]
    return f"act(Submit({', '.join(map(repr, arguments))}))"


def _submit_call(action: act.Submit) -> str:
    arguments = [repr(format_command(action.command)), f"client={action.client!r}"]
    if action.through is not None:
        arguments.append(f"through={action.through!r}")
    return f"submit({', '.join(arguments)})"


def _argument(field: str, value: Any, rule_names: RuleNames) -> str:
    if field == "requests":
        return repr([format_command(request) for request in value])
    return table_code(value, rule_names) if field == "rules" else repr(value)


# ---- assertions

MAX_ANSWERS = 8
"""How many of the latest answers to clients a test asserts."""

LONGEST_COMPARISON = 200
"""The most characters in an asserted value.

A longer store is asserted key by key, and a key with a longer value is left out.
"""

MAX_KEYS = 30
"""How many keys of a larger store a test asserts."""


def _outcome(view: ClusterView) -> str:
    """The run's outcome, as a part of a function's name."""
    if not view.leader:
        return "no_server_leads"
    return f"{view.leader.lower()}_leads_term_{view.servers[view.leader].current_term}"


def _assertions(view: ClusterView) -> Iterator[str]:
    if view.leader:
        yield f"assert cluster.leader == {view.leader!r}"
        best_informed_server = view.servers[view.leader]
    else:
        yield "assert cluster.leader is None"
        best_informed_server = max(view.servers.values(), key=lambda server: server.commit_index)
    # Deposed leaders may still believe that they lead, so assert those too.
    if any(server.id != view.leader for server in view.leaders):
        leader_terms = {server.id: server.current_term for server in view.leaders}
        yield "leaders = [server for server in cluster.servers.values() if server.role == 'leader']"
        yield f"assert {{server.id: server.term for server in leaders}} == {leader_terms}"
    yield from _log_assertions(ClusterState(view).servers[best_informed_server.id])


def _log_assertions(server: ServerState) -> Iterator[str]:
    """Assertions about this server's term, committed entries and store.

    The last entry's index and term determine all entries before it (Log Matching, §5.3).
    """
    # A Raft that does not report its commit index still reports what it has applied.
    index = server.commit_index or server.last_applied
    if not index:
        return
    name = server.id.lower()
    yield ""
    yield f"{name} = cluster.servers[{server.id!r}]"
    yield f"assert {name}.term == {server.term}"
    if server.commit_index:
        yield f"assert {name}.commit_index == {index}"
    else:
        yield f"assert {name}.last_applied == {index}"
    log = server.log
    if log and server.snapshot_index < index <= log[-1].index:
        yield f"assert {name}.log[{index}].term == {log[index].term}"
    yield from _store_assertions(f"{name}.kv_store", server.kv_store)


def _store_assertions(name: str, store: Mapping[str, object]) -> Iterator[str]:
    """Assertions about a store's contents. `name` is the expression that gives the store."""
    if len(repr(store)) <= LONGEST_COMPARISON:
        yield f"assert {name} == {store!r}"
        return
    yield f"assert len({name}) == {len(store)}"
    comparisons = [f"{name}[{key!r}] == {value!r}" for key, value in store.items()]
    short_comparisons = [text for text in comparisons if len(text) <= LONGEST_COMPARISON][:MAX_KEYS]
    for comparison in short_comparisons:
        yield f"assert {comparison}"
    if len(short_comparisons) < len(store):
        yield f"# This test asserts only {len(short_comparisons)} of these {len(store)} values."


def _latest_operations(scenario: Scenario, view: ClusterView) -> dict[int, Completed | None]:
    """The operations that a test asserts, by the position of their Submit in the scenario.

    The latest finished operations map to their answers. The last operation of each client that is
    still waiting maps to None.
    """
    # A client's nth Submit has the sequence number n.
    counts: Counter[str] = Counter()
    positions = {}
    for position, action in enumerate(scenario.actions):
        if isinstance(action, act.Submit):
            counts[action.client] += 1
            positions[action.client, counts[action.client]] = position
    operations: dict[int, Completed | None] = {}
    for answer in view.completed[-MAX_ANSWERS:]:
        operations[positions[answer.client, answer.sequence_num]] = answer
    for client in view.pending:
        operations[positions[client, counts[client]]] = None
    # `Cluster.act` returns no operation.
    bare_positions = _bare_positions(scenario)
    return {
        position: answer
        for position, answer in operations.items()
        if position not in bare_positions
    }


def _operation_variables(positions: Collection[int]) -> dict[int, str]:
    return {position: f"operation_{number}" for number, position in enumerate(sorted(positions), 1)}


def _operation_assertions(operations: Mapping[int, Completed | None]) -> Iterator[str]:
    if operations:
        yield ""
    for position, name in _operation_variables(operations).items():
        answer = operations[position]
        if answer is None:
            yield f"assert not {name}.done()"
            continue
        # The outcome comes first, since result() would wait for an answer that is late.
        yield f"assert {name}.outcome == {outcome_of(answer)!r}  # {_comment(answer.command)}"
        if answer.ok and not isinstance(answer.command, Set | Delete | Cas):
            result = result_of(answer)
            comparison = "is" if result is None or isinstance(result, bool) else "=="
            yield f"assert {name}.result() {comparison} {result!r}"


def _workload_assertions(view: ClusterView) -> Iterator[str]:
    """Assertions about the latest answers and the waiting clients of a workload.

    They read `cluster.view`, since the test has no variables for a workload's operations. `ok` is
    None where a client has given up.
    """
    if view.completed or view.pending:
        yield ""
    if view.completed:
        yield (
            "answers = [(done.client, done.ok, done.value) for done in "
            f"cluster.view.completed[-{MAX_ANSWERS}:]]"
        )
        yield "assert answers == ["
        for answer in view.completed[-MAX_ANSWERS:]:
            values = f"{answer.client!r}, {answer.ok}, {answer.value!r}"
            yield f"{INDENT}({values}),  # {_comment(answer.command)}"
        yield "]"
    if view.pending:
        yield f"assert sorted(cluster.view.pending) == {sorted(view.pending)}"


def _comment(command: Command) -> str:
    """The command in printable characters."""
    text = repr(format_command(command))[1:-1]  # without the quotes
    return text if len(text) <= 40 else f"{text[:39]}…"

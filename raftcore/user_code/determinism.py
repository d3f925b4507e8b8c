"""Finds custom rules that are not deterministic: a run with such a rule can't be repeated.

The run is repeated with every call recorded. The first call whose result differs is the culprit.

A rule's title is its name in error messages. A node is another Raft implementation, which is
checked in the same way. `repeat` is a function that runs the scenario again with a given rulebook.
"""

from collections.abc import Callable, Mapping
from functools import partial, wraps
from itertools import zip_longest
from typing import Any

from msgspec.structs import replace

from raftcore._support.source_lines import definition_place
from raftcore.consensus.state import NodeState
from raftcore.user_code.common.errors import rule_title
from raftcore.user_code.common.node_plugin import NodeStep
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.user_code.rulebook import Rulebook
from raftcore.user_code.rules.inferred_events import reported_state

NONDETERMINISTIC = "Nondeterministic rule"
"""The name of this problem in hunts and in the model checker."""

REPETITIONS = 10
"""How often a run is repeated, since a rule may differ in only a few of its calls."""

RuleCall = tuple[str, int]
"""The title of a rule, and a hash of what it returned and did to the state."""

Suspects = Mapping[str, Callable[..., Any]]
"""Custom rules by title, one of which is not deterministic."""


def nondeterministic_rule(rules: Rulebook, repeat: Callable[[Rulebook], object]) -> Suspects:
    """The first rule whose result changes when the run is repeated, if any."""
    if not any(table.custom for table in (rules.everywhere, *rules.by_server.values())):
        return {}
    first_calls = _recorded_calls(rules, repeat)
    for _ in range(REPETITIONS):
        for first_call, repeated_call in zip_longest(first_calls, _recorded_calls(rules, repeat)):
            if first_call != repeated_call:
                title, _ = first_call or repeated_call  # one is None if its run had fewer calls
                return {title: rules.custom_code()[title]}
    return {}


def nondeterministic_node(rules: Rulebook, repeat: Callable[[Rulebook], object]) -> str:
    """An error message for the first node whose output changes in a replay, or ""."""

    def recorded_steps() -> list[NodeStep]:
        steps: list[NodeStep] = []
        repeat(replace(rules, node_steps=steps))
        return steps

    first_steps = recorded_steps() if rules.nodes else []
    if not first_steps:
        return ""
    for _ in range(REPETITIONS):
        for first_step, repeated_step in zip(first_steps, recorded_steps(), strict=False):
            if first_step.input != repeated_step.input:  # the runs diverged before this step
                break
            if first_step.output != repeated_step.output:
                return _different_output_message(first_step, repeated_step)
    return ""


def _different_output_message(original: NodeStep, replayed: NodeStep) -> str:
    pairs = enumerate(zip_longest(original.output, replayed.output))
    first_difference = next(
        position
        for position, (original_char, replayed_char) in pairs
        if original_char != replayed_char
    )
    excerpt = slice(max(first_difference - 80, 0), first_difference + 40)
    return (
        f"{original.server}: {original.title} answered `…{replayed.output[excerpt]}…` in a replay, "
        f"where `…{original.output[excerpt]}…` was expected; a node must be deterministic: it may "
        "use only the lab's time and random numbers, and must not use threads or unordered sets "
        f"and maps. Its input was {original.input_text}"
    )


def nondeterminism_message(suspects: Suspects) -> str:
    """An error message that names the nondeterministic rule and where it is defined."""
    sentence = (
        f"{' or '.join(suspects)} is not deterministic, so this run can't be repeated; "
        "it may depend only on its arguments"
    )
    return _with_places(sentence, suspects)


def different_past_message(suspects: Suspects) -> str:
    """An error message for a fork whose past differs from that of its origin.

    Unlike a hunt, a fork may come long after its run began, when the code is no longer the same.
    """
    sentence = (
        f"{' or '.join(suspects)} gives different results than before, so this run can't be "
        "repeated. If you have changed its code since the run began, as with %autoreload, create a "
        "new cluster. Otherwise it is not deterministic; it may depend only on its arguments"
    )
    return _with_places(sentence, suspects)


def _with_places(sentence: str, suspects: Suspects) -> str:
    places = " and ".join(filter(None, map(definition_place, suspects.values())))
    return f"{sentence} (defined in {places})" if places else sentence


def _recorded_calls(rules: Rulebook, repeat: Callable[[Rulebook], object]) -> list[RuleCall]:
    calls: list[RuleCall] = []
    record = partial(_recording_rule, calls)
    by_server = {server: wrap_custom(table, record) for server, table in rules.by_server.items()}
    repeat(replace(rules, by_server=by_server, everywhere=wrap_custom(rules.everywhere, record)))
    return calls


def _recording_rule(
    calls: list[RuleCall], name: str, rule: Callable[..., Any]
) -> Callable[..., Any]:
    title = rule_title(name, rule)

    @wraps(rule)
    def call_rule(*arguments: Any) -> Any:
        answer = rule(*arguments)
        me = arguments[0]
        effects = _effects(me) if isinstance(me, NodeState) else ()
        result_hash = hash(repr((answer, effects)))
        calls.append((title, result_hash))
        return answer

    return call_rule


def _effects(me: NodeState) -> tuple[object, ...]:
    return (
        reported_state(me),
        me.commit_index,
        me.log.last_index,
        me.log.last_term,
        me.deadline_ms,
        me.outbox,
    )

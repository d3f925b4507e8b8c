"""Tells a run as numbered steps: who sent what and got what, and which faults happened.

A command is listed at the time when it took effect, so the steps explain the store. One that no
server has executed is listed at the time when it was sent.
"""

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from raftcore._support.reprs import LONGEST_VALUE, MAX_ITEMS, short_repr
from raftcore.cluster.client_calls import short_command
from raftcore.fuzz.changed_parts import Part, changed_parts
from raftcore.fuzz.sent_commands import Execution, SentCommand, sent_commands
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Action,
    CreateServer,
    MessageAction,
    Partition,
    Submit,
    describe_partition,
)
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.commands import Call, Cas, Changes, Get
from raftcore.vocabulary.events import Acted, LinkChanged, MessageSent
from raftcore.vocabulary.messages import label_of
from raftcore.vocabulary.scenario import Scenario


class Step(NamedTuple):
    """One line of a story."""

    at_ms: float
    text: str


def steps_of(trace: Trace) -> list[Step]:
    """The commands and the other actions of a run, in order."""
    texts = dict(_action_texts(trace))
    commands = sent_commands(trace)
    for sent in commands:
        texts.update(_command_texts(sent))
    for position, changes in _effects(commands):
        texts[position] += f"; now {_values(changes)}"
    return [Step(trace[position].at_ms, texts[position]) for position in sorted(texts)]


def planned_steps(scenario: Scenario) -> list[Step]:
    """The actions of a run that can't be replayed, without their results."""
    servers = [f"S{number}" for number in range(1, scenario.size + 1)]
    steps = []
    for action in scenario.actions:
        if isinstance(action, CreateServer) and action.server not in servers:
            servers.append(action.server)
        steps.append(Step(action.at_ms, _describe(action, servers, cut=())))
    return steps


def numbered(steps: Iterable[Step]) -> list[str]:
    """A line for each step, with its number and time."""
    return [
        f"{number:>3}. {step.at_ms:>7,.0f} ms  {step.text}" for number, step in enumerate(steps, 1)
    ]


def describe_store(view: ClusterView) -> str:
    """The store of the server that has applied the most entries."""
    server = max(view.servers.values(), key=lambda server: server.last_applied)
    contents = _values(tuple(sorted(server.encoded_store.items())))
    return f"The store of {server.id} at the end: {contents or 'empty'}"


def _action_texts(trace: Trace) -> Iterator[tuple[int, str]]:
    messages: dict[int, MessageSent] = {}
    cut: set[tuple[Address, Address]] = set()
    for position, event in enumerate(trace):
        if type(event) is MessageSent:
            messages[event.id] = event
        elif type(event) is LinkChanged and event.link.up:
            cut.discard((event.source, event.target))
        elif type(event) is LinkChanged:
            cut.add((event.source, event.target))
        elif type(event) is Acted and not isinstance(event.action, Submit):
            servers = trace.view_after(position).servers
            if isinstance(event.action, MessageAction):
                message = _message_text(messages[event.action.message])
                yield position, event.action.describe(message)
            else:
                yield position, _describe(event.action, servers, cut)


def _message_text(sent: MessageSent) -> str:
    kind = _short(label_of(sent.message))
    return f"the {kind} from {sent.source} to {sent.target}"


def _command_texts(sent: SentCommand) -> Iterator[tuple[int, str]]:
    request = f"{sent.invoked.client}: {short_command(sent.invoked.command)}"
    main = sent.execution or Execution(sent.position)
    yield main.position, f"{request} -> {_outcome(sent)}"
    for other in sent.executions.values():
        if other is not main and other.changes:
            yield other.position, f"{request}, another copy of the same request"


def _outcome(sent: SentCommand) -> str:
    result = sent.result
    unanswered = "the client gave up" if sent.answer else "no answer yet"
    if sent.answer and sent.lost_answer:
        unanswered = f"the answer was lost later, and {unanswered}"
    if result is None:
        return unanswered
    command = sent.invoked.command
    if result.ok:
        text = "absent" if isinstance(command, Get) and result.value is None else "ok"
    else:
        text = "refused" if isinstance(command, Call) and not sent.has_raised else "failed"
    if isinstance(command, Cas) and not result.ok:
        found = (
            "the key was absent"
            if result.value is None
            else f"the value was {value_text(result.value, LONGEST_VALUE)}"
        )
        text += f": {found}"
    elif result.ok and result.value is not None:
        text += f": {value_text(result.value, LONGEST_VALUE)}"
    elif result.value is not None:
        text += f": {_short(result.value)}"
    return text if result is sent.answer else f"{text} ({unanswered})"


def _effects(commands: Iterable[SentCommand]) -> Iterator[tuple[int, Changes]]:
    """The position of each execution that changed the store, and the parts that it changed."""
    executions = [one for sent in commands for one in sent.executions.values() if one.changes]
    store: dict[str, str | None] = {}
    for execution in sorted(executions, key=lambda one: one.position):
        parts: list[Part] = []
        for key, value in execution.changes:
            parts += changed_parts(key_text(key), store.get(key), value)
            store[key] = value
        yield execution.position, tuple(parts)


def _values(changes: Changes) -> str:
    texts = [
        _short(f"{key} is absent" if value is None else f"{key} = {value_text(value)}")
        for key, value in changes[:MAX_ITEMS]
    ]
    if len(changes) > MAX_ITEMS:
        texts.append(f"and {len(changes) - MAX_ITEMS:,} more")
    return ", ".join(texts)


def _short(text: str) -> str:
    return short_repr(text.replace("\n", r"\n"), LONGEST_VALUE, show=str)


def _describe(
    action: Action, servers: Collection[ServerId], cut: Collection[tuple[Address, Address]]
) -> str:
    """The action's sentence, given the servers that exist and the links that are cut before it."""
    match action:
        case Partition():
            return describe_partition(action, servers, cut)
        case Submit():
            return action.describe(short_command(action.command))
        case _:
            return action.describe()

"""Tells a run as numbered steps: who sent what and got what, and which faults happened.

A command is listed at the time when it took effect, so the steps explain the store. One that no
server has executed is listed at the time when it was sent.

The list of these steps is the run's "story". Steps are keyed and ordered by their position in the
trace. An "execution" of a command is the first time that any server applied its entry; a command
that was sent again may have several.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from raftcore._support.reprs import LONGEST_VALUE, MAX_ITEMS
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.reports.changed_parts import Part, changed_parts
from raftcore.fuzz.sent_commands import Execution, SentCommand, sent_commands
from raftcore.statemachine.display_text import key_text, short_command, value_text
from raftcore.told_runs.action_texts import action_texts, describe_action, one_line
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    CreateServer,
)
from raftcore.vocabulary.commands import Call, Cas, Changes, Get


class Step(NamedTuple):
    """One line of a story."""

    at_ms: float
    text: str


def steps_of(trace: Trace) -> list[Step]:
    """The commands and the other actions of a run, in order."""
    texts = dict(action_texts(trace))
    commands = sent_commands(trace)
    for command in commands:
        texts.update(_command_texts(command))
    for position, changes in _store_changes(commands):
        texts[position] += f"; now {_changes_text(changes)}"
    return [Step(trace[position].at_ms, texts[position]) for position in sorted(texts)]


def planned_steps(scenario: Scenario) -> list[Step]:
    """The actions of a run that can't be replayed, without their results."""
    servers = [f"S{number}" for number in range(1, scenario.size + 1)]
    steps = []
    for action in scenario.actions:
        if isinstance(action, CreateServer) and action.server not in servers:
            servers.append(action.server)
        steps.append(Step(action.at_ms, describe_action(action, servers, cut_links=())))
    return steps


def numbered(steps: Iterable[Step]) -> list[str]:
    """A line for each step, with its number and time."""
    return [
        f"{number:>3}. {step.at_ms:>7,.0f} ms  {step.text}" for number, step in enumerate(steps, 1)
    ]


def describe_store(view: ClusterView) -> str:
    """The store of the server that has applied the most entries."""
    server = max(view.servers.values(), key=lambda server: server.last_applied)
    contents = _changes_text(tuple(sorted(server.encoded_store.items())))
    return f"The store of {server.id} at the end: {contents or 'empty'}"


def _command_texts(command: SentCommand) -> Iterator[tuple[int, str]]:
    request = f"{command.invoked.client}: {short_command(command.invoked.command)}"
    # The main execution is the one that the answer refers to, or else the first. A command that was
    # never executed gets a stand-in, so that it is listed at the position where it was sent.
    main_execution = command.execution or Execution(command.position)
    yield main_execution.position, f"{request} -> {_outcome(command)}"
    for execution in command.executions.values():
        if execution is not main_execution and execution.changes:
            yield execution.position, f"{request}, another copy of the same request"


def _outcome(sent_command: SentCommand) -> str:
    """How a command ended, such as "ok: 3", "no answer yet" or "ok (the client gave up)".

    `answer` is the event that ended the client's wait, even if the client only gave up. `result` is
    what the client was told, or else what a custom command's function returned on a server.
    """
    result = sent_command.result
    no_answer_text = "the client gave up" if sent_command.answer else "no answer yet"
    if sent_command.answer and sent_command.lost_answer:
        no_answer_text = f"the answer was lost later, and {no_answer_text}"
    if result is None:
        return no_answer_text
    command = sent_command.invoked.command
    if result.ok:
        is_read_of_absent_key = isinstance(command, Get) and result.value is None
        text = "absent" if is_read_of_absent_key else "ok"
    else:
        # A custom command (a Call) may refuse on purpose. Any other exception is a failure.
        is_refusal = isinstance(command, Call) and not sent_command.has_raised
        text = "refused" if is_refusal else "failed"
    if isinstance(command, Cas) and not result.ok:
        if result.value is None:
            text += ": the key was absent"
        else:
            text += f": the value was {value_text(result.value, LONGEST_VALUE)}"
    elif result.ok and result.value is not None:
        text += f": {value_text(result.value, LONGEST_VALUE)}"
    elif result.value is not None:  # the reason for the refusal or failure, as plain text
        text += f": {one_line(result.value)}"
    # A result that is not the answer comes from a server, and never reached the client.
    is_known_to_client = result is sent_command.answer
    if is_known_to_client:
        return text
    return f"{text} ({no_answer_text if sent_command.answer else 'the client does not know yet'})"


def _store_changes(commands: Iterable[SentCommand]) -> Iterator[tuple[int, Changes]]:
    """The position of each execution that changed the store, and the parts that it changed."""
    executions: list[Execution] = []
    for command in commands:
        executions += [execution for execution in command.executions.values() if execution.changes]
    store: dict[str, str | None] = {}
    for execution in sorted(executions, key=lambda execution: execution.position):
        parts: list[Part] = []
        for key, value in execution.changes:
            parts += changed_parts(key_text(key), store.get(key), value)
            store[key] = value
        yield execution.position, tuple(parts)


def _changes_text(changes: Changes) -> str:
    texts = [
        one_line(f"{key} is absent" if value is None else f"{key} = {value_text(value)}")
        for key, value in changes[:MAX_ITEMS]
    ]
    if len(changes) > MAX_ITEMS:
        texts.append(f"and {len(changes) - MAX_ITEMS:,} more")
    return ", ".join(texts)

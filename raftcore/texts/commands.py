"""Commands, configurations, log entries and actions in words."""

import re
from collections.abc import Iterable, Sequence
from zlib import crc32

from msgspec import UNSET

from raftcore._support.printable import printable
from raftcore.explain.refusal import reason_suffix
from raftcore.statemachine.command_text import format_command
from raftcore.statemachine.display_text import LONGEST_KEY, key_text, value_text, whole_command_text
from raftcore.texts.format import LONGEST_DETAIL, clip, span
from raftcore.vocabulary import actions, events
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import (
    Append,
    Call,
    Cas,
    Command,
    Delete,
    Get,
    KeyCommand,
    OpenSession,
    Set,
    failure_reason,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    Entry,
)
from raftcore.vocabulary.wording import describe_configuration, join_with_and

MAX_ARGUMENTS = 6
"""How many arguments of a custom command are shown."""

MAX_LISTED_ACTIONS = 3
"""How many actions of one call or click are named."""

ONE_WORD = re.compile(r"[^\s\[{]\S*")
"""A custom command's argument that may be a key: it has no spaces, and is not a list or a dict."""

LONGEST_FAILURE = 160
"""The maximum length of a failure's text. A custom command's exception fits, with its line."""


def configuration_label(configuration: Configuration) -> str:
    """A configuration in short: "voters 1–3, learner 4", or "1–3→2–4" if joint."""
    voters = "→".join(map(server_numbers, configuration.voter_groups))
    if learners := configuration.learners:
        return f"voters {voters}, {_learner_noun(configuration)} {server_numbers(learners)}"
    return voters if configuration.is_joint else f"voters {voters}"


def _configuration_parts(configuration: Configuration) -> tuple[str, str]:
    """A configuration in a log, in two parts, such as "old voters S1–S3, " and "new S2–S4"."""
    groups = [server_ranges(group) for group in configuration.voter_groups]
    if configuration.is_joint:
        parts = [f"old voters {groups[0]}", f"new {groups[1]}"]
    else:
        parts = [f"voters {groups[0]}"]
    if configuration.learners:
        parts.append(f"{_learner_noun(configuration)} {server_ranges(configuration.learners)}")
    if len(parts) == 1:
        return "voters ", groups[0]
    return f"{parts[0]}, ", ", ".join(parts[1:])


def _learner_noun(configuration: Configuration) -> str:
    return "learner" if len(configuration.learners) == 1 else "learners"


def server_ranges(servers: Iterable[ServerId]) -> str:
    """Names in little room, such as "S1–S4 S6"."""
    return re.sub(r"(\d+)", r"S\1", server_numbers(servers))


def server_numbers(servers: Iterable[ServerId]) -> str:
    """The numbers of servers, with a dash between the ends of three or more in a row.

    >>> server_numbers(["S1", "S2", "S3", "S4", "S6"]), server_numbers(["S1", "S2"])
    ('1–4 6', '1 2')
    """
    runs: list[list[int]] = []
    for number in sorted(int(server.removeprefix("S")) for server in servers):
        if runs and number == runs[-1][-1] + 1:
            runs[-1].append(number)
        else:
            runs.append([number])
    return " ".join(
        f"{run[0]}–{run[-1]}" if len(run) > 2 else " ".join(map(str, run)) for run in runs
    )


def command_text(command: Command | Configuration | None, limit: int = 30) -> str:
    """A command as a person types it, with its whole key and `limit` characters of each value.

    >>> command_text(Set("city", "New York")), command_text(Cas("counter", "0", "123456789"), 5)
    ('SET city "New York"', 'CAS counter 0 1234…')
    >>> command_text(None), command_text(Configuration(("S1", "S2"), learners=("S3",)))
    ('no-op', 'voters 1 2, learner 3')
    """
    if command is None:
        return "no-op"
    if isinstance(command, Configuration):
        return configuration_label(command)
    if isinstance(command, Call):
        return _call_text(command, limit)
    return format_command(command, key_text, lambda value: value_text(value, limit))


def _call_text(call: Call, limit: int) -> str:
    def argument_text(argument: str) -> str:
        may_be_key = len(argument) <= LONGEST_KEY and ONE_WORD.fullmatch(argument)
        return value_text(argument, None if may_be_key else limit)

    short_call = Call(call.name, call.arguments[:MAX_ARGUMENTS])
    ellipsis = " …" if len(call.arguments) > MAX_ARGUMENTS else ""
    return format_command(short_call, format_value=argument_text) + ellipsis


def commands_text(commands: Sequence[Command | Configuration | None]) -> str:
    """A list of commands, with their values shortened."""
    return ", ".join(command_text(command, 12) for command in commands)


def cell_text(command: Command | Configuration | None) -> tuple[str, str]:
    """A command in the cell of a log, in two parts that read as one text or take a line each.

    Only a value that is too long for any cell is cut.

    >>> cell_text(Set("x", "1")), cell_text(Cas("lock", None, "C1")), cell_text(Delete("x"))
    (('x=', '1'), ('lock: ', 'ABSENT→C1'), ('DELETE ', 'x'))
    """
    match command:
        case Configuration():
            return _configuration_parts(command)
        case Set() | Append() | Cas():
            return _write_cell_text(command)
        case OpenSession() | Get() | Delete():
            verb, _, rest = whole_command_text(command).partition(" ")
            return f"{verb} ", rest
    return line_text(command)


def cell_key(command: Command | Configuration | None) -> str:
    """What a narrow cell shows of a command: its whole key, or the name of a custom command.

    Of a configuration it shows the voters, unless it is joint or has learners.

    >>> cell_key(Set("city", "Oslo")), cell_key(Call("PAY", ("ada", "30"))), cell_key(None)
    ('city', 'PAY', '')
    """
    if isinstance(command, KeyCommand):
        return key_text(command.key, None)
    if isinstance(command, Configuration):
        if command.is_joint:
            return "joint"
        return "learner" if command.learners else server_ranges(command.voters)
    return command.name if isinstance(command, Call) else ""


def _write_cell_text(command: Set | Append | Cas) -> tuple[str, str]:
    prefix, value = line_text(command)
    key = prefix.removeprefix(command.verb.name).strip()
    if isinstance(command, Cas):
        # `value` is the expected value followed by the new one. Put an arrow between the two.
        _, new_value = line_text(Set(command.key, command.value))
        return f"{key}: ", f"{value.removesuffix(new_value).rstrip()}→{new_value}"
    operator = "=" if isinstance(command, Set) else "+="
    looks_like_operator = value.startswith(("+", "="))
    return f"{key}{operator}", f'"{value}"' if looks_like_operator else value


def line_text(command: Command | Configuration | None) -> tuple[str, str]:
    """A whole command in two parts: its verb and key, and its values.

    The key is never cut. The values are cut at their end, after LONGEST_DETAIL characters.

    >>> line_text(Set("city", "New York")), line_text(Call("PAY", ("ada", "30"))), line_text(None)
    (('SET city ', '"New York"'), ('PAY ', 'ada 30'), ('no-op', ''))
    """
    match command:
        case None:
            return command_text(command), ""
        case Configuration():
            return "".join(_configuration_parts(command)), ""
        case OpenSession() | Get() | Delete() | Call(arguments=()):
            return whole_command_text(command), ""
        case Call():
            prefix = f"{command.name} "
        case _:
            prefix = f"{command.verb.name} {key_text(command.key, None)} "
    return prefix, clip(whole_command_text(command)[len(prefix) :], LONGEST_DETAIL)


def checksum_suffix(command: Command | Configuration | None, text: str) -> str:
    """A checksum to append if `text` is a shortened command, so that commands stay distinct."""
    if "…" not in text or not isinstance(command, Command):
        return ""
    full_text = whole_command_text(command)
    return "" if text == full_text else f" (checksum {crc32(full_text.encode()):08x})"


def entry_text(entry: Entry) -> str:
    client_text = ""
    if entry.sequence_num < 0:  # the entry opens a session, and is not a numbered command
        client_text = f", for {entry.client_id}"
    elif entry.client_id:
        client_text = f", {entry.client_id}'s command {entry.sequence_num}"
    command = entry.command
    if isinstance(command, Configuration):
        text = f"configuration: {describe_configuration(command)}"
    else:
        text = command_text(command, LONGEST_DETAIL)
        text += checksum_suffix(command, text)
    if not entry.term:
        return "an entry without a command — its term is unknown"
    return f"{text} — term {entry.term}{client_text}"


def outcome_text(event: events.Completed) -> str:
    """A command and its outcome: "C1 SET x 1 → ok, index 5, took 31 ms"."""
    prefix = f"{event.client} {command_text(event.command)} →"
    if event.ok is None:
        return f"{prefix} {unanswered_text(event)}: gave up after {event.latency_ms:,.0f} ms"
    return f"{prefix} {answer_text(event)}, {', '.join(answer_notes(event))}"


def answer_notes(event: events.Completed) -> tuple[str, str]:
    """An answer's index and latency. Without "took", "7, 371 ms" reads as one number."""
    prefix = "as of index" if isinstance(event.command, Get) else "index"
    return f"{prefix} {event.index}", f"took {event.latency_ms:,.0f} ms"


def unanswered_text(event: events.Completed) -> str:
    """The outcome for a client that gave up. Without a session, it never sent its command."""
    return "unknown" if event.attempts else "never sent"


def answer_text(event: events.Completed, server: ServerId | None = None) -> str:
    """What a client was told, and by which server if one is given: "Rome (from S5)"."""
    value = "" if event.value is None else value_text(event.value, 40)
    if event.ok and isinstance(event.command, Get):
        result = "the key is absent" if event.value is None else value
        return f"{result} (from {server})" if server else result
    if event.ok:
        success_text = f"ok from {server}" if server else "ok"
        return success_text if event.value is None else f"{success_text}: {value}"
    failure_text = f"failed on {server}" if server else "failed"
    if isinstance(event.command, Call):
        return failure_text + call_failure_suffix(event.value)
    failure_text += reason_suffix(failure_reason(event.command))
    return failure_text if event.value is None else f"{failure_text}: {value}"


def call_failure_suffix(reason: str | None) -> str:
    """The text after "failed" for a custom command that refused or raised an exception."""
    return f": {printable(clip(reason, LONGEST_FAILURE))}" if reason else ""


def timing_text(timing: Config | actions.SetConfig) -> str:
    """The timing of a cluster in words, or the parts of it that an action changes.

    >>> timing_text(actions.SetConfig(0.0, heartbeat_ms=50.0, loss=0.1))
    'a heartbeat every 50 ms, 10 % of messages lost'
    """
    parts = []
    if timing.election_timeout_ms is not UNSET:
        parts.append(f"election timeout {span(timing.election_timeout_ms)}")
    if timing.heartbeat_ms is not UNSET:
        parts.append(f"a heartbeat every {timing.heartbeat_ms:g} ms")
    if timing.delay_ms is not UNSET:
        parts.append(f"links delay messages by {span(timing.delay_ms)}")
    if timing.loss is not UNSET:
        parts.append(f"{timing.loss * 100:g} % of messages lost")
    return ", ".join(parts)


def change_text(action: actions.SetConfig) -> str:
    """All settings that an action changes, in words.

    >>> change_text(actions.SetConfig(0.0, loss=0.1, check_quorum=True))
    '10 % of messages lost, check-quorum on'
    """
    return ", ".join(filter(None, [timing_text(action), *actions.switch_texts(action)]))


def action_text(action: actions.Action) -> str:
    """An action in the imperative, such as "crash S1"."""
    match action:
        case actions.Submit():
            return f"{action.client} {command_text(action.command)}"
        case actions.SetConfig() if actions.switch_texts(action):
            return f"change the settings: {change_text(action)}"
        case actions.SetConfig():
            return f"change the timing: {timing_text(action)}"
        case _:
            return action.label()


def actions_text(group: Sequence[actions.Action]) -> str:
    """Several actions in the imperative, such as "crash S1 and crash S2"."""
    if len(group) > MAX_LISTED_ACTIONS:
        return f"{action_text(group[0])} and {len(group) - 1} more actions"
    return join_with_and([action_text(action) for action in group] or ["do nothing"])


def done_text(action: actions.Action) -> str:
    """An action in the past tense.

    >>> done_text(actions.Crash(0.0, "S1"))
    'S1 crashed'
    >>> done_text(actions.Partition(0.0, (("S1", "S2"),)))
    'S1 S2 partitioned'
    >>> done_text(actions.TimeOut(0.0, "S2"))
    'S2 timed out'
    >>> done_text(actions.Crash(0.0, "S1", power_loss=False))
    'S1 killed'
    """
    if isinstance(action, actions.SetConfig):
        return change_text(action)
    return action.past_label() or action_text(action)

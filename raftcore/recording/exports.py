"""Exports client histories in Jepsen's format.

Jepsen writes EDN, Clojure's data notation. Each call and each outcome is one map, such as
`{:process 0, :type :invoke, :f :put, :key "x", :value "1", :time 0}`. The type `:info` means that
the outcome is unknown. Values arrive here in the store's encoding, as text that shows their type.
"""

import json
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from msgspec import UNSET

from raftcore._support.natural_order import natural_sort_key
from raftcore.checks.linearizability.client_history import (
    EARLIER_CLIENTS,
    ClientHistory,
    Operation,
)
from raftcore.checks.reference_kv import known_value_after
from raftcore.recording.event_rows import EventRows
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import (
    Append,
    Call,
    Cas,
    Get,
    KeyCommand,
    Set,
    value_argument,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.values import as_string, with_sorted_keys

_OUTCOMES = {True: "ok", False: "fail", None: "info"}
NS_PER_MS = 1_000_000


def edn_lines(rows: EventRows, server_ids: Iterable[ServerId], config: Config) -> Iterator[str]:
    """One EDN map for each call and each outcome, in order. `server_ids` are the initial servers.

    Jepsen calls a client a process, and numbers it. After an unknown outcome, the client continues
    as a new process, whose number is higher by the number of clients. In a live run, a second
    client of the same name also becomes a new process, since a process has one call at a time.

    `:result` is the value in the answer to an append, a failed compare-and-set or a custom command.
    """
    events = _calls_and_outcomes(rows, ClientHistory(server_ids, config))
    clients = sorted({event.client for event in events}, key=natural_sort_key)
    processes = {client: number for number, client in enumerate(clients)}
    # Other checkers append by joining strings, so the values of these keys lose their types.
    appended_keys = {event.command.key for event in events if isinstance(event.command, Append)}
    events = _without_type_mismatches(events, appended_keys)
    # Maps each call that has no outcome yet to its process.
    open_calls: dict[tuple[ClientId, int], int] = {}
    for event in events:
        call = event.client, event.sequence_num
        if type(event) is ev.Invoked:
            if processes[event.client] in open_calls.values():
                processes[event.client] += len(clients)
            process = processes[event.client]
            open_calls[call] = process
        else:
            process = open_calls.pop(call)
        outcome = _OUTCOMES[event.ok] if type(event) is ev.Completed else "invoke"
        if isinstance(event.command, Call):
            fields = _call_fields(event)
        elif event.command.key in appended_keys:
            fields = _key_fields(event, _edn_joinable)
        else:
            fields = _key_fields(event, _edn_comparable)
        time_ns = round(event.at_ms * NS_PER_MS)
        yield f"{{:process {process}, :type :{outcome}, {fields}, :time {time_ns}}}"
        if outcome == "info" and process == processes[event.client]:
            processes[event.client] += len(clients)


def _key_fields(event: Any, to_edn: Callable[[str | None], str]) -> str:
    command = event.command
    observed_text = known_value_after(event) if _is_answer(event) else UNSET
    fields = f":f :{_function_name(command)}, :key {edn_text(command.key)}"
    if isinstance(command, Get):
        return f"{fields}, :value {to_edn(None if observed_text is UNSET else observed_text)}"
    fields += f", :value {_command_value(command, to_edn)}"
    return fields if observed_text is UNSET else f"{fields}, :result {to_edn(observed_text)}"


def _call_fields(event: Any) -> str:
    words = map(edn_text, (event.command.name, *event.command.arguments))
    fields = f":f :call, :value [{' '.join(words)}]"
    return f"{fields}, :result {edn_text(event.value)}" if _is_answer(event) else fields


def _is_answer(event: ev.Invoked | ev.Completed) -> bool:
    return type(event) is ev.Completed and event.ok is not None


def _calls_and_outcomes(rows: EventRows, history: ClientHistory) -> list[Any]:
    """The calls and outcomes of all operations, in order.

    `history` starts empty, and is filled here. It turns the events into operations, each of which
    is a call with its outcome. Commands that were in the logs before the run began come first.
    """
    events = [event for _, event in rows.events(*ClientHistory.EVENT_TYPES)]
    history.absorb(events)
    operations = history.first(len(history))  # all of them
    client_events = [event for event in events if isinstance(event, ev.Invoked | ev.Completed)]
    return [*_earlier_commands(operations), *client_events]


def _without_type_mismatches(events: list[Any], appended_keys: set[str]) -> list[Any]:
    """Leave out each compare-and-set on these keys that failed only because of a value's type.

    It changed nothing, and a checker that sees no types would expect it to succeed.
    """
    mismatch_ids = set()
    for event in filter(_is_answer, events):
        command = event.command
        if event.ok or not isinstance(command, Cas) or command.key not in appended_keys:
            continue
        looks_equal = _edn_joinable(command.expected) == _edn_joinable(event.value)
        if looks_equal and command.expected != event.value:
            mismatch_ids.add((event.client, event.sequence_num))
    return [event for event in events if (event.client, event.sequence_num) not in mismatch_ids]


def _earlier_commands(operations: Iterable[Operation]) -> Iterator[Any]:
    """The commands in the logs with which the run started, each with an unknown outcome."""
    for operation in operations:
        if operation.client == EARLIER_CLIENTS:
            yield ev.Invoked(
                at_ms=0.0, client=operation.client, sequence_num=0, command=operation.command
            )
            yield ev.Completed(
                at_ms=0.0,
                client=operation.client,
                sequence_num=0,
                command=operation.command,
                ok=None,
                value=None,
                index=0,
                attempts=1,
                latency_ms=0.0,
            )


def _function_name(command: KeyCommand) -> str:
    return "put" if isinstance(command, Set) else command.verb.name.lower()


def _command_value(command: KeyCommand, to_edn: Callable[[str | None], str]) -> str:
    if isinstance(command, Cas):
        return f"[{to_edn(command.expected)} {to_edn(command.value)}]"
    return to_edn(value_argument(command))


def _edn_joinable(text: str | None) -> str:
    """A value without its type, because the models of other checkers append by joining strings."""
    return edn_text(None if text is None else as_string(text))


def _edn_comparable(text: str | None) -> str:
    """A string that is the same for two values exactly if a compare-and-set finds them equal."""
    return edn_text(None if text is None else with_sorted_keys(text))


def edn_text(text: str | None) -> str:
    """A text as an EDN string, which has the same form as in JSON; nil for None."""
    return "nil" if text is None else json.dumps(text, ensure_ascii=False)

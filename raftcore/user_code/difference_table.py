"""Builds the table that compares a custom rule with Raft's own: a row for each difference.

An effect is one thing that a rule's call did, under a name such as "returned" (effects.py).
`expected` has the effects of Raft's own rule, and `actual` those of the custom rule.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Any

from msgspec import Struct
from msgspec.structs import asdict

from raftcore.checks.format import describe_entry
from raftcore.checks.violation import ComparedValue
from raftcore.consensus.leader_state import PendingRead
from raftcore.statemachine.command_text import format_command
from raftcore.user_code.difference_text import MAX_VALUES
from raftcore.user_code.effects import (
    DECREASED,
    FIELD_OF_EFFECT,
    LOWERED,
    NEW_ENTRIES,
    NEXT_ABOVE_MATCH,
    TIMER,
    Effects,
)
from raftcore.user_code.errors import safe_repr
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest, Entry, Envelope
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.wording import counted, describe_configuration

_ROW_NAMES = {
    "returned": "answer",
    "objected:": "objects",
    "wrote the log from index": "writes the log from index",
    "emitted": "events",
    TIMER: "restarts the election timer",
    LOWERED: "lowers next_index",
    DECREASED: "lowers",
    NEXT_ABOVE_MATCH: "next_index is above match_index for",
    "left me.reads =": "answers at once",
    "left me.leader_state.reads =": "waits for a heartbeat",
    "left me.leader_state.early_reads =": "waits for a commit",
}

_CONSEQUENCES = (DECREASED, "emitted")
"""Effects that usually follow from others. They get a row only if nothing else differs."""


def compared_values(
    expected: Effects, actual: Effects, differing_effects: Sequence[str]
) -> Iterator[ComparedValue]:
    """The rows for `differing_effects`, each of which must be in both `expected` and `actual`."""
    causes = [effect for effect in differing_effects if effect not in _CONSEQUENCES]
    for effect in causes or differing_effects:
        if effect == "sent":
            yield from _sent_rows(actual[effect], expected[effect])
        elif effect == NEW_ENTRIES:
            yield from _rows("entries", actual[effect].entries, expected[effect].entries)
        else:
            yield from _rows(_row_name(effect), actual[effect], expected[effect])


def given_values(request: Any) -> Iterator[tuple[str, str]]:
    """The name and value of each field of a rule's request."""
    fields = asdict(request) if isinstance(request, Struct) else {"argument": request}
    if not fields.get("transferred"):  # it belongs to an extension that most rules ignore
        fields.pop("transferred", None)
    for name, value in fields.items():
        if value is not None:
            yield name, _cell_text(value)


def _row_name(effect: str) -> str:
    return _ROW_NAMES.get(effect) or FIELD_OF_EFFECT[effect]


def _rows(name: str, actual: Any, expected: Any) -> Iterator[ComparedValue]:
    """One row if the two values look different as text; otherwise rows for their parts."""
    if actual == expected:
        return
    if isinstance(actual, dict) and isinstance(expected, dict):
        for key in expected | actual:
            yield from _rows(f"{name} of {key}", actual.get(key), expected.get(key))
    elif _cell_text(actual) != _cell_text(expected):
        yield ComparedValue(name, _cell_text(actual), _cell_text(expected))
    elif type(actual) is not type(expected):
        yield ComparedValue(f"type of {name}", type(actual).__name__, type(expected).__name__)
    elif isinstance(expected, Struct):
        for field, value in asdict(expected).items():
            yield from _rows(f"{name}.{field}", getattr(actual, field), value)
    elif isinstance(expected, list | tuple | deque) and len(actual) == len(expected):
        position = next(
            position for position, element in enumerate(expected) if actual[position] != element
        )
        yield from _rows(f"{name}[{position}]", actual[position], expected[position])
    else:
        yield ComparedValue(name, "another value", _cell_text(expected))


def _sent_rows(actual: Sequence[Envelope], expected: Sequence[Envelope]) -> Iterator[ComparedValue]:
    """The messages that differ. Receivers with the same difference share its row."""
    receivers: dict[ComparedValue, list[str]] = {}
    for target in sorted({target for target, _ in (*actual, *expected)}):
        for row in _rows("message", _sent_to(target, actual), _sent_to(target, expected)):
            receivers.setdefault(row, []).append(target)
    for row, targets in receivers.items():
        yield row._replace(name=f"{row.name} to {', '.join(targets)}")


def _sent_to(target: str, envelopes: Iterable[Envelope]) -> object:
    """The only message to this target, or else a list of them."""
    messages = [message for receiver, message in envelopes if receiver == target]
    return messages[0] if len(messages) == 1 else messages


def _cell_text(value: Any) -> str:
    """A value in a few words.

    >>> _cell_text({"S2", "S1"}), _cell_text(()), _cell_text(b"abc")
    ('S1, S2', 'none', '3 bytes')
    """
    match value:
        case Enum():
            return value.name.lower().replace("_", " ")
        case float():
            return f"{value:,.1f}"
        case bytes():
            return counted(len(value), "byte")
        case Struct():
            return safe_repr(_struct_text(value), show=str)
        case AbstractSet():
            return _cell_text(sorted(value))
        case deque():
            return _cell_text(list(value))
        case list() | tuple():
            items_text = ", ".join(map(_cell_text, value[:MAX_VALUES])) or "none"
            omitted_count = len(value) - MAX_VALUES
            return f"{items_text} and {omitted_count:,} more" if omitted_count > 0 else items_text
        case _:
            return safe_repr(value, show=str) or "empty"


def _struct_text(value: Struct) -> str:
    match value:
        case Entry():
            return describe_entry(value)
        case Configuration():
            return describe_configuration(value)
        case Snapshot():
            return f"up to entry {value.last_included_index}"
        case PendingRead():
            return _struct_text(value.request)
        case ClientRequest():
            return f"{value.client_id}'s {format_command(value.command)}"
        case _:
            return format_command(value) if isinstance(value, Command) else type(value).__name__

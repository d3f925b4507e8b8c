"""The reference model: what each command must do to its key, and what it must answer.

The checks judge the servers by this model. It shares no code with raftcore.statemachine, so that a
mistake there is found and not repeated.

Values are in the store's encoding (vocabulary/values.py): compact JSON, in which a string has
quotes only if it could be mistaken for another value. So 12 is a number, and "12" is a string.
"""

from bisect import bisect_right
from typing import TypeAlias, assert_never

from msgspec import UNSET, Struct, UnsetType

from raftcore.checks.entry_tree import NO_POSITION
from raftcore.vocabulary.basic_types import Index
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
)
from raftcore.vocabulary.events import Applied, Called, Completed
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.values import as_string, encode_string, is_same_value

KeyState: TypeAlias = str | None
"""The value of a key, or None if the key is absent."""


class Effect(Struct, frozen=True, gc=False):
    """Whether a command succeeds, and the value of its key afterwards."""

    ok: bool
    after: KeyState


class Answer(Struct, frozen=True, gc=False):
    """What a client is told: whether its command succeeded, and a value if there is one."""

    ok: bool
    value: str | None = None


def expected_effect(command: KeyCommand, before: KeyState) -> Effect:
    """What a command does to a key with the value `before`. The model has no limit on lengths.

    >>> expected_effect(Append("x", "2"), before="1")
    Effect(ok=True, after='"12"')
    >>> expected_effect(Cas("x", "5", "6"), before="1")
    Effect(ok=False, after='1')
    """
    match command:
        case Get():
            return Effect(ok=True, after=before)
        case Set():
            return Effect(ok=True, after=command.value)
        case Delete():
            return Effect(ok=True, after=None)
        case Append():
            joined = as_string(before or "") + as_string(command.value)
            return Effect(ok=True, after=encode_string(joined))
        case Cas():
            if is_same_value(before, command.expected):
                return Effect(ok=True, after=command.value)
            return Effect(ok=False, after=before)
        case _:
            assert_never(command)


def known_value_after(answer: Completed) -> KeyState | UnsetType:
    """The value of the key after a command, if the client learns it from the answer; else UNSET."""
    match answer.command:
        case Get():
            return answer.value
        case Set() | Delete() | OpenSession() | Call():
            return UNSET
        case Append():
            return answer.value if answer.ok else UNSET
        case Cas():
            return UNSET if answer.ok else answer.value
        case _:
            assert_never(answer.command)


def is_same_outcome(first: Called | None, second: Called | None) -> bool:
    """Whether two servers did the same with a custom command. None means that it did not run."""
    if first is None or second is None:
        return first is second
    # Equivalent versions of a command raise at different lines, so the error texts may differ.
    if first.raised and second.raised:
        return True
    return first.ok == second.ok and first.value == second.value and first.changes == second.changes


class _KeyHistory(Struct):
    """The changes of one key, oldest first: the entry at `indexes[n]` set it to `values[n]`."""

    indexes: list[Index]
    values: list[KeyState]


class ReferenceKv:
    """The store after each log index, as reported by the first server that applied that index.

    That server's report is compared with the model. The other servers are compared with the report.

    Attributes:
        applied: The first Applied event of each index. Index 0 has a placeholder.
        applied_at: The position of each of those events in the trace.
        calls: The first Called event of each index with a custom command. The model can't
            predict the results of those commands.
    """

    __slots__ = ("_histories", "applied", "applied_at", "calls")

    def __init__(self) -> None:
        self.applied = [Applied(0.0, "", 0, None, None)]
        self.applied_at = [NO_POSITION]
        self.calls: dict[Index, Called] = {}
        self._histories: dict[str, _KeyHistory] = {}

    def record(self, position: int, event: Applied, call: Called | None = None) -> None:
        """Store the first report of the next index."""
        self.applied.append(event)
        self.applied_at.append(position)
        if event.changed_key is not None:
            self._record_change(event.index, event.changed_key, event.new_value)
        if call:
            self.calls[event.index] = call
            for key, value in call.changes:
                self._record_change(event.index, key, value)

    def _record_change(self, index: Index, key: str, value: KeyState) -> None:
        history = self._histories.setdefault(key, _KeyHistory([], []))
        history.indexes.append(index)
        history.values.append(value)

    def value(self, key: str, index: Index) -> KeyState:
        """The value of a key after the entry at `index`."""
        history = self._histories.get(key)
        if history is None:
            return None
        change_count = bisect_right(history.indexes, index)
        return history.values[change_count - 1] if change_count else None

    def last_change(self, key: str, index: Index) -> Index:
        """The last entry up to `index` that has changed the key; 0 if none has."""
        indexes = self._histories[key].indexes if key in self._histories else []
        change_count = bisect_right(indexes, index)
        return indexes[change_count - 1] if change_count else 0

    def contents(self, index: Index) -> dict[str, str]:
        """The whole store after the entry at `index`."""
        values = {key: self.value(key, index) for key in self._histories}
        return {key: value for key, value in values.items() if value is not None}

    def is_right_change(self, command: Command | Configuration | None, event: Applied) -> bool:
        """Whether the change in `event` is what the command does. The event must change a key."""
        if type(command) is Set:  # a shortcut for the most frequent command
            return command.key == event.changed_key and command.value == event.new_value
        if isinstance(command, Get) or not isinstance(command, KeyCommand):
            return False
        if command.key != event.changed_key:
            return False
        effect = expected_effect(command, self.value(command.key, event.index - 1))
        return effect.ok and effect.after == event.new_value

    def is_change_missing(self, command: Command, index: Index) -> bool:
        """Whether the command at this index should have changed its key, but changed nothing."""
        if self.applied[index].changed_key is not None or isinstance(command, OpenSession | Call):
            return False
        if isinstance(command, Append):  # the store may refuse it because the value gets too long
            return False
        before = self.value(command.key, index - 1)
        return expected_effect(command, before).after != before

    def expected_answer(self, command: Command, index: Index) -> Answer:
        """The answer that agrees with what the command at this index was reported to change."""
        applied = self.applied[index]
        has_written = applied.changed_key is not None
        match command:
            case Set():
                return Answer(has_written)
            case Get():
                return Answer(True, self.value(command.key, index))
            case Delete() | OpenSession():
                return Answer(True)
            case Append():
                return Answer(has_written, applied.new_value)
            case Cas():
                return Answer(has_written, self.value(command.key, index))
            case Call():
                call = self.calls.get(index)
                return Answer(call.ok, call.value) if call else Answer(False)
            case _:
                assert_never(command)

"""Turns arguments into commands and answers into results, for both simulated and live clients.

Commands and answers hold values as encoded text (vocabulary/values.py). So a key that holds
Python's None has the text "null", whereas None in place of a text means that the key is absent.
In an answer, `ok` is None if the outcome is unknown.
"""

from collections.abc import Callable
from typing import Any

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.errors import (
    CommandError,
    CommandFailedError,
    Refused,
    UnknownOutcomeError,
    UnsentError,
)
from raftcore.statemachine.display_text import short_command
from raftcore.vocabulary.commands import (
    MAX_VALUE_BYTES,
    Append,
    Call,
    Cas,
    Get,
    ReadMode,
    Set,
)
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.values import decode_value, encode_value

_READ_AS_NONE = frozenset({None, encode_value(None)})
"""What a key may hold when `get` returns None: nothing at all, or an encoded None."""


def get_command(key: str, default: object, mode: ReadMode | str | None) -> Get:
    """The command for the arguments of a client's `get`. Raises CommandError."""
    if isinstance(default, ReadMode):
        raise CommandError(
            f"the second argument of get is the default value; write mode={default.value!r}"
        )
    if mode is None:
        return Get(key)
    try:
        return Get(key, ReadMode(str(mode).lower().replace("_", " ")))
    except ValueError:
        modes = ", ".join(repr(read_mode.value) for read_mode in ReadMode)
        raise CommandError(f"{short_repr(mode)} is not a read mode; give one of {modes}") from None


def cas_command(key: str, expected: object, value: object) -> Cas:
    """The command for the arguments of a client's `cas`. Raises CommandError."""
    expected_text = None if expected is None else encode_value(expected)
    return Cas(key, expected_text, encode_value(value))


def next_cas(answer: Completed) -> Cas | None:
    """The next command that a client's `cas` must send, or None if this answer is final.

    For the user, `expected=None` matches both an absent key and a stored None, but a Cas command
    expects only one of the two. If it finds the other, it has changed nothing, so the client can
    safely retry with what it found.
    """
    command = answer.command
    if answer.ok is not False or not isinstance(command, Cas):
        return None
    has_found_other_none = {command.expected, answer.value} == _READ_AS_NONE
    if not has_found_other_none:
        return None
    return replace(command, expected=answer.value)


def result_of(answer: Completed, default: object = None) -> Any:
    """What a client returns for this answer, or `default` if the answer has no value.

    Raises:
        UnknownOutcomeError: The client got no usable answer.
        Refused: A custom command refused.
        CommandError: An append would have made the value too large.
        CommandFailedError: The command failed for another reason.
    """
    if answer.ok is None:
        raise _unknown_outcome(answer)
    if isinstance(answer.command, Cas):
        return answer.ok
    if not answer.ok:
        raise _failure(answer)
    if isinstance(answer.command, Set):
        return True
    return value_or_default(answer.value, default)


def require_outcome(answer: Completed, explain: Callable[[Completed], str]) -> None:
    """Raise UnknownOutcomeError as `result_of` does, with any explanation as a note."""
    if answer.ok is None:
        error = _unknown_outcome(answer)
        if note := explain(answer):
            error.add_note(note.strip())
        raise error


def value_or_default(text: str | None, default: object) -> Any:
    """The decoded value of a stored text, or `default` if there is none."""
    return default if text is None else decode_value(text)


def _unknown_outcome(answer: Completed) -> UnknownOutcomeError:
    if answer.attempts == 0:
        return UnsentError(
            f"{answer.client} could not open a session in {answer.latency_ms:,.0f} ms, so it gave "
            f"up, and never sent {short_command(answer.command)}"
        )
    if isinstance(answer.command, Get):
        consequence = "the value is unknown"
    else:
        consequence = "the outcome is unknown: the command may have taken effect, or may still"
    return UnknownOutcomeError(
        f"{answer.client} got no usable answer to {short_command(answer.command)} in "
        f"{answer.latency_ms:,.0f} ms, so {consequence}"
    )


def _failure(answer: Completed) -> Exception:
    command = answer.command
    if isinstance(command, Call):
        message = answer.value or f"{command.name} was refused"
        return CommandFailedError(message) if answer.raised else Refused(message)
    if isinstance(command, Append):
        return CommandError(
            f"{short_command(command)} changed nothing: the value would be longer than "
            f"{MAX_VALUE_BYTES:,} bytes"
        )
    return CommandFailedError(f"a server answered that {short_command(command)} failed")

"""Checks one operation of a history against the reference model (checks/reference_kv.py)."""

from msgspec import UNSET

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.reference_kv import KeyState, expected_effect
from raftcore.vocabulary.commands import Call, Cas


class Impossible:
    """Marks an operation whose answer is impossible, given the key's previous value."""


IMPOSSIBLE = Impossible()


def value_after(before: KeyState, operation: Operation) -> KeyState | Impossible:
    """The key's value after the operation, or IMPOSSIBLE if its answer contradicts `before`."""
    assert not isinstance(operation.command, Call)  # the model has only the built-in commands
    effect = expected_effect(operation.command, before)
    if operation.ok is False:
        # Other commands may be refused for reasons outside the model, such as a limit on lengths.
        if effect.ok and isinstance(operation.command, Cas):
            return IMPOSSIBLE
        after = before
    elif effect.ok:
        after = effect.after
    else:
        return IMPOSSIBLE
    agrees_with_answer = operation.value is UNSET or operation.value == after
    return after if agrees_with_answer else IMPOSSIBLE

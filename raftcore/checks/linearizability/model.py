"""The sequential specification by which histories are checked: a map of independent keys, all of
which are absent at first.
"""

from msgspec import UNSET

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.reference_kv import KeyState, apply_command
from raftcore.vocabulary.commands import Cas


class Impossible:
    """Returned instead of a state: the operation can't have had its answer in the state before."""


IMPOSSIBLE = Impossible()


def value_after(held: KeyState, operation: Operation) -> KeyState | Impossible:
    """The key's value after the operation, or IMPOSSIBLE if the answer contradicts the value
    before it.
    """
    after, succeeds = apply_command(held, operation.command)
    if operation.ok is False and succeeds:
        if isinstance(operation.command, Cas):  # it fails only if the key holds another value
            return IMPOSSIBLE
        after = held  # the command was refused and changed nothing
    elif operation.ok is not False and not succeeds:
        return IMPOSSIBLE
    return after if operation.value is UNSET or operation.value == after else IMPOSSIBLE

"""The sequential specifications by which histories are checked."""

from enum import StrEnum

from msgspec import UNSET, Struct

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.reference_kv import KeyCommand, KeyState, apply_command
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, Set


class Nil(StrEnum):
    """A value in a Set or Cas from a file that stands for an absent key.

    Jepsen's clients can write it and compare with it; ours can't.
    """

    NIL = "nil"


class Impossible:
    """Returned instead of a state: the operation can't have had its answer in the state before."""


IMPOSSIBLE = Impossible()


class Model(Struct, frozen=True):
    """A map of independent keys that accepts these commands. All keys are absent at first."""

    name: str
    commands: tuple[type[KeyCommand], ...]

    def step(self, held: KeyState, operation: Operation) -> KeyState | Impossible:
        """The key's value after the operation, or IMPOSSIBLE if the answer contradicts the value
        before it.
        """
        after, succeeds = _apply(held, operation.command)
        if operation.ok is False and succeeds:
            if isinstance(operation.command, Cas):  # it fails only if the key holds another value
                return IMPOSSIBLE
            after = held  # the command was refused and changed nothing
        elif operation.ok is not False and not succeeds:
            return IMPOSSIBLE
        return after if operation.value is UNSET or operation.value == after else IMPOSSIBLE


def _apply(held: KeyState, command: KeyCommand) -> tuple[KeyState, bool]:
    """`apply_command` for commands that may have Nil as a value."""
    after: KeyState
    if isinstance(command, Cas) and command.expected is Nil.NIL:
        after, succeeds = (command.value, True) if held is None else (held, False)
    else:
        after, succeeds = apply_command(held, command)
    return None if after is Nil.NIL else after, succeeds


REGISTER = Model("register", (Get, Set, Cas))
KEY_VALUE = Model("key-value store", (Get, Set, Cas, Delete, Append))

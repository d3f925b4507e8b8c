"""Checks a history with custom commands against one order: that of the log.

A custom command may use any key, so keys are not independent. Its result is known only where the
servers executed it, so no other order can be tried, and a failure proves nothing.
"""

from collections.abc import Sequence
from math import inf

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.model import Impossible, value_after
from raftcore.checks.reference_kv import KeyState
from raftcore.vocabulary.commands import Call, Get


def legal_prefix(operations: Sequence[Operation]) -> tuple[Operation, ...]:
    """The operations in the log's order, as far as that agrees with real time and all answers."""
    store: dict[str, KeyState] = {}
    latest_call = -inf
    prefix = []
    for operation in sorted(filter(_has_happened, operations), key=_place):
        latest_call = max(latest_call, operation.began)
        if operation.ended < latest_call or not _is_explained(operation, store):
            break
        assert operation.execution
        store.update(operation.execution.changes)
        prefix.append(operation)
    return tuple(prefix)


def _has_happened(operation: Operation) -> bool:
    """Whether it was executed, and a client or the store shows that."""
    execution = operation.execution
    return execution is not None and (operation.ok is not None or bool(execution.changes))


def _place(operation: Operation) -> tuple[int, bool, float]:
    """A read comes after the last entry that it saw."""
    assert operation.execution
    return operation.execution.index, isinstance(operation.command, Get), operation.began


def _is_explained(operation: Operation, store: dict[str, KeyState]) -> bool:
    """Whether the operation has its answer and its changes when it runs on this store."""
    command = operation.command
    execution = operation.execution
    assert execution
    if isinstance(command, Call):
        return operation.ok is None or execution.answer == (operation.ok, operation.value)
    before = store.get(command.key)
    after = value_after(before, operation)
    if isinstance(after, Impossible):
        return False
    if not execution.changes:
        return after == before
    return execution.changes == ((command.key, after),)

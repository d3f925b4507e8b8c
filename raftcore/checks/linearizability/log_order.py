"""Checks a history with custom commands against one order: that of the log.

A custom command may use any key, so keys are not independent. Its result is known only where the
servers executed it, so no other order can be tried. If the log's order does not explain the
answers, the history may therefore still be linearizable.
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
    for operation in sorted(filter(_has_happened, operations), key=_log_order_key):
        latest_call = max(latest_call, operation.began)
        # An operation can't come after one that was called only after it had ended.
        if operation.ended < latest_call or not _is_explained(operation, store):
            break
        assert operation.execution
        store.update(operation.execution.changes)
        prefix.append(operation)
    return tuple(prefix)


def _has_happened(operation: Operation) -> bool:
    """Whether the operation was executed, and was either answered or changed the store."""
    execution = operation.execution
    return execution is not None and (operation.ok is not None or bool(execution.changes))


def _log_order_key(operation: Operation) -> tuple[int, bool, float]:
    """The sort key for log order. A read comes after the last entry that it saw."""
    assert operation.execution
    return operation.execution.index, isinstance(operation.command, Get), operation.began


def _is_explained(operation: Operation, store: dict[str, KeyState]) -> bool:
    """Whether running the operation on this store gives its recorded answer and changes."""
    command = operation.command
    execution = operation.execution
    assert execution
    if isinstance(command, Call):
        return operation.ok is None or execution.answer == (operation.ok, operation.value)
    old_value = store.get(command.key)
    new_value = value_after(old_value, operation)
    if isinstance(new_value, Impossible):
        return False
    if not execution.changes:
        return new_value == old_value
    return execution.changes == ((command.key, new_value),)

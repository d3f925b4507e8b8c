"""Checks a growing history for linearizability, without searching all of it each time.

A prefix of the last legal order is kept, and only the remaining operations are searched. If they
can follow the prefix, the history is linearizable. If they can't, that proves nothing, so the whole
history is searched.

A legal order is a sequence of the operations that explains all their answers, and in which an
operation that ended before another began comes first.
"""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Self

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.linearizability import LinearizabilityResult, Verdict, check
from raftcore.checks.linearizability.client_history import EARLIER_CLIENTS, Operation
from raftcore.checks.linearizability.model import Impossible, value_after
from raftcore.checks.reference_kv import KeyState
from raftcore.vocabulary.commands import Call, Set

BUDGET = 100_000
"""The maximum number of checker steps for one history, which take about 50 ms."""

RECENT_OPERATIONS = 200
"""How many operations at the end of an order are searched again. New answers may reorder them."""


class _Prefix(Struct, frozen=True):
    """Operations in a legal order, the store after them, and when the last of them began."""

    order: tuple[Operation, ...] = ()
    store: Mapping[str, KeyState] = {}
    latest_begin: float = -inf

    def followed_by(self, operations: tuple[Operation, ...]) -> _Prefix:
        store = dict(self.store)
        latest_begin = self.latest_begin
        for operation in operations:
            assert not isinstance(operation.command, Call)
            value = value_after(store.get(operation.command.key), operation)
            assert not isinstance(value, Impossible)
            store[operation.command.key] = value
            latest_begin = max(latest_begin, operation.began)
        return _Prefix(self.order + operations, store, latest_begin)

    def complete(self, history: Sequence[Operation]) -> LinearizabilityResult | None:
        """A legal order of the history that starts with this prefix; None if none is found."""
        prefix_operations = set(self.order)
        # An operation that has been answered since then is no longer equal to the ordered one.
        if not prefix_operations or prefix_operations.difference(history):
            return None
        remaining_operations = [
            operation for operation in history if operation not in prefix_operations
        ]

        # These writes stand in for the prefix: they give each key the value that it left.
        initial_writes = {}
        for operation in remaining_operations:
            # Give up at a custom command, which may touch any key, and at an operation that must
            # come before part of the prefix.
            if isinstance(operation.command, Call) or operation.ended < self.latest_begin:
                return None
            key = operation.command.key
            value = self.store.get(key)
            if value is not None:
                initial_writes[key] = Operation(EARLIER_CLIENTS, Set(key, value), -inf, -inf, True)

        result = check([*initial_writes.values(), *remaining_operations], BUDGET)
        if result.verdict is not Verdict.LINEARIZABLE:
            return None
        order = self.order + result.longest_prefix[len(initial_writes) :]
        return replace(result, longest_prefix=order)


class HistoryChecker:
    """Checks histories for linearizability, and keeps the latest result."""

    def __init__(self) -> None:
        self._operations: tuple[Operation, ...] = ()
        self._result = check(())
        self._prefix = _Prefix()

    def inherit(self, parent: Self) -> None:
        """Start from the prefix that `parent` has found."""
        self._prefix = parent._prefix

    def check(self, operations: tuple[Operation, ...]) -> LinearizabilityResult:
        """Whether this history is linearizable, as far as BUDGET allows."""
        if operations != self._operations:
            # One statement, so that an interrupt can't pair a history with an older result.
            self._operations, self._result = operations, self._search(operations)
        return self._result

    def _search(self, operations: tuple[Operation, ...]) -> LinearizabilityResult:
        prefix = self._prefix
        result = prefix.complete(operations)
        if result is None:
            prefix = _Prefix()
            result = check(operations, BUDGET)
        if result.verdict is Verdict.LINEARIZABLE and not result.by_log_order:
            # Extend the prefix with all new operations except the most recent ones.
            settled_operations = result.longest_prefix[len(prefix.order) : -RECENT_OPERATIONS]
            self._prefix = prefix.followed_by(settled_operations)
        return result

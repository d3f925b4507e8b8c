"""The linearizability checker.

An order of the operations is "legal" if it explains every answer, and each operation takes effect
between its call and its answer. A history is linearizable if it has a legal order.

The checker uses Wing and Gong's search for such an order, with Lowe's memoization. Keys
are independent, so each has its own search (P-compositionality). The searches take turns: as soon
as one key has no legal order, the history is refuted, however hard the others are.

A history with custom commands is not searched; see log_order.py.
"""

from collections import deque
from collections.abc import Iterable
from enum import StrEnum
from itertools import accumulate

from msgspec import Struct

from raftcore._support.reprs import BriefTuple, short_repr, summary
from raftcore.arguments.public import public_class, public_function
from raftcore.arguments.scalars import int_argument
from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.log_order import legal_prefix
from raftcore.checks.linearizability.search import Search
from raftcore.errors import ConfigError, UnknownOutcomeError
from raftcore.statemachine.display_text import key_text
from raftcore.vocabulary.commands import Call, Get, StoreCommand, class_names

BUDGET = 2_000_000
"""The default limit on steps; a step tries one operation."""

STEPS_PER_TURN = 1_024
"""Steps of one key's search before the next search continues."""

MEMORY_BYTES = 256 * 1024**2
"""The limit on the memory of all searches of a check.

It includes values, so a few long ones can use it up in a few steps.
"""


class Verdict(StrEnum):
    """The outcome of `check`. UNKNOWN means that it found neither an order nor a contradiction.

    As a condition, only LINEARIZABLE is true.
    """

    LINEARIZABLE = "linearizable"
    NOT_LINEARIZABLE = "not linearizable"
    UNKNOWN = "unknown"

    def __bool__(self) -> bool:
        return self is Verdict.LINEARIZABLE


@public_class
class LinearizabilityResult(Struct, frozen=True):
    """The result of `check`: a verdict with its evidence.

    As a condition, it is true if the history is linearizable.

    Attributes:
        verdict: Whether the history is linearizable.
        longest_prefix: Operations in a legal order. For LINEARIZABLE, all that are known to have
            happened. For NOT_LINEARIZABLE, operations on one key, including all that were answered
            before `cannot_follow`. For UNKNOWN, as far as the search got.
        cannot_follow: The operation whose answer no legal order explains, or None.
        steps: The number of steps that the search took.
        out_of_memory: Whether the search stopped at its memory limit.
        by_log_order: Whether only the log's order was tried, because of custom commands.
    """

    verdict: Verdict
    longest_prefix: tuple[Operation, ...]
    cannot_follow: Operation | None
    steps: int
    out_of_memory: bool = False
    by_log_order: bool = False

    def __repr__(self) -> str:
        return summary(self, "verdict", "sentence")

    def __bool__(self) -> bool:
        """Whether the history is linearizable. Raises UnknownOutcomeError if that is undecided."""
        if self.verdict is Verdict.UNKNOWN:
            raise UnknownOutcomeError(f"the result is neither true nor false: {self.sentence}")
        return self.verdict is Verdict.LINEARIZABLE

    def _last_write_text(self, operation: Operation) -> str:
        writes = [
            write
            for write in self.longest_prefix
            if write.ok and write.ended < operation.began and not isinstance(write.command, Get)
        ]
        if not writes:
            return ""
        last_write = max(writes, key=lambda write: write.ended)
        return f"; the last write that was answered before its call is {last_write}"

    @property
    def sentence(self) -> str:
        """The verdict in words, without a final period."""
        if self.cannot_follow is not None:
            key = key_text(_key(self.cannot_follow))
            remark = ", a read that may be stale," if self.cannot_follow.stale else ""
            return (
                f"{self.cannot_follow}{remark} contradicts earlier answers: "
                f"no order of the operations on {key}, each at a moment between its call "
                f"and its answer, explains them all{self._last_write_text(self.cannot_follow)}"
            )
        if self.out_of_memory:
            megabytes = MEMORY_BYTES // 1024**2
            advice = "shorter values or fewer unanswered operations would help"
            return (
                f"undecided: the search used up its {megabytes} MB after {self.steps:,} steps; "
                f"{advice}"
            )
        if self.verdict is Verdict.UNKNOWN and self.by_log_order:
            return (
                "undecided: the order of the log does not explain all answers, and with custom "
                "commands no other order can be tried"
            )
        if self.verdict is Verdict.UNKNOWN:
            return f"undecided after {self.steps:,} steps; a larger budget may decide it"
        return (
            "one order of the operations, each at a moment between its call and its answer, "
            "explains all answers"
        )


@public_function
def check(history: Iterable[Operation], budget: int = BUDGET) -> LinearizabilityResult:
    """Check whether a history of client operations is linearizable.

    All keys are absent at first. Every read is judged, whatever its mode: a history in which a read
    returns an overwritten value is not linearizable, even if Raft has broken no promise.

    A history with custom commands must be that of a whole run. Only the order of the log is tried,
    with the results that the servers computed. If it does not fit, the verdict is UNKNOWN.

    Args:
        history: The operations, such as `history(cluster)`.
        budget: The maximum number of search steps, after which the verdict is UNKNOWN.

    Raises:
        ConfigError: An argument is not valid, or an operation ends before it begins.

    Examples:
        >>> write = Operation("C1", "SET colour red", began=1, ended=2, ok=True)
        >>> read = Operation("C2", "GET colour", began=3, ended=4, ok=True, value=None)
        >>> check([write, read]).verdict.value
        'not linearizable'
    """
    steps = int_argument("budget", budget)
    if steps is None or steps < 1:
        raise ConfigError(
            f"budget={short_repr(budget)} is not a number of steps; give a whole number, at least 1"
        )
    try:
        operations = iter(history)
    except TypeError:
        raise ConfigError(
            f"a {type(history).__name__} is not a history; give the operations: "
            "check(history(cluster))"
        ) from None
    valid_operations = _validate_history(operations)
    if any(isinstance(operation.command, Call) for operation in valid_operations):
        return _check_log_order(valid_operations)
    return _search(list(map(Search, _by_key(valid_operations).values())), steps)


def _check_log_order(operations: list[Operation]) -> LinearizabilityResult:
    prefix = legal_prefix(operations)
    answered_count = sum(operation.ok is not None for operation in operations)
    explained_count = sum(operation.ok is not None for operation in prefix)
    verdict = Verdict.LINEARIZABLE if explained_count == answered_count else Verdict.UNKNOWN
    return LinearizabilityResult(verdict, BriefTuple(prefix), None, len(prefix), by_log_order=True)


def _search(searches: list[Search], budget: int) -> LinearizabilityResult:
    """Advance the searches in turn until one fails, all succeed, or steps or memory run out."""
    open_searches = deque(searches)
    steps_left = budget
    held_bytes = 0
    out_of_memory = False
    while open_searches and steps_left:
        search = open_searches.popleft()
        before_bytes = search.held_bytes
        steps_left -= search.advance(min(STEPS_PER_TURN, steps_left), MEMORY_BYTES - held_bytes)
        if search.refuted:
            return LinearizabilityResult(
                Verdict.NOT_LINEARIZABLE,
                BriefTuple(search.prefix()),
                search.cannot_follow,
                budget - steps_left,
            )
        if search.has_order:
            search.release()
        else:
            open_searches.append(search)
        held_bytes += search.held_bytes - before_bytes
        if open_searches and held_bytes > MEMORY_BYTES:
            # Give up the largest search. Another key may still refute the history.
            largest_search = max(open_searches, key=lambda open_search: open_search.held_bytes)
            open_searches.remove(largest_search)
            held_bytes -= largest_search.held_bytes
            largest_search.release()
            out_of_memory = True
    verdict = Verdict.UNKNOWN if open_searches or out_of_memory else Verdict.LINEARIZABLE
    return LinearizabilityResult(
        verdict,
        BriefTuple(_merge([search.prefix() for search in searches])),
        None,
        budget - steps_left,
        out_of_memory,
    )


def _validate_history(history: Iterable[Operation]) -> list[Operation]:
    """The operations as a list. Raises ConfigError if one is not valid."""
    operations = []
    for number, operation in enumerate(history, 1):
        if not isinstance(operation, Operation):
            raise ConfigError(
                f"item {number} of the history is {short_repr(operation)}; give Operations, "
                "as `history(run)` does"
            )
        if not isinstance(operation.command, StoreCommand):
            raise ConfigError(
                f"operation {number} has the command {short_repr(operation.command)}; "
                f"give {class_names('or')}"
            )
        if not operation.began <= operation.ended:  # unlike `>`, this also refuses NaN
            raise ConfigError(
                f"operation {number}, {operation}, ended at {operation.ended:g}, "
                f"before it began at {operation.began:g}"
            )
        operations.append(operation)
    return operations


def _key(operation: Operation) -> str:
    assert not isinstance(operation.command, Call)  # a history with calls is not searched
    return operation.command.key


def _by_key(history: Iterable[Operation]) -> dict[str, list[Operation]]:
    """The operations of each key, in the order of their calls."""
    by_key: dict[str, list[Operation]] = {}
    for operation in history:
        by_key.setdefault(_key(operation), []).append(operation)
    return {
        key: sorted(operations, key=lambda call: call.began) for key, operations in by_key.items()
    }


def _earliest_moments(order: Iterable[Operation]) -> list[float]:
    """The earliest position at which each operation can take effect, given this order.

    That is the latest call among the operation itself and those before it.
    """
    return list(accumulate((operation.began for operation in order), max))


def _merge(orders: list[tuple[Operation, ...]]) -> tuple[Operation, ...]:
    """Merge the legal orders of all keys into one, sorted by the earliest possible moments."""
    timed_operations: list[tuple[float, Operation]] = []
    for order in orders:
        timed_operations.extend(zip(_earliest_moments(order), order, strict=True))
    timed_operations.sort(key=lambda pair: pair[0])  # stable, so each key keeps its order
    return tuple(operation for _, operation in timed_operations)

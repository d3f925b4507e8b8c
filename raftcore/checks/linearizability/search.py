"""The search for a legal order of one key's operations (Wing and Gong, Lowe).

Calls and answers are in a linked list, in chronological order. An operation that is linearized is
removed from the list. The calls before the first remaining answer are those that may come next.
Operations without an answer are in a second list and are tried after the others, since most
histories need few of them. When no call is left to try, the search backtracks: it puts the last
linearized operation back.

The XOR of random codes stands for a set of linearized operations (Zobrist hashing), since the sets
of a long history would take too much memory. Two different sets have the same code with a
probability of 2 to the power of -CODE_BITS.
"""

import sys
from collections.abc import Sequence
from random import Random

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.model import Impossible, value_after
from raftcore.checks.reference_kv import KeyState
from raftcore.vocabulary.commands import Command, Get

HEAD = 0
OPEN = 0
IS_ANSWER = -1
NO_STATE = -1
"""Used in place of a state's number: the operation is impossible here, or unnecessary."""

BYTES_PER_STEP = 400
"""The approximate memory for one entry of `_seen`."""

BYTES_PER_TRANSITION = 40
"""The approximate memory for one entry of `_next_state`."""

CODE_BITS = 128


class _EntryList:
    """Two doubly linked lists of entries: calls with their answers, and calls without one.

    Entries are numbered in chronological order, from 1.

    HEAD is the head of the first list; `open_head`, higher than every entry, is that of the second.
    These are indexed by entry: operation; answer, the entry of a call's answer, OPEN if there is
    none, IS_ANSWER for an answer itself; code, of a call; same_command, the previous open call with
    the same command, or HEAD; is_lifted, whether a call was removed, and true for HEAD. unanswered:
    the number of answers in the list.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        calls = [(operation.began, False, number) for number, operation in enumerate(operations)]
        answers = [
            (operation.ended, True, number)
            for number, operation in enumerate(operations)
            if operation.ok is not None
        ]
        moments = sorted(calls + answers)
        size = len(moments) + 1
        # entries begin at 1
        self.operation = [operations[number] for _, _, number in [*moments[:1], *moments]]
        self.open_head = size
        self.after = [HEAD] * (size + 1)
        self.before = [HEAD] * (size + 1)
        self.answer = [OPEN] * size
        self.code = [0] * size
        self.same_command = [HEAD] * size
        self.is_lifted = [entry == HEAD for entry in range(size)]
        self.unanswered = len(answers)
        draw_code = Random(0).getrandbits
        call_of: dict[int, int] = {}
        previous: dict[Command, int] = {}
        for entry, (_, is_answer, number) in enumerate(moments, 1):
            if is_answer:
                self.answer[call_of[number]] = entry
                self.answer[entry] = IS_ANSWER
                continue
            call_of[number] = entry
            self.code[entry] = draw_code(CODE_BITS)
            if operations[number].ok is None:
                self.same_command[entry] = previous.get(operations[number].command, HEAD)
                previous[operations[number].command] = entry
        is_open = [operations[number].ok is None for _, _, number in moments]
        self._join(HEAD, [entry for entry, alone in enumerate(is_open, 1) if not alone])
        self._join(size, [entry for entry, alone in enumerate(is_open, 1) if alone])

    def _join(self, head: int, entries: list[int]) -> None:
        for left, right in zip([head, *entries], [*entries, head], strict=True):
            self._link(left, right)

    def lift(self, call: int) -> None:
        answer = self.answer[call]
        self.is_lifted[call] = True
        self._link(self.before[call], self.after[call])
        if answer != OPEN:
            self._link(self.before[answer], self.after[answer])
            self.unanswered -= 1

    def unlift(self, call: int) -> None:
        answer = self.answer[call]
        self.is_lifted[call] = False
        if answer != OPEN:
            self._link(self.before[answer], answer)
            self._link(answer, self.after[answer])
            self.unanswered += 1
        self._link(self.before[call], call)
        self._link(call, self.after[call])

    def _link(self, left: int, right: int) -> None:
        self.after[left], self.before[right] = right, left


class Search:
    """A search that can be interrupted and continued.

    Operations without an answer may be missing from the order.

    found: there is a legal order. refuted: there is none.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._list = _EntryList(
            [
                operation
                for operation in operations
                if operation.ok is not None or not isinstance(operation.command, Get)
            ]
        )
        self._states: list[KeyState] = [None]
        self._number_of: dict[KeyState, int] = {None: 0}
        # by entry: the state after it, by the state before it
        self._next_state: list[dict[int, int]] = [{} for _ in self._list.after]
        # Of each linearized operation: its call, the state before it, and the first answer then
        # (`open_head` if not reached yet).
        self._order: list[tuple[int, int, int]] = []
        self._linearized = 0
        self._state = 0
        # (linearized, state) that was reached before (Lowe)
        self._seen: set[tuple[int, int]] = set()
        self._entry, self._next_answer = self._list.after[HEAD], self._list.open_head
        self._states_bytes = 0
        # the latest answer that no order got past, and the order that reached it
        self._furthest = HEAD
        self._furthest_order: list[int] = []
        # this many operations at the beginning of that order are still those of `_order`
        self._shared = 0
        self.found = not self._list.unanswered
        self.refuted = False

    @property
    def held_bytes(self) -> int:
        return self._states_bytes + len(self._seen) * BYTES_PER_STEP

    def advance(self, limit: int, free_bytes: int) -> int:
        """Continue for at most `limit` steps, each of which tries one operation, and return their
        number.

        Stops as soon as new states take more than `free_bytes`.
        """
        entries = self._list
        next_state = self._next_state
        seen = self._seen
        after = entries.after
        answer = entries.answer
        code = entries.code
        open_head = entries.open_head
        same_command = entries.same_command
        is_lifted = entries.is_lifted
        entry = self._entry
        barrier = self._next_answer
        linearized = self._linearized
        state = self._state
        steps = 0
        most_bytes = self._states_bytes + free_bytes
        while entries.unanswered and steps < limit and self._states_bytes <= most_bytes:
            if entry > barrier:
                entry, barrier, linearized, state = self._backtrack(barrier, linearized, state)
                if self.refuted:
                    return steps
                continue
            if answer[entry] == IS_ANSWER:
                entry, barrier = after[open_head], entry
                continue
            steps += 1
            following = next_state[entry].get(state)
            if following is None:
                following = self._step(entry, state)
            reached = linearized ^ code[entry], following
            # of equal open calls, the first goes first
            if following == NO_STATE or not is_lifted[same_command[entry]] or reached in seen:
                entry = after[entry]
                continue
            seen.add(reached)
            self._order.append((entry, state, barrier))
            entries.lift(entry)
            linearized, state = reached
            entry = after[HEAD]
            barrier = open_head
        self._entry = entry
        self._next_answer = barrier
        self._linearized = linearized
        self._state = state
        self.found = not entries.unanswered
        return steps

    def release(self) -> None:
        """Free the memory.

        The search can't continue after that, but its prefix can still be read.
        """
        self._states = []
        self._number_of = {}
        self._next_state = []
        self._seen = set()
        self._states_bytes = 0

    def _step(self, call: int, state: int) -> int:
        """The number of the state after this operation; NO_STATE if its answer is impossible, or if
        it is open and changes nothing.
        """
        held = self._states[state]
        answer = self._list.answer[call]
        following = value_after(held, self._list.operation[call])
        if isinstance(following, Impossible) or (answer == OPEN and following == held):
            number = NO_STATE
        else:
            number = self._number_of.setdefault(following, len(self._states))
            if number == len(self._states):
                self._states.append(following)
                self._states_bytes += sys.getsizeof(following)
        self._next_state[call][state] = number
        self._states_bytes += BYTES_PER_TRANSITION
        return number

    def _backtrack(self, answer: int, linearized: int, state: int) -> tuple[int, int, int, int]:
        """Undo the last choice, since no order gets past this answer.

        Returns the next entry, barrier, linearized set and state.
        """
        entries = self._list
        if answer > self._furthest:
            self._furthest_order[self._shared :] = [
                call for call, _, _ in self._order[self._shared :]
            ]
            self._furthest, self._shared = answer, len(self._order)
        while self._order:
            call, state, barrier = self._order.pop()
            self._shared = min(self._shared, len(self._order))
            linearized ^= entries.code[call]
            entries.unlift(call)
            if not _is_read_only(entries.operation[call]):
                return entries.after[call], barrier, linearized, state
        self.refuted = True
        return HEAD, HEAD, linearized, state

    @property
    def cannot_follow(self) -> Operation:
        """For a history without a legal order: the operation whose answer no order got past."""
        return self._list.operation[self._furthest]

    def prefix(self) -> tuple[Operation, ...]:
        """The order that was found, or the first of those that got furthest."""
        calls = [call for call, _, _ in self._order] if self.found else self._furthest_order
        return tuple(self._list.operation[call] for call in calls)


def _is_read_only(operation: Operation) -> bool:
    """Whether the operation leaves the value unchanged.

    It can be linearized as soon as possible, so backtracking need not try it later.
    """
    return operation.ok is False or isinstance(operation.command, Get)

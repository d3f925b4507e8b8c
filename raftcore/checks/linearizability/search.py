"""The search for a legal order of one key's operations (Wing and Gong, Lowe).

Calls and answers are the "entries" of a linked list, in chronological order; they are not Raft's
log entries. To "linearize" an operation is to choose it as the next one in the order. It is then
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
"""The entry before the first one in the list of answered calls."""

OPEN = 0
"""In `_EntryList.answer`: this entry is an open call, which means that it was never answered."""

IS_ANSWER = -1
"""In `_EntryList.answer`: this entry is itself an answer."""

NO_STATE = -1
"""Used in place of a state's number: the operation is impossible here, or unnecessary."""

BYTES_PER_STEP = 400
"""The approximate memory for one entry of `_seen`."""

BYTES_PER_TRANSITION = 40
"""The approximate memory for one entry of `_next_state`."""

CODE_BITS = 128


class _EntryList:
    """Two circular, doubly linked lists: one of calls and their answers, and one of open calls.

    An entry is a call or an answer. Entries are numbered in chronological order, from 1, and that
    number is the index into the attributes that are Python lists.

    Attributes:
        operation: The operation to which the entry belongs.
        after: The next entry in its list.
        before: The previous entry in its list.
        answer: The entry of a call's answer, or OPEN, or IS_ANSWER.
        code: The random code of a call.
        same_command: For an open call, the previous open call with an equal command; else HEAD.
        is_removed: Whether a call is linearized, and so removed from its list. True for HEAD.
        open_head: The head of the list of open calls. It is higher than every entry.
        answers_left: The number of answers that are still in the list.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        # A moment is (position, is_answer, the operation's number). In a tie, calls go first.
        calls = [(operation.began, False, number) for number, operation in enumerate(operations)]
        answers = [
            (operation.ended, True, number)
            for number, operation in enumerate(operations)
            if operation.ok is not None
        ]
        moments = sorted(calls + answers)
        size = len(moments) + 1
        # entries begin at 1, so the first operation also serves as a placeholder at 0
        self.operation = [operations[number] for _, _, number in [*moments[:1], *moments]]
        self.open_head = size
        self.after = [HEAD] * (size + 1)
        self.before = [HEAD] * (size + 1)
        self.answer = [OPEN] * size
        self.code = [0] * size
        self.same_command = [HEAD] * size
        self.is_removed = [entry == HEAD for entry in range(size)]
        self.answers_left = len(answers)
        draw_code = Random(0).getrandbits
        call_of: dict[int, int] = {}
        latest_open_call: dict[Command, int] = {}
        for entry, (_, is_answer, number) in enumerate(moments, 1):
            if is_answer:
                self.answer[call_of[number]] = entry
                self.answer[entry] = IS_ANSWER
                continue
            call_of[number] = entry
            self.code[entry] = draw_code(CODE_BITS)
            if operations[number].ok is None:
                self.same_command[entry] = latest_open_call.get(operations[number].command, HEAD)
                latest_open_call[operations[number].command] = entry
        entries = range(1, size)
        self._join(HEAD, [entry for entry in entries if self.answer[entry] != OPEN])
        self._join(self.open_head, [entry for entry in entries if self.answer[entry] == OPEN])

    def _join(self, head: int, entries: list[int]) -> None:
        """Link the entries into a circular list that starts at `head`."""
        for left, right in zip([head, *entries], [*entries, head], strict=True):
            self._link(left, right)

    def remove(self, call: int) -> None:
        answer = self.answer[call]
        self.is_removed[call] = True
        self._link(self.before[call], self.after[call])
        if answer != OPEN:
            self._link(self.before[answer], self.after[answer])
            self.answers_left -= 1

    def put_back(self, call: int) -> None:
        """Undo the latest `remove`. A removed entry still points to its former neighbours."""
        answer = self.answer[call]
        self.is_removed[call] = False
        if answer != OPEN:
            self._link(self.before[answer], answer)
            self._link(answer, self.after[answer])
            self.answers_left += 1
        self._link(self.before[call], call)
        self._link(call, self.after[call])

    def _link(self, left: int, right: int) -> None:
        self.after[left] = right
        self.before[right] = left


class Search:
    """The search for one key, which can be interrupted and continued.

    Operations without an answer may be missing from the order.

    Attributes:
        has_order: Whether a legal order has been found.
        refuted: Whether it is certain that there is no legal order.
    """

    def __init__(self, operations: Sequence[Operation]) -> None:
        # A read without an answer neither changes nor reveals the value.
        relevant_operations = [
            operation
            for operation in operations
            if operation.ok is not None or not isinstance(operation.command, Get)
        ]
        self._list = _EntryList(relevant_operations)

        # ---- caches
        self._states: list[KeyState] = [None]
        """The values of the key that have occurred. A state is an index into this list."""
        self._number_of: dict[KeyState, int] = {None: 0}
        """The state of each value."""
        self._next_state: list[dict[int, int]] = [{} for _ in self._list.after]
        """`_next_state[call][state]` is the state after that call, or NO_STATE."""
        self._states_bytes = 0
        """The approximate memory of the three fields above."""
        self._seen: set[tuple[int, int]] = set()
        """The pairs of `_linearized` and `_state` that were reached. None is explored twice."""

        # ---- where the search is
        self._order: list[tuple[int, int, int]] = []
        """Each linearized call, with the values of `_state` and `_barrier` before it."""
        self._linearized = 0
        """The XOR of the codes of the calls in `_order`."""
        self._state = 0
        """The state after the calls in `_order`."""
        self._entry = self._list.after[HEAD]
        """The entry to try next."""
        self._barrier = self._list.open_head
        """The first answer in the list, or `open_head` until the scan has reached it.

        A call after the barrier can't be linearized next.
        """

        # ---- the best attempt, which is the evidence if there is no legal order
        self._furthest_answer = HEAD
        """The latest answer at which the search had to backtrack."""
        self._furthest_order: list[int] = []
        """The calls that were linearized at that point."""
        self._shared_length = 0
        """How many calls at the start of `_furthest_order` are still those of `_order`."""

        self.has_order = not self._list.answers_left
        self.refuted = False

    @property
    def held_bytes(self) -> int:
        return self._states_bytes + len(self._seen) * BYTES_PER_STEP

    def advance(self, limit: int, free_bytes: int) -> int:
        """Try at most `limit` operations, and return how many were tried.

        Stops as soon as new states take more than `free_bytes`.
        """
        # The loop runs millions of times, and local variables are faster than attributes.
        entries = self._list
        next_state = self._next_state
        visited_points = self._seen
        after = entries.after
        answer = entries.answer
        code = entries.code
        open_head = entries.open_head
        same_command = entries.same_command
        is_removed = entries.is_removed
        entry = self._entry
        barrier = self._barrier
        linearized = self._linearized
        state = self._state
        steps = 0
        max_bytes = self._states_bytes + free_bytes
        while entries.answers_left and steps < limit and self._states_bytes <= max_bytes:
            if entry > barrier:  # every call that could come next has been tried
                entry, barrier, linearized, state = self._backtrack(barrier, linearized, state)
                if self.refuted:
                    return steps
                continue
            if answer[entry] == IS_ANSWER:  # continue with the open calls before this answer
                barrier = entry
                entry = after[open_head]
                continue
            steps += 1
            new_state = next_state[entry].get(state)
            if new_state is None:
                new_state = self._step(entry, state)
            search_point = linearized ^ code[entry], new_state
            # Equal open calls are interchangeable, so only the earliest remaining one is tried.
            if (
                new_state == NO_STATE
                or not is_removed[same_command[entry]]
                or search_point in visited_points
            ):
                entry = after[entry]
                continue
            visited_points.add(search_point)
            self._order.append((entry, state, barrier))
            entries.remove(entry)
            linearized, state = search_point
            entry = after[HEAD]
            barrier = open_head
        self._entry = entry
        self._barrier = barrier
        self._linearized = linearized
        self._state = state
        self.has_order = not entries.answers_left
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
        """Compute and cache the state after this call.

        It is NO_STATE if the call's answer is impossible, or if it is open and changes nothing.
        """
        old_value = self._states[state]
        answer = self._list.answer[call]
        new_value = value_after(old_value, self._list.operation[call])
        if isinstance(new_value, Impossible) or (answer == OPEN and new_value == old_value):
            new_state = NO_STATE
        else:
            new_state = self._number_of.setdefault(new_value, len(self._states))
            if new_state == len(self._states):
                self._states.append(new_value)
                self._states_bytes += sys.getsizeof(new_value)
        self._next_state[call][state] = new_state
        self._states_bytes += BYTES_PER_TRANSITION
        return new_state

    def _backtrack(self, answer: int, linearized: int, state: int) -> tuple[int, int, int, int]:
        """Undo the last choice, since no order gets past this answer.

        Returns the next entry, barrier, linearized set and state.
        """
        entries = self._list
        if answer > self._furthest_answer:
            self._furthest_order[self._shared_length :] = [
                call for call, _, _ in self._order[self._shared_length :]
            ]
            self._furthest_answer = answer
            self._shared_length = len(self._order)
        while self._order:
            call, state, barrier = self._order.pop()
            self._shared_length = min(self._shared_length, len(self._order))
            linearized ^= entries.code[call]
            entries.put_back(call)
            if not _is_read_only(entries.operation[call]):
                return entries.after[call], barrier, linearized, state
        self.refuted = True
        return HEAD, HEAD, linearized, state

    @property
    def cannot_follow(self) -> Operation:
        """For a history without a legal order: the operation whose answer no order got past."""
        return self._list.operation[self._furthest_answer]

    def prefix(self) -> tuple[Operation, ...]:
        """The legal order if one was found; otherwise the partial order that got furthest."""
        calls = [call for call, _, _ in self._order] if self.has_order else self._furthest_order
        return tuple(self._list.operation[call] for call in calls)


def _is_read_only(operation: Operation) -> bool:
    """Whether the operation leaves the value unchanged.

    It can be linearized as soon as possible, so backtracking need not try it later.
    """
    return operation.ok is False or isinstance(operation.command, Get)

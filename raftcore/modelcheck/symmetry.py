"""Symmetry reduction, as in TLC: states that differ only in the names of servers count as one.

The reduction is valid only if no rule depends on the name of a server. SymmetricTransitions checks
that during the search.

States and packets are passed as the numbers that the Interner gave to their canonical forms. So a
stimulus that is an `int` is a packet.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from itertools import chain, groupby, pairwise, permutations, product
from operator import getitem

from raftcore.consensus.node_io import DeadlineReached, Stimulus
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.canonical import CanonicalValue, Interner, canonicalize
from raftcore.modelcheck.model_invariants import OBSERVED_EVENTS
from raftcore.modelcheck.state import CRASH, FIRST_START, RESTART, SYNC, describe_message
from raftcore.modelcheck.transitions import Transition, TransitionTable
from raftcore.vocabulary.basic_types import ServerId

_COLLECTIONS = (tuple, frozenset)
_WITHOUT_NAMES = {int, float, bool, type, type(None)}


def permuted(value: CanonicalValue, names: Mapping[ServerId, ServerId]) -> CanonicalValue:
    """The value with each server name replaced as `names` says."""
    if isinstance(value, str):
        return names.get(value, value)
    if not isinstance(value, _COLLECTIONS):
        return value
    parts = [part if type(part) in _WITHOUT_NAMES else permuted(part, names) for part in value]
    return tuple(parts) if isinstance(value, tuple) else frozenset(parts)


class Permutation(dict[int, int]):
    """Maps the number of a canonical value to the number of the same value with other server names.

    Entries are computed on first use.
    """

    def __init__(self, interner: Interner, names: Mapping[ServerId, ServerId]) -> None:
        super().__init__()
        self._interner = interner
        self._names = names

    def __missing__(self, number: int) -> int:
        renamed_value = permuted(self._interner.values[number], self._names)
        new_number = self._interner.id_of(renamed_value)
        self[number] = new_number
        return new_number


def sorted_orders(keys: tuple[int, ...]) -> list[tuple[int, ...]]:
    """All ways to sort servers by their keys: several if keys are equal.

    Each way lists the positions of the servers.

    >>> sorted_orders((5, 3, 4))
    [(1, 2, 0)]
    >>> sorted_orders((7, 7, 1))
    [(2, 0, 1), (2, 1, 0)]
    """
    by_key = sorted(range(len(keys)), key=keys.__getitem__)
    groups = [permutations(group) for _, group in groupby(by_key, key=keys.__getitem__)]
    return [tuple(chain(*arrangement)) for arrangement in product(*groups)]


class Symmetry:
    """Chooses one representative of all states that differ only in the names of servers.

    Servers are sorted by a key that does not depend on names. Where keys are equal, all orders are
    tried, and the least state is chosen.
    """

    def __init__(self, interner: Interner, servers: Sequence[ServerId]) -> None:
        self._interner = interner
        self._servers = tuple(servers)
        # A server's sort key is the number of its state, with every name turned into "me" or
        # "other".
        self._sort_keys: list[Permutation] = [
            Permutation(interner, {name: "me" if name == me else "other" for name in servers})
            for me in servers
        ]
        self._orders = lru_cache(maxsize=None)(sorted_orders)
        self._renamings: dict[tuple[int, ...], Callable[[int], int]] = {}

    def representative(
        self, servers: tuple[int, ...], messages: tuple[int, ...], ghost_state: int
    ) -> tuple[int, ...]:
        """The representative of a state: its servers, ghost state and packets, as numbers."""
        sort_keys = tuple(map(getitem, self._sort_keys, servers, strict=True))
        orders = self._orders(sort_keys)
        if len(orders) == 1:
            return self._permuted(orders[0], servers, messages, ghost_state)
        return min([self._permuted(order, servers, messages, ghost_state) for order in orders])

    def _permuted(
        self,
        order: tuple[int, ...],
        servers: tuple[int, ...],
        messages: tuple[int, ...],
        ghost_state: int,
    ) -> tuple[int, ...]:
        """Rename the servers: the one at position `order[0]` becomes S1, and so on."""
        rename = self._renamings.get(order) or self._renaming(order)
        return (
            *map(rename, map(servers.__getitem__, order)),
            rename(ghost_state),
            *sorted(map(rename, messages)),
        )

    def _renaming(self, order: tuple[int, ...]) -> Callable[[int], int]:
        names = {
            self._servers[server]: name for server, name in zip(order, self._servers, strict=True)
        }
        rename = Permutation(self._interner, names).__getitem__
        self._renamings[order] = rename
        return rename


class SymmetryBroken(Exception):
    """A server's response to a stimulus depends on server names."""


class SymmetricTransitions(TransitionTable):
    """A TransitionTable that checks that transitions do not depend on server names.

    Raises SymmetryBroken if they do.
    """

    def __init__(self, bounds: Bounds, interner: Interner) -> None:
        self._transpositions = [
            Permutation(interner, {name: next_name, next_name: name})
            for name, next_name in pairwise(bounds.server_ids)
        ]
        self._event_ids: dict[int, int] = {}
        super().__init__(bounds, interner)

    def _compute(self, state_id: int, stimulus: int | str | Stimulus) -> Transition:
        """Compute a transition, and the same one under all other names, and compare them.

        Swaps of neighbouring names are enough, since every permutation is a sequence of them, and
        each transition that a swap leads to is swapped in turn. All states and packets that a swap
        leads to are already known: what produced them was computed under all names too.
        """
        first_transition = super()._compute(state_id, stimulus)
        worklist = [(state_id, stimulus, first_transition)]
        for original_state, original_stimulus, original in worklist:  # it grows in this loop
            for swap in self._transpositions:
                swapped_state = swap[original_state]
                swapped_stimulus = original_stimulus
                if isinstance(original_stimulus, int):  # only a packet contains names
                    swapped_stimulus = swap[original_stimulus]
                counterpart = self._transitions.get((swapped_state, swapped_stimulus))
                if counterpart is None:
                    counterpart = super()._compute(swapped_state, swapped_stimulus)
                    worklist.append((swapped_state, swapped_stimulus, counterpart))
                if not self._are_symmetric(original, counterpart, swap):
                    raise SymmetryBroken(
                        self._describe_difference(
                            counterpart, swapped_stimulus, original, original_stimulus
                        )
                    )
        return first_transition

    def _are_symmetric(
        self, original: Transition, counterpart: Transition, swap: Permutation
    ) -> bool:
        """Whether two transitions are equal after the swap.

        The order of packets does not matter, since they arrive in any order.
        """
        if swap[original.after_id] != counterpart.after_id:
            return False
        if swap[self._events_id(original)] != self._events_id(counterpart):
            return False
        return Counter([swap[packet] for packet in original.sent]) == Counter(counterpart.sent)

    def _events_id(self, transition: Transition) -> int:
        """The interned id of the events that invariants observe, other than packets."""
        number = self._event_ids.get(transition.id)
        if number is None:
            events: CanonicalValue = tuple(
                [
                    canonicalize(output)
                    for output in transition.outputs
                    if isinstance(output, OBSERVED_EVENTS)
                ]
            )
            number = self._interner.id_of(events)
            self._event_ids[transition.id] = number
        return number

    def _describe_difference(
        self,
        first: Transition,
        first_stimulus: int | str | Stimulus,
        second: Transition,
        second_stimulus: int | str | Stimulus,
    ) -> str:
        first_text = self._describe_stimulus(first_stimulus)
        second_text = self._describe_stimulus(second_stimulus)
        return (
            f"{first.before.server} does not respond to {first_text} as {second.before.server} "
            f"responds to {second_text}"
        )

    def _describe_stimulus(self, stimulus: int | str | Stimulus) -> str:
        if isinstance(stimulus, int):
            packet = self.packets[stimulus]
            return f"{describe_message(packet.message)} from {packet.source}"
        if isinstance(stimulus, str):
            return _EVENT_NAMES[stimulus]
        return "a timeout" if isinstance(stimulus, DeadlineReached) else "a client's request"


_EVENT_NAMES = {
    FIRST_START: "its first start",
    CRASH: "a crash",
    RESTART: "a restart",
    SYNC: "the end of a sync",
}

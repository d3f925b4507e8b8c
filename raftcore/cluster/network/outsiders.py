"""Tracks the addresses that a new server must not reach, or it would bridge a partition."""

from collections.abc import Iterable, Iterator

from raftcore.vocabulary.basic_types import Address


class Outsiders:
    """The isolated servers, and the servers and clients outside a partition's largest group.

    Each stays an outsider until all the links that cut it off have been mended.
    """

    __slots__ = ("_cuts",)

    def __init__(self) -> None:
        self._cuts: dict[Address, set[tuple[Address, Address]]] = {}

    def __iter__(self) -> Iterator[Address]:
        return iter(sorted(self._cuts))

    def add(self, outsider: Address, others: Iterable[Address]) -> None:
        """Record that `outsider` is cut off from `others`, in both directions."""
        cuts = self._cuts.setdefault(outsider, set())
        for other in others:
            cuts.update([(outsider, other), (other, outsider)])

    def mend(self, source: Address, target: Address) -> None:
        """Record that one direction of a link is up."""
        for end in (source, target):
            if cuts := self._cuts.get(end):
                cuts.discard((source, target))
                if not cuts:
                    del self._cuts[end]

    def clear(self) -> None:
        self._cuts.clear()

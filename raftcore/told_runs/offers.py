"""The events that a told run could tell, each with a rank, and the choice among them."""

from collections import Counter
from collections.abc import Hashable
from enum import Enum, IntEnum, auto
from typing import NamedTuple

from raftcore.trace.trace import Trace


class Purpose(Enum):
    """What a run is told for."""

    STORY = auto()
    COUNTEREXAMPLE = auto()
    """Also follows each log, and tells each action on a message."""
    LOGS = auto()
    """Tells only how the logs arise, without clients."""


class Rank(IntEnum):
    """How much an event matters. A told run has all turning points, and others as far as they fit.

    A point is something that an undisturbed run never has, such as a deletion or a stale read.
    """

    TURNING_POINT = auto()
    POINT = auto()
    CONTEXT = auto()
    DETAIL = auto()
    ROUTINE = auto()


MOST_MOMENTS = {Rank.POINT: 14, Rank.CONTEXT: 14, Rank.DETAIL: 9, Rank.ROUTINE: 4}
"""Events of a rank are added up to this many moments. A story's ending takes one more."""

EVERYDAY_TURNING_POINTS = 9
"""A run with more of them gets further moments for other events, in proportion."""


class Offer(NamedTuple):
    """Events that are told together or not at all."""

    rank: Rank
    kind: Hashable
    episode: int
    positions: tuple[int, ...]


class Offers:
    """Collects offers. An episode lasts from one action to the next, and has one of each kind."""

    def __init__(self) -> None:
        self.episode = 0
        self._offers: dict[tuple[int, Hashable, Hashable], Offer] = {}

    def require(self, position: int) -> None:
        """Tell this event in any case."""
        self.add(Rank.TURNING_POINT, "turning point", position, member=position)

    def add(
        self,
        rank: Rank,
        kind: Hashable,
        *positions: int | None,
        member: Hashable = None,
        episode: int | None = None,
        replaces: bool = False,
    ) -> None:
        """Offer these events, unless the episode has an offer of this kind and `member`.

        With `replaces`, the later offer counts. Positions that are None are ignored.
        """
        episode = self.episode if episode is None else episode
        key = episode, kind, member
        if replaces or key not in self._offers:
            known = tuple(position for position in positions if position is not None)
            self._offers[key] = Offer(rank, kind, episode, known)

    def chosen(self, trace: Trace, worst_rank: Rank) -> list[int]:
        """The positions to tell, in ascending order.

        Within a rank, the first offer of each kind comes before the second of any.
        """
        offers = [offer for offer in self._offers.values() if offer.rank <= worst_rank]
        if self.episode:  # Then what precedes the first action is only the beginning.
            offers = [offer for offer in offers if offer.episode or offer.rank <= Rank.POINT]
        counts: Counter[Hashable] = Counter()
        turns = {}
        for offer in sorted(offers, key=lambda offer: offer.positions):
            counts[offer.rank, offer.kind] += 1
            turns[offer] = counts[offer.rank, offer.kind]
        positions: set[int] = set()
        times: set[float] = set()
        limits = MOST_MOMENTS
        for offer in sorted(turns, key=lambda offer: (offer.rank, turns[offer])):
            new_times = {trace[position].at_ms for position in offer.positions} - times
            is_required = offer.rank is Rank.TURNING_POINT
            if is_required or len(times) + len(new_times) <= limits[offer.rank]:
                positions.update(offer.positions)
                times |= new_times
            if is_required and len(times) > EVERYDAY_TURNING_POINTS:
                most_moments = MOST_MOMENTS[Rank.POINT] * len(times) // EVERYDAY_TURNING_POINTS
                limits = MOST_MOMENTS | dict.fromkeys((Rank.POINT, Rank.CONTEXT), most_moments)
        return sorted(positions)

"""The random numbers of `client.random`, outside client programs.

A replay does not repeat these draws. So they are kept apart from the world's streams, and a fork
gets a copy of each generator as it was at the fork's time.
"""

from array import array
from bisect import bisect_right
from copy import copy
from random import Random
from typing import NamedTuple


class _SavedState(NamedTuple):
    """A generator's state before its first use at `at_ms`, as `Random.getstate` gives it."""

    at_ms: float
    version: int
    words: array[int]
    position: int
    next_gauss: float | None


class CallerRandom:
    """One client's generator, and its earlier states."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._states: list[_SavedState] = []

    def use(self, now_ms: float) -> Random:
        """The generator, for draws at this time."""
        if not self._states or self._states[-1].at_ms < now_ms:
            version, numbers, next_gauss = self._random.getstate()
            words = array("I", numbers[:-1])  # a tenth of the memory of a tuple
            position = numbers[-1]
            # The words take 2.5 kB and change only every few hundred draws, so states share them.
            if self._states and self._states[-1].words == words:
                words = self._states[-1].words
            self._states.append(_SavedState(now_ms, version, words, position, next_gauss))
        return self._random

    def fork(self, at_ms: float) -> CallerRandom:
        """A copy that continues after the draws up to and including this time."""
        count = bisect_right(self._states, at_ms, key=lambda state: state.at_ms)
        fork = CallerRandom(copy(self._random))
        fork._states = self._states[:count]
        if count < len(self._states):
            state = self._states[count]
            fork._random.setstate((state.version, (*state.words, state.position), state.next_gauss))
        return fork

"""Stops a node whose timers are far too short, or whose messages multiply.

It counts steps and not processor time, so a run ends at the same step on every machine.
"""

from collections import Counter, defaultdict
from itertools import pairwise
from statistics import median

from raftcore.nodes.errors import node_error
from raftcore.nodes.protocol import Input, OnMessage, OnTimer
from raftcore.vocabulary.errors import RUNAWAY

CLOCK = "clock"
"""The timer of go/lockstep. It stands for all sleeps of a Raft, so it often runs out in any run."""


class StepBudget:
    """Counts the steps of one server in each simulated second, and allows `most` of them."""

    def __init__(self, title: str, most: int) -> None:
        self._title = title
        self._most = most
        self._second = 0.0
        self._inputs: list[Input] = []

    def spend(self, given: Input, now_ms: float) -> None:
        """Count one step. Raises RuleError if it is one too many."""
        if now_ms // 1_000 != self._second:
            self._second = now_ms // 1_000
            self._inputs = []
        self._inputs.append(given)
        if len(self._inputs) > self._most:
            raise node_error(
                f"{self._title} took more than {self._most:,} steps in one simulated second: "
                f"{self._reason()}",
                RUNAWAY,
            )

    def _reason(self) -> str:
        """The timers that ran out very often, and the most frequent message."""
        expiries: defaultdict[str, list[float]] = defaultdict(list)
        for given in self._inputs:
            if type(given) is OnTimer and given.name != CLOCK:
                expiries[given.name].append(given.now_ms)
        clauses = []
        for name, times_ms in expiries.items():
            # each timeout leads to many messages, so even a small share of the steps matters
            if len(times_ms) <= max(self._most / 20, 1):
                continue
            gap_ms = median(later - earlier for earlier, later in pairwise(times_ms))
            clause = f"its timer {name!r} ran out {len(times_ms):,} times, every {gap_ms:.2g} ms"
            if gap_ms <= 1:
                return f"{clause}; the lengths of timers are in milliseconds"
            clauses.append(clause)
        messages = Counter(
            f"{getattr(given.message, 'label', type(given.message).__name__)} from {given.source}"
            for given in self._inputs
            if type(given) is OnMessage
        )
        for message, count in messages.most_common(1):
            clauses.append(f"it got {message} {count:,} times")
        return ", and ".join(clauses) or "none of them was for a message"

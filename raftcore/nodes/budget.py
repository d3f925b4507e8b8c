"""Stops a node whose timers are far too short, or whose messages multiply.

It counts steps and not processor time, so a run ends at the same step on every machine.
"""

from collections import Counter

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
        timers = Counter(given.name for given in self._inputs if type(given) is OnTimer)
        del timers[CLOCK]
        # each timeout leads to many messages, so even a small share of the steps blames a timer
        for name, count in timers.most_common(1):
            if count > self._most / 20:
                return (
                    f"its timer {name!r} ran out {count:,} times; timers are in milliseconds, so "
                    "take their lengths from the configuration"
                )
        messages = Counter(
            f"{getattr(given.message, 'label', type(given.message).__name__)} from {given.source}"
            for given in self._inputs
            if type(given) is OnMessage
        )
        return "".join(
            f"it got {message} {count:,} times; look at what makes the request repeat so often"
            for message, count in messages.most_common(1)
        )

"""Stops a node whose timers are far too short, or whose messages multiply.

The budget counts steps and not processor time, so a run ends at the same step on every machine.

A node is another Raft implementation that runs in the lab.
"""

from collections import Counter, defaultdict
from itertools import pairwise
from statistics import median

from raftcore.errors import RUNAWAY
from raftcore.nodes.errors import node_error
from raftcore.nodes.protocol import Input, OnMessage, OnTimer

CLOCK = "clock"
"""The one timer that the lab's Go library (go/lockstep) uses for all the sleeps of a Raft.

It expires often even in a correct Raft, so it is never blamed.
"""


class StepBudget:
    """Counts the steps of one server in each simulated second, and allows `max_steps` of them."""

    def __init__(self, title: str, max_steps: int) -> None:
        self._title = title
        self._max_steps = max_steps
        self._second = 0.0
        self._inputs: list[Input] = []

    def spend(self, node_input: Input, now_ms: float) -> None:
        """Count one step. Raises RuleError if it is one too many."""
        if now_ms // 1_000 != self._second:
            self._second = now_ms // 1_000
            self._inputs = []
        self._inputs.append(node_input)
        if len(self._inputs) > self._max_steps:
            raise node_error(
                f"{self._title} took more than {self._max_steps:,} steps in one simulated second: "
                f"{self._reason()}",
                RUNAWAY,
            )

    def _reason(self) -> str:
        """Describe the likely cause: timers that expired too often, and the commonest message."""
        expiries: defaultdict[str, list[float]] = defaultdict(list)
        for node_input in self._inputs:
            if type(node_input) is OnTimer and node_input.name != CLOCK:
                expiries[node_input.name].append(node_input.now_ms)
        clauses = []
        for name, times_ms in expiries.items():
            # each timeout leads to many messages, so even a small share of the steps matters
            if len(times_ms) <= max(self._max_steps / 20, 1):
                continue
            gap_ms = median(later - earlier for earlier, later in pairwise(times_ms))
            clause = f"its timer {name!r} ran out {len(times_ms):,} times, every {gap_ms:.2g} ms"
            if gap_ms <= 1:
                return f"{clause}; the lengths of timers are in milliseconds"
            clauses.append(clause)
        messages: Counter[str] = Counter()
        for node_input in self._inputs:
            if type(node_input) is OnMessage:
                label = getattr(node_input.message, "label", type(node_input.message).__name__)
                messages[f"{label} from {node_input.source}"] += 1
        if messages:
            [(message, count)] = messages.most_common(1)
            clauses.append(f"it got {message} {count:,} times")
        return ", and ".join(clauses) or "none of them was for a message"

"""Checks a cluster: its events in batches, and its servers' state after each step.

The `Monitor` checks the events of the trace. Two other checkers run during the steps themselves: a
`StateMonitor` with `checks="full"`, and a `RuleComparison` if custom rules have reference rules.
Their violations are merged into the monitor's list, in the order of the trace.
"""

from collections.abc import Callable, Mapping
from typing import Literal, Self

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import as_bool
from raftcore.checks.monitor import Monitor
from raftcore.checks.state_invariants.state_monitor import CheckedDisk, CheckedServer, StateMonitor
from raftcore.checks.violation import Violation
from raftcore.cluster.network.clock import VirtualClock
from raftcore.cluster.state.savepoints import (
    MAX_MONITORS,
    MONITOR_EVERY,
    events_after_copy,
    thin_copies,
)
from raftcore.consensus.rule_table import Rules
from raftcore.errors import ConfigError, ControlError
from raftcore.formats.scenario import Scenario
from raftcore.trace.trace import Trace
from raftcore.user_code.rules.comparison import RuleComparison
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Event

type CheckLevel = bool | Literal["full"]
"""Whether a run is checked; "full" includes the state invariants."""

CHECK_BATCH = 16_384
"""The maximum number of events waiting to be checked against the invariants.

Large batches are faster than frequent small ones.
"""


def new_trace(is_wanted: bool, scenario: Scenario) -> Trace | None:
    """An empty trace for this scenario, or None if none is wanted. Raises ConfigError."""
    if as_bool(is_wanted) is None:
        raise ConfigError(f"trace={short_repr(is_wanted)} must be True or False")
    if not is_wanted:
        return None
    server_ids = [f"S{number}" for number in range(1, scenario.size + 1)]
    return Trace(
        server_ids, config=scenario.config, has_fates=scenario.has_fates, rules=scenario.rules
    )


class ClusterChecks:
    """Checks one run, which must report its events to `emit`. Checking needs a trace."""

    def __init__(
        self, checks: CheckLevel, config: Config, trace: Trace | None, reference: Rules | None
    ) -> None:
        if as_bool(checks) is None and not (isinstance(checks, str) and checks == "full"):
            raise ConfigError(
                f'checks={short_repr(checks)} must be True, False or "full", '
                "which includes the state invariants"
            )
        self._config = config
        self._trace = trace
        self._monitor = Monitor(trace.server_ids, config) if trace is not None and checks else None
        self._monitor_copies: list[Monitor] = []
        """Earlier states of the monitor, oldest first. They never change, and forks share them."""
        self._extra_violations: list[Violation] = []
        """The violations from `comparison` and `state_invariants`, in order of their evidence."""
        self._merged_count = 0
        """How many of `_extra_violations` have been passed to the monitor."""
        self.comparison: RuleComparison | None = None
        if reference:
            self.comparison = RuleComparison(reference, trace, self._extra_violations.append)
        self.state_invariants: StateMonitor | None = None
        self.emit: Callable[[Event], None] | None = None
        if trace is not None and checks == "full":
            self.state_invariants = StateMonitor(trace.server_ids, config, trace)
            self.emit = self.state_invariants.emit
        elif trace is not None:
            self.emit = trace.emit

    def observe(
        self, servers: Mapping[ServerId, CheckedServer], disks: Mapping[ServerId, CheckedDisk]
    ) -> None:
        """Check the state of these servers and disks from now on."""
        if self.state_invariants:
            self.state_invariants.observe(servers, disks)

    @property
    def rule_difference(self) -> Violation | None:
        """The first difference between a custom rule and its reference."""
        return self.comparison.difference if self.comparison else None

    @property
    def is_enabled(self) -> bool:
        return self._monitor is not None

    @property
    def is_due(self) -> bool:
        """Whether a full batch of events is waiting to be checked."""
        return (
            self._monitor is not None
            and self._trace is not None
            and len(self._trace) - self._monitor.position >= CHECK_BATCH
        )

    def update_monitor(self) -> Monitor:
        """Check all new events and return the monitor. Raises ControlError if there is none."""
        self.check()
        if self._monitor is None:
            raise ControlError(
                "this cluster has no checks; create it without checks=False and trace=False to "
                "see its violations"
            )
        return self._monitor

    def take_savepoint(self) -> None:
        """Keep a copy of the monitor, unless there is a recent one."""
        self.check()
        copies = self._monitor_copies
        due_position = MONITOR_EVERY
        if copies:
            latest = copies[-1]
            due_position = latest.position + events_after_copy(latest.saved_bytes, MONITOR_EVERY)
        if self._monitor and self._monitor.position >= due_position:
            self._monitor_copies = thin_copies([*copies, self._monitor.saved()], MAX_MONITORS)

    def saved_monitor(self) -> Monitor | None:
        """A copy of the monitor after all events so far; None if the run is not checked."""
        self.check()
        return self._monitor.saved() if self._monitor else None

    def inherit(self, parent: Self, position: int, undo_monitors: list[Monitor]) -> None:
        """Resume from the latest copy of the monitor that is not after this position.

        That is one of the parent's regular copies, or one of `undo_monitors`.
        """
        self._monitor_copies = [
            monitor for monitor in parent._monitor_copies if monitor.position <= position
        ]
        copies = [*self._monitor_copies, *undo_monitors]
        if copies:
            self._monitor = max(copies, key=lambda monitor: monitor.position).resumed()

    def check(self) -> None:
        """Pass new events to the monitor, merging in the violations reported from elsewhere."""
        if self._monitor is None or self._trace is None:
            return
        try:
            for violation in self._extra_violations[self._merged_count :]:
                evidence_end = violation.evidence[-1] + 1
                self._monitor.absorb(self._trace[self._monitor.position : evidence_end])
                self._monitor.add_violation(violation)
                self._merged_count += 1
            self._monitor.absorb(self._trace[self._monitor.position :])
        except BaseException:
            # The monitor may have processed half an event, so a new one must start from the
            # beginning.
            self._monitor = Monitor(self._trace.server_ids, self._config)
            self._merged_count = 0
            raise

    def run(self, clock: VirtualClock, until_ms: float, limit: int) -> bool:
        """Run the clock (see VirtualClock.run), and check the state invariants after each call."""
        if not self.state_invariants:
            return clock.run(until_ms, limit)
        for _ in range(limit):
            if clock.run(until_ms, 1):
                return True
            self.check_state_invariants(clock.now_ms)
        return False

    def check_state_invariants(self, now_ms: float) -> None:
        if self.state_invariants:
            self._extra_violations += self.state_invariants.check(now_ms)

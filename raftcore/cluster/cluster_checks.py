"""Checks a cluster: its events in batches, and its servers' state after each step."""

from collections.abc import Mapping
from typing import Literal, TypeAlias

from raftcore.checks.monitor import Monitor
from raftcore.checks.state_invariants.state_monitor import CheckedDisk, CheckedServer, StateMonitor
from raftcore.checks.violation import Violation
from raftcore.cluster.clock import VirtualClock
from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.comparison import RuleComparison
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ConfigError, ControlError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_bool
from raftcore.vocabulary.scenario import Scenario

CheckLevel: TypeAlias = bool | Literal["full"]
"""Whether a run is checked; "full" includes the state invariants."""

CHECK_BATCH = 16_384
"""The maximum number of events waiting to be checked against the invariants.

Large batches are faster than frequent small ones.
"""


def new_trace(is_wanted: bool, scenario: Scenario) -> Trace | None:
    if as_bool(is_wanted) is None:
        raise ConfigError(f"trace={short_repr(is_wanted)} must be True or False")
    return (
        Trace(
            [f"S{number}" for number in range(1, scenario.size + 1)],
            config=scenario.config,
            has_fates=scenario.has_fates,
        )
        if is_wanted
        else None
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
        self._watch = Monitor(trace.server_ids, config) if trace is not None and checks else None
        # those that the monitor does not find itself, in the order of their evidence
        self._reported: list[Violation] = []
        self._merged = 0  # how many of them the monitor has
        self.comparison = (
            RuleComparison(reference, trace, self._reported.append) if reference else None
        )
        self.state_invariants = (
            StateMonitor(trace.server_ids, config, trace)
            if trace is not None and checks == "full"
            else None
        )
        self.emit = (
            self.state_invariants.emit
            if self.state_invariants
            else trace.emit
            if trace is not None
            else None
        )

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
        return self._watch is not None

    @property
    def is_due(self) -> bool:
        """Whether enough events wait for a batch."""
        return (
            self._watch is not None
            and self._trace is not None
            and len(self._trace) - self._watch.position >= CHECK_BATCH
        )

    def watch(self) -> Monitor:
        """The monitor after it has seen every event. Raises ControlError if nothing is checked."""
        self.check()
        if self._watch is None:
            raise ControlError(
                "this cluster has no checks; create it without checks=False and trace=False to "
                "see its violations"
            )
        return self._watch

    def check(self) -> None:
        """Pass new events to the monitor, merging in the violations reported from elsewhere."""
        if self._watch is None or self._trace is None:
            return
        try:
            for violation in self._reported[self._merged :]:
                self._watch.absorb(self._trace[self._watch.position : violation.evidence[-1] + 1])
                self._watch.add_violation(violation)
                self._merged += 1
            self._watch.absorb(self._trace[self._watch.position :])
        except BaseException:
            # it has processed half an event, so a new one must start from the beginning
            self._watch = Monitor(self._trace.server_ids, self._config)
            self._merged = 0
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
            self._reported += self.state_invariants.check(now_ms)

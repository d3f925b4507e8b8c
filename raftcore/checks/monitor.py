"""Checks all invariants during a run.

For each event, the monitor first looks for situations that tests should cover. Then it calls the
handlers of the event's type: those that put new log entries into the entry tree, those of the
invariants, and last the one that updates the RunState. A handler returns a Violation or None.

The cost of an event does not depend on the length of the run.
"""

from collections.abc import Iterable
from functools import partial
from typing import Self

from msgspec.structs import replace

from raftcore._support.copying import copy_state, measured_copy
from raftcore._support.natural_order import natural_sort_key
from raftcore.checks.coverage.tracker import CoverageTracker
from raftcore.checks.dispatch import Handler, handlers_of
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.commands import violation_of_invariant, violation_of_program
from raftcore.checks.needs import monitored_invariants, recognisable_situations, unjudged_events
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Event, MessageSent
from raftcore.vocabulary.wording import join_with_and

MAX_VIOLATIONS_PER_PROPERTY = 5
"""Limits the violations that are kept, since a faulty server often repeats its mistake."""

DEFAULTS = Config()


class Monitor:
    """Checks a run event by event, from its start with the servers `server_ids`.

    Attributes:
        violations: The first few violations of each property, in order of detection. If one event
            causes several, the most direct comes first. The list only grows.
        coverage: The situations that have occurred.
        state: What the events so far have shown, such as the committed entries.
    """

    __slots__ = (
        "_dispatch",
        "_handlers",
        "_invariants",
        "_kept_violations",
        "coverage",
        "position",
        "saved_bytes",
        "state",
        "violations",
    )

    def __init__(self, server_ids: Iterable[ServerId], config: Config = DEFAULTS) -> None:
        state = RunState(server_ids, config)
        self.state = state
        self.violations: list[Violation] = []
        self.coverage = CoverageTracker(state)
        self.position = 0
        """The number of events so far."""
        self.saved_bytes = 0
        """In a copy from `saved`, the memory that the copy takes."""
        self._kept_violations: dict[str, tuple[Violation, ...]] = {}
        """The violations of each property, as their invariant reported them."""
        self._dispatch: dict[type, Handler] = {}
        """For each event type, its only handler, or `_check_all` if it has several."""
        self._invariants: dict[type[Invariant], Invariant] = {}
        """The instance of each invariant, which keeps its state when handlers are reselected."""
        self._select_handlers()

    def _select_handlers(self) -> None:
        """Collect the handlers that can work with the facts that are known about the servers."""
        state = self.state
        self._handlers: dict[type, list[Handler]] = {
            ev.NodeStarted: [self._node_started],
            ev.EntriesAppended: [state.insert_appended],
            ev.Restarted: [state.insert_restored],
            ev.Started: [state.insert_initial],
            ev.ProgramFailed: [violation_of_program],
            ev.UnsafeStep: [_violation_of_step],
            ev.InvariantChecked: [partial(violation_of_invariant, state)],
        }
        unjudged_types = unjudged_events(state.known)
        for invariant_type in monitored_invariants(state.known):
            if invariant_type not in self._invariants:
                self._invariants[invariant_type] = invariant_type(state)
            for event_type, handler in handlers_of(self._invariants[invariant_type]):
                if event_type not in unjudged_types:
                    self._handlers.setdefault(event_type, []).append(handler)
        for event_type, handler in handlers_of(state):
            self._handlers.setdefault(event_type, []).append(handler)
        self._dispatch.clear()  # in place, since `absorb` may be using it
        self._dispatch |= {
            event_type: handlers[0] if len(handlers) == 1 else self._check_all
            for event_type, handlers in self._handlers.items()
        }

    def saved(self) -> Self:
        """A copy to resume from.

        It has no handlers: they refer back to the monitor, and such a cycle would keep the copy in
        memory until the garbage collector runs.
        """
        monitor, size_bytes = measured_copy(self, [(self._handlers, {}), (self._dispatch, {})])
        monitor.saved_bytes = size_bytes
        return monitor

    def resumed(self) -> Self:
        """A monitor that continues from this saved one."""
        monitor = copy_state(self)
        monitor._select_handlers()  # noqa: SLF001  `monitor` is also a Monitor
        return monitor

    def _node_started(self, position: int, event: ev.NodeStarted) -> None:
        """Drop the checks that need facts which this server's Raft does not report."""
        known = min(self.state.known, event.known)
        if known != self.state.known:
            self.state.known = known
            self._select_handlers()
            self.coverage.restrict_to(recognisable_situations(known))

    def absorb(self, events: Iterable[Event]) -> None:
        """Check the next events of the run."""
        dispatch = self._dispatch
        position = self.position - 1  # so that `self.position` stays if there are no events
        coverage = self.coverage
        pending = self.coverage.pending
        for position, event in enumerate(events, self.position):
            event_type: type = type(event)
            # a message is dispatched by its own type, unless it is a duplicate (see `dispatch.on`)
            if event_type is MessageSent and not event.copy_of:  # type: ignore[attr-defined]
                event_type = type(event.message)  # type: ignore[attr-defined]  # by the line above
            if event_type in pending:
                for situation in pending[event_type]:
                    occurs = situation.occurs  # Python calls a local variable faster than a field
                    if occurs(coverage.state, event):
                        coverage.mark_seen(situation, position)
            if event_type in dispatch:
                violation = dispatch[event_type](position, event)
                if violation is not None:
                    self.add_violation(violation)
        self.position = position + 1

    def _check_all(self, position: int, event: Event) -> None:
        """Pass an event to all invariants that handle it, and then to the run state."""
        event_type = type(event.message) if isinstance(event, MessageSent) else type(event)
        for handle in self._handlers[event_type]:
            violation = handle(position, event)
            if violation is not None:
                self.add_violation(violation)

    def add_violation(self, violation: Violation) -> None:
        """Append a violation, unless it is a repetition or there are enough of its property."""
        earlier_violations = self._kept_violations.get(violation.property, ())
        if len(earlier_violations) >= MAX_VIOLATIONS_PER_PROPERTY:
            return
        if any(_repeats(violation, earlier) for earlier in earlier_violations):
            return
        self._kept_violations[violation.property] = (*earlier_violations, violation)
        self.violations.append(self._with_wipes(violation))

    def _with_wipes(self, violation: Violation) -> Violation:
        """Name earlier wipes, since the servers in the violation may have followed every rule."""
        if not self.state.wiped_servers:
            return violation
        names = join_with_and(sorted(self.state.wiped_servers, key=natural_sort_key))
        sentence = (
            f"{violation.sentence}. Raft's guarantees ended when {names} restarted after a wipe"
        )
        return replace(violation, sentence=sentence)


def _repeats(violation: Violation, earlier: Violation) -> bool:
    """Whether both report one mistake, which shows in each message of a broadcast or a retry."""
    causes = violation.evidence[:-1]
    has_same_causes = bool(causes) and causes == earlier.evidence[:-1]
    is_simultaneous = violation.at_ms == earlier.at_ms
    return violation.sentence == earlier.sentence and (is_simultaneous or has_same_causes)


def _violation_of_step(position: int, step: ev.UnsafeStep) -> Violation:
    rule = step.rule
    return Violation(
        rule.value, step.at_ms, step.sentence, (step.server,), (position,), rule.section
    )


def check_trace(trace: Trace, config: Config = DEFAULTS) -> tuple[Violation, ...]:
    """The violations in a recorded trace: the first few of each property."""
    monitor = Monitor(trace.server_ids, config)
    monitor.absorb(trace)
    return tuple(monitor.violations)

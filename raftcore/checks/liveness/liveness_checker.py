"""Checks liveness: soon after the last fault, servers must agree and clients be answered."""

from bisect import bisect_right
from collections.abc import Sequence
from functools import partial
from typing import Self

from msgspec.structs import replace

from raftcore.checks.liveness.convergence import NotConverged, convergence_limit_ms
from raftcore.checks.liveness.overdue import PAST_SAMPLES, overdue
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.events import (
    Acted,
    Crashed,
    Event,
    Halted,
    LinkChanged,
    Paused,
    Restarted,
    Resumed,
    TransferStarted,
)

MAX_VIEWS = 4 * PAST_SAMPLES
"""The maximum number of earlier views that are cached for the next frames."""

FAULTS = frozenset({Crashed, Halted, LinkChanged, Paused, Restarted, Resumed, TransferStarted})
"""The faults and repairs after which the cluster gets a new time limit to converge.

Actions have the same effect, but the trace of a live cluster has only these events.
"""


class LivenessChecker:
    """Checks one run. It keeps only the times of faults."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._fault_times_ms: list[float] = []
        """The times of FAULTS, and of all actions except clients' commands, in order."""
        self._views: dict[float, ClusterView] = {}
        """A cache of earlier views by their time, with at most MAX_VIEWS entries."""

    @property
    def fault_count(self) -> int:
        return len(self._fault_times_ms)

    def inherit(self, parent: Self, fault_count: int) -> None:
        """Begin with the first faults of the run from which this one was forked."""
        self._fault_times_ms = parent._fault_times_ms[:fault_count]

    def absorb(self, events: Sequence[Event]) -> None:
        for event in events:
            kind = type(event)
            # mypy can't tell from `kind` that the event has an action.
            if (kind is Acted and type(event.action) is not Submit) or kind in FAULTS:  # type: ignore[attr-defined]
                self._fault_times_ms.append(event.at_ms)

    def overdue_at(self, view: ClusterView) -> NotConverged | None:
        """What should have converged by the moment of this view and has not, or None."""
        fault_count = bisect_right(self._fault_times_ms, view.at_ms)
        since_ms = self._fault_times_ms[fault_count - 1] if fault_count else 0.0
        step_ms = convergence_limit_ms(view.config) / PAST_SAMPLES
        return overdue(
            view, since_ms, view.config, partial(self._sampled_view, step_ms), self._view_at
        )

    def _sampled_view(self, step_ms: float, at_ms: float) -> ClusterView:
        """The view at `at_ms`, rounded down to a multiple of `step_ms`."""
        return self._view_at(max(at_ms, 0.0) // step_ms * step_ms)

    def _view_at(self, moment_ms: float) -> ClusterView:
        if moment_ms not in self._views:
            while len(self._views) >= MAX_VIEWS:
                oldest_ms = next(iter(self._views))  # the one that was cached first
                del self._views[oldest_ms]
            trace = self._run.trace
            self._views[moment_ms] = replace(
                trace.view_after(trace.position_at(moment_ms)), at_ms=moment_ms
            )
        return self._views[moment_ms]

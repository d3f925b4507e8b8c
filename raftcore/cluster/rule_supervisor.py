"""Reports custom rules that leave an invalid state behind, or that never let simulated time pass."""

from collections.abc import Sequence
from types import TracebackType

from raftcore.cluster.clock import VirtualClock
from raftcore.consensus.custom_rules.errors import hide_wrapper_frames, safe_repr, shortened_traceback
from raftcore.vocabulary.errors import RaftLabError, RuleError
from raftcore.vocabulary.source_lines import frames_of, line_of

MAX_PER_INSTANT = 100_000
"""Calls of the clock at one simulated time, in a run with custom rules."""

MAX_SCHEDULED = 200_000
"""Messages in flight and timers together, in a run with custom rules."""


def invalid_state_error(rule_titles: Sequence[str], error: Exception) -> RuleError:
    """The error for an exception in this project's own code, which an invalid state must have caused."""
    *_, last = frames_of(error.__traceback__)
    code = last.tb_frame.f_code
    kind, where = type(error).__name__, line_of(code.co_filename, last.tb_lineno)
    failure = RuleError(f"{' and '.join(rule_titles)} left an invalid state behind: {kind}: {safe_repr(error, show=str)} ({where})")
    failure.finding = f"{kind} in {code.co_name}"
    return failure.with_traceback(shortened_traceback(last))


class RuleSupervisor:
    """`with supervisor:` encloses calls of rules, within a step (step_guard.py). Raises RuleError for what custom rules do wrong.

    rule_titles: all custom rules of the run; the list may grow.
    """

    def __init__(self, rule_titles: Sequence[str], clock: VirtualClock) -> None:
        self._titles = rule_titles
        self._clock = clock
        self._instant_ms, self._happened = -1.0, 0

    @property
    def _rules(self) -> str:
        return " and ".join(self._titles)

    def __enter__(self) -> None: ...

    def __exit__(self, _kind: type[BaseException] | None, error: BaseException | None, _trace: TracebackType | None) -> None:
        if isinstance(error, RuleError):
            hide_wrapper_frames(error)
        elif self._titles and isinstance(error, Exception) and not isinstance(error, RaftLabError):
            raise invalid_state_error(self._titles, error) from None

    def check_runaway(self, limit: int) -> None:
        """Check after up to `limit` calls of the clock that time still passes. Raises RuleError."""
        if not self._titles:
            return
        if self._clock.now_ms != self._instant_ms:
            self._instant_ms, self._happened = self._clock.now_ms, 0
        self._happened += limit
        if self._happened > MAX_PER_INSTANT:
            raise self._runaway_error(f"{MAX_PER_INSTANT:,} things happened at the same time, and time no longer passes")
        if len(self._clock.queue) > MAX_SCHEDULED:
            raise self._runaway_error(f"{MAX_SCHEDULED:,} messages and timers are pending")

    def _runaway_error(self, fact: str) -> RuleError:
        cause = "cause" if len(self._titles) > 1 else "causes"
        failure = RuleError(f"{self._rules} {cause} an endless run: {fact}; send each message once, and set deadlines in the future")
        failure.finding = "Endless messages"
        return failure

"""Reports custom rules that leave an invalid state behind, or never let simulated time pass.

A call is one callback of the simulated clock, such as a delivery or a timer. The limits below apply
only to runs with custom code. Some grow with the run's causes of traffic: its actions and links.
"""

from collections.abc import Callable, Collection, Mapping
from typing import Any

from raftcore._support.source_lines import definition_place, is_user_code, line_of, user_frame
from raftcore.user_code.errors import (
    hide_wrapper_frames,
    raised_error,
    safe_repr,
    shortened_traceback,
)
from raftcore.user_code.step_guard import is_refusal
from raftcore.user_code.timeout import RuleTimeout
from raftcore.vocabulary.errors import RUNAWAY, RuleError

MAX_PER_INSTANT = 100_000
"""The limit on calls at one simulated time, without an action between them."""

MAX_PER_INTERVAL = 500_000
PER_INTERVAL_AND_CAUSE = 100
"""The limit on calls within one heartbeat interval, and what each cause adds to it."""

MAX_SCHEDULED = 200_000
"""The limit on messages in flight and timers together."""

SCHEDULED_AT_FIRST = 20_000
SCHEDULED_PER_CAUSE = 20
"""The lower limit on these in a small run, and what each cause adds to it.

It takes a minute to reach MAX_SCHEDULED, and correct rules need that many only with many causes.
"""

PER_CATCH_UP_MESSAGE = 10
"""How many extra calls are allowed for each entry or chunk that a follower may lack.

Without delays, it receives all of them in one instant.
"""


def needs_blame(error: BaseException) -> bool:
    """Whether custom code must have caused this exception, which does not yet say so."""
    if isinstance(error, RuleError | KeyboardInterrupt | SystemExit | RuleTimeout):
        return False
    return not is_refusal(error)


def blame(rules: Mapping[str, Callable[..., Any]], error: BaseException) -> RuleError:
    """The error for an exception that a server class raised, or that an invalid state caused.

    It names the line of a custom server class if the exception came through one, and otherwise
    where the rules are defined. rules: the custom ones, by title.
    """
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    code = frame.tb_frame.f_code
    kind = type(error).__name__
    server_class = next((title for title, rule in rules.items() if isinstance(rule, type)), None)
    if server_class and is_user_code(code.co_filename) and frame.tb_next is None:
        return raised_error(server_class, error)
    where = line_of(code.co_filename, frame.tb_lineno)
    if not is_user_code(code.co_filename):
        places = " and ".join(filter(None, map(definition_place, rules.values())))
        if places:
            where = f"defined in {places}"
    failure = RuleError(
        f"{' and '.join(rules)} left an invalid state behind: {kind}: "
        f"{safe_repr(error, show=str)} ({where})"
    )
    failure.finding = f"{kind} in {code.co_name}"
    failure.raised = kind
    return failure.with_traceback(shortened_traceback(frame))


class _CallCounter:
    """Counts the calls of the clock in the current period."""

    def __init__(self) -> None:
        self._period: object = None
        self._calls = 0

    def add(self, period: object, calls: int) -> int:
        """Add calls, and return the sum for their period."""
        if period != self._period:
            self._period = period
            self._calls = 0
        self._calls += calls
        return self._calls


class RuleSupervisor:
    """Reports mistakes in custom rules as a RuleError.

    rules: all custom rules of the run, by title; more may be added. catch_up_messages: the most
    that followers could need now.
    """

    def __init__(
        self,
        rules: Mapping[str, Callable[..., Any]],
        catch_up_messages: Callable[[], int] = lambda: 0,
    ) -> None:
        self._rules = rules
        self._catch_up_messages = catch_up_messages
        self._in_instant = _CallCounter()
        self._in_interval = _CallCounter()

    def explain(self, error: BaseException) -> BaseException:
        """Return the exception itself, or a RuleError that names the custom code behind it."""
        if isinstance(error, RuleError):
            hide_wrapper_frames(error)
        return blame(self._rules, error) if self._rules and needs_blame(error) else error

    def check_runaway(
        self, now_ms: float, pending: int, limit: int, causes: int, heartbeat_ms: float
    ) -> None:
        """Check after up to `limit` calls of the clock that time still passes. Raises RuleError.

        pending: messages in flight and timers. causes: the run's actions and links. Slow links may
        hold any number of heartbeats and retries of correct rules, but these arrive at the pace of
        the timers. In a storm, more arrive within one heartbeat interval than the causes allow.
        """
        if not self._rules:
            return
        # without delays, any number of commands fit into one instant
        in_instant = self._in_instant.add((now_ms, causes), limit)
        in_interval = self._in_interval.add(now_ms // heartbeat_ms, limit)
        if self._exceeds(in_instant, MAX_PER_INSTANT):
            raise self._runaway_error(
                f"{MAX_PER_INSTANT:,} things happened at the same time, and time has stopped "
                "advancing"
            )
        most = MAX_PER_INTERVAL + PER_INTERVAL_AND_CAUSE * causes
        if self._exceeds(in_interval, most):
            raise self._runaway_error(
                f"{most:,} things happened within one heartbeat interval, and time is barely "
                "advancing"
            )
        most = min(SCHEDULED_AT_FIRST + SCHEDULED_PER_CAUSE * causes, MAX_SCHEDULED)
        if pending > most and in_interval > min(most, PER_INTERVAL_AND_CAUSE * causes):
            raise self._runaway_error(f"{most:,} messages and timers are pending")

    def _exceeds(self, calls: int, most: int) -> bool:
        """Whether `calls` exceeds `most` plus catch-up traffic, which is slow to count."""
        return calls > most and calls > most + PER_CATCH_UP_MESSAGE * self._catch_up_messages()

    def _runaway_error(self, fact: str) -> RuleError:
        failure = RuleError(runaway_sentence(self._rules, fact))
        failure.finding = RUNAWAY
        return failure


def runaway_sentence(rules: Collection[str], fact: str) -> str:
    """An error message that blames these rules for an endless run, citing `fact`."""
    cause = "cause" if len(rules) > 1 else "causes"
    return (
        f"{' and '.join(rules)} {cause} an endless run: {fact}; send each message once, "
        "and set deadlines in the future"
    )

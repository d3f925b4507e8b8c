"""Reports custom rules that leave an invalid state behind, or never let simulated time pass.

A call is one callback of the simulated clock, such as a delivery or a timer. The limits below apply
only to runs with custom code. Some grow with the number of "causes": the run's actions and links,
each of which can cause legitimate traffic.
"""

from collections.abc import Callable, Collection, Mapping
from typing import Any

from raftcore._support.source_lines import definition_place, is_user_code, line_of, user_frame
from raftcore.errors import RUNAWAY, RuleError
from raftcore.user_code.common.errors import (
    error_kind,
    hide_wrapper_frames,
    raised_error,
    safe_repr,
    shortened_traceback,
)
from raftcore.user_code.common.step_guard import is_refusal
from raftcore.user_code.common.timeout import RuleTimeout

MAX_PER_INSTANT = 100_000
"""The limit on calls at one simulated time, without an action between them."""

MAX_PER_INTERVAL = 500_000
"""The basic limit on calls within one heartbeat interval."""
PER_INTERVAL_AND_CAUSE = 100
"""The additional calls per heartbeat interval that each cause allows."""

MAX_SCHEDULED = 200_000
"""The limit on messages in flight and timers together."""

SCHEDULED_AT_FIRST = 20_000
"""The limit on messages in flight and timers in a run without causes."""
SCHEDULED_PER_CAUSE = 20
"""The additional messages and timers that each cause allows, up to MAX_SCHEDULED.

Small runs get a lower limit because a runaway rule takes a minute to reach MAX_SCHEDULED.
"""

PER_CATCH_UP_MESSAGE = 10
"""How many extra calls are allowed for each entry or chunk that a follower may lack.

On a network without delays, the follower receives all of them in one instant.
"""


def needs_blame(error: BaseException) -> bool:
    """Whether an exception comes from custom code, but does not name that code yet."""
    if isinstance(error, RuleError | KeyboardInterrupt | SystemExit | RuleTimeout):
        return False
    return not is_refusal(error)


def blame(rules: Mapping[str, Callable[..., Any]], error: BaseException) -> RuleError:
    """The error for an exception that a server class raised, or that an invalid state caused.

    It names the line of a custom server class if the exception came through one, and otherwise
    where the rules are defined. `rules` has the custom rules by title.
    """
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    code = frame.tb_frame.f_code
    kind = error_kind(error)
    server_class = next((title for title, rule in rules.items() if isinstance(rule, type)), None)
    is_raised_by_user = is_user_code(code.co_filename) and frame.tb_next is None
    if server_class and is_raised_by_user:
        return raised_error(server_class, error)
    place = line_of(code.co_filename, frame.tb_lineno)
    if not is_user_code(code.co_filename):
        places = " and ".join(filter(None, map(definition_place, rules.values())))
        if places:
            place = f"defined in {places}"
    failure = RuleError(
        f"{' and '.join(rules)} left an invalid state behind: {kind}: "
        f"{safe_repr(error, show=str)} ({place})"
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

    Args:
        rules: All custom rules of the run, by title. The caller may add more later.
        catch_up_messages: Returns how many messages lagging followers could need at most.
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
        """Raise RuleError if custom rules keep simulated time from advancing.

        Many pending messages alone prove nothing: slow links may hold any number of heartbeats and
        retries. But those arrive at the pace of the timers, whereas a runaway rule also causes more
        calls within one heartbeat interval than the causes allow.

        Args:
            now_ms: The simulated time.
            pending: The number of messages in flight and timers.
            limit: The clock's limit on calls since the last check. That many calls are counted.
            causes: The number of the run's actions and links.
            heartbeat_ms: The length of a heartbeat interval.
        """
        if not self._rules:
            return
        # Without delays, any number of commands fit into one instant, so each new action restarts
        # the count.
        instant_calls = self._in_instant.add((now_ms, causes), limit)
        interval_calls = self._in_interval.add(now_ms // heartbeat_ms, limit)
        if self._exceeds(instant_calls, MAX_PER_INSTANT):
            raise self._runaway_error(
                f"{MAX_PER_INSTANT:,} things happened at the same time, and time has stopped "
                "advancing"
            )
        max_calls = MAX_PER_INTERVAL + PER_INTERVAL_AND_CAUSE * causes
        if self._exceeds(interval_calls, max_calls):
            raise self._runaway_error(
                f"{max_calls:,} things happened within one heartbeat interval, and time is barely "
                "advancing"
            )
        max_pending = min(SCHEDULED_AT_FIRST + SCHEDULED_PER_CAUSE * causes, MAX_SCHEDULED)
        # In a storm, this interval has also had more calls than normal traffic explains.
        is_storm = interval_calls > min(max_pending, PER_INTERVAL_AND_CAUSE * causes)
        if pending > max_pending and is_storm:
            raise self._runaway_error(f"{max_pending:,} messages and timers are pending")

    def _exceeds(self, calls: int, limit: int) -> bool:
        """Whether `calls` exceeds `limit` plus the catch-up traffic, which is slow to count."""
        return calls > limit and calls > limit + PER_CATCH_UP_MESSAGE * self._catch_up_messages()

    def _runaway_error(self, fact: str) -> RuleError:
        failure = RuleError(runaway_sentence(self._rules, fact))
        failure.finding = RUNAWAY
        return failure


def runaway_sentence(rules: Collection[str], fact: str) -> str:
    """An error message that blames these rules for an endless run, citing `fact`."""
    verb = "cause" if len(rules) > 1 else "causes"
    return (
        f"{' and '.join(rules)} {verb} an endless run: {fact}; send each message once, "
        "and set deadlines in the future"
    )

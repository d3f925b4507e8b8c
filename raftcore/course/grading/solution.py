"""Calls a student's function in recorded situations, and finds out whether it can be
graded at all.
"""

import io
import sys
from collections.abc import Callable, Iterable, Iterator
from types import ModuleType
from typing import Any, TypeVar

from raftcore._support.stopwatch import processor_seconds
from raftcore.consensus.rule_table import Rules
from raftcore.course.grading.exercise import Exercise, RecordedCall
from raftcore.custom_rules.comparison import RuleCall, differences
from raftcore.custom_rules.difference_text import Effects
from raftcore.custom_rules.errors import rule_title
from raftcore.custom_rules.guard import guarded
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.custom_rules.timeout import with_timeout
from raftcore.vocabulary.errors import NEVER_RETURNS, RuleError
from raftcore.vocabulary.source_lines import global_names_across_modules

Result = TypeVar("Result")

TIMEOUT_S = 4.0
"""Processor time after which a call counts as endless.

It is long, since other processes may compete for the processor.
"""

BUDGET_S, BUDGET_PER_CALL_S = 5.0, 0.002
"""Processor time for a pass over the recorded calls, and what each call adds to it: about ten times
what a usual call takes.
"""

MAX_PRINTED = 1_000_000
"""Characters that one call may print."""

OUTSIDE = frozenset({"random", "secrets", "time", "datetime", "uuid", "os"})
"""Modules whose results differ from call to call."""


class Ungradable(Exception):
    """Why a function gets no points: its next call might never return, or do something else."""


class Endless(Ungradable):
    """The function runs until a limit of time, stack or memory.

    Thousands of such calls would take too long.
    """


def _endless(finding: str) -> str:
    """What the function does, if this finding of a RuleError says that it has reached a limit;
    otherwise "".
    """
    if finding.endswith(NEVER_RETURNS):
        return "does not return"
    return {"RecursionError": "calls itself without end", "MemoryError": "runs out of memory"}.get(
        finding.partition(" ")[0], ""
    )


class EndlessOutput(BaseException):
    """Raised in a function that prints without end.

    It is no Exception, so that few functions catch it.
    """


class Discarded(io.StringIO):
    """Standard output while a solution is called thousands of times. limit: of the characters."""

    def __init__(self, limit: float) -> None:
        super().__init__()
        self.limit = limit
        self.printed = 0

    def write(self, text: str) -> int:
        """Forget the text. Raises EndlessOutput."""
        self.printed += len(text)
        if self.printed > self.limit:
            raise EndlessOutput
        return len(text)

    def during(self, act: Callable[..., Result], *arguments: Any) -> Result:
        """Return `act(*arguments)`, which prints to this.

        An interrupt can keep `redirect_stdout` from restoring the output.
        """
        before = sys.stdout
        try:
            sys.stdout = self
            return act(*arguments)
        finally:
            sys.stdout = before


class Solution:
    """A student's function for one exercise.

    rule: the same, with validation and a timeout. Raises ConfigError for what can't be called.
    """

    def __init__(self, exercise: Exercise, function: Callable[..., Any]) -> None:
        self.function = function
        self._rule_name = exercise.rule
        self.rules = Rulebook(everywhere=Rules(**{exercise.rule: function}), timeout_s=TIMEOUT_S)
        # a criterion judges the timer
        self.rule = getattr(with_timeout(guarded(self.rules.everywhere), TIMEOUT_S), exercise.rule)
        self._title = rule_title(exercise.rule, function)

    def call(self, call: RecordedCall) -> Effects:
        """What comes of the recorded call with this function. Raises Ungradable."""
        output = Discarded(MAX_PRINTED)
        effects = output.during(
            RuleCall((call.me,) if call.request is None else (call.me, call.request)).try_on_copy,
            self.rule,
        )
        if output.printed > MAX_PRINTED:
            raise Ungradable("Your function prints without end")
        error = effects.get("raised")
        if isinstance(error, RuleError) and (what := _endless(error.finding)):
            raise Endless(
                f"Your function {what} ({error.place})" if error.place else f"Your function {what}"
            )
        return effects

    def own_words(self, error: object) -> str:
        """An error about the rule, as a student reads it."""
        return str(error).replace(self._title, "Your function")

    def check_sources(self) -> None:
        """Raise Ungradable if the function uses Raft's own rule, a clock or random numbers."""
        own = getattr(Rules(), self._rule_name)
        for name, value in [("", self.function), *global_names_across_modules(self.function)]:
            if value is own or value is Rules or getattr(value, self._rule_name, None) is own:
                raise Ungradable(
                    "Your function uses Raft's own "
                    f"{self._rule_name}{f', as {name}' * bool(name)}; write the rule yourself"
                )
            if _module_of(name, value) in OUTSIDE:
                raise Ungradable(
                    f"Your function uses {name}, and a rule may depend only on its arguments"
                )

    def call_all(self, calls: tuple[RecordedCall, ...]) -> list[Effects]:
        """What comes of each call.

        Raises Ungradable if that depends on earlier calls, or takes too long.
        """
        before = self._variables()
        outcomes = list(self._call_within_budget(calls))
        for name, value in self._variables().items():
            if value != before.get(name):
                raise Ungradable(
                    f"Your function changes the global variable {name}; "
                    "it may keep things only in the server's state, me"
                )
        for first, second in zip(
            reversed(outcomes), self._call_within_budget(reversed(calls)), strict=True
        ):
            self._check_repetition(first, second)
        return outcomes

    def _call_within_budget(self, calls: Iterable[RecordedCall]) -> Iterator[Effects]:
        end_s = processor_seconds() + BUDGET_S
        for call in calls:
            effects = self.call(call)
            end_s += BUDGET_PER_CALL_S
            if processor_seconds() > end_s:
                slow = (
                    "Your function is too slow: it takes more than "
                    f"{BUDGET_PER_CALL_S * 1_000:g} ms for a call"
                )
                raise Ungradable(
                    f"{slow}. {self.own_words(effects['raised'])}" if "raised" in effects else slow
                )
            yield effects

    def _variables(self) -> dict[str, str]:
        """The global variables that the function uses, as text."""
        return {
            name: repr(value)
            for name, value in global_names_across_modules(self.function)
            if isinstance(value, VARIABLES)
        }

    def _check_repetition(self, first: Effects, second: Effects) -> None:
        if not any(differences(_comparable(first), _comparable(second))):
            return
        error = first.get("raised") or second.get("raised")
        what = (
            f"{self.own_words(error)}, but not each time when it was called"
            if error
            else "Your function did different things when called"
        )
        raise Ungradable(f"{what} with the same arguments; it may depend on nothing else")


VARIABLES = (int, float, str, list, dict, set, bytearray, type(None))
"""Types of global values that a function might change from call to call."""


def _comparable(effects: Effects) -> Effects:
    return {"raised": str(effects["raised"])} if "raised" in effects else effects


def _module_of(name: str, value: Any) -> str:
    """The module that a global name belongs to; a name without a value is imported in
    the function.
    """
    if value is None or isinstance(value, ModuleType):
        return getattr(value, "__name__", name)
    return getattr(value, "__module__", None) or type(getattr(value, "__self__", None)).__module__

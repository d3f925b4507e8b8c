"""The line that an error names: of a rule that has raised an exception, or that is
still running.
"""

from collections.abc import Callable
from functools import partial
from inspect import currentframe
from traceback import walk_stack
from types import CodeType, FrameType, FunctionType
from typing import Any

import pytest

from raftcore.errors import RuleError
from raftcore.user_code.common.errors import (
    RECURSIVE_CALLS,
    error_at,
    raised_error,
    rule_wrapper,
    running_place,
)

LIBRARY = "site-packages/rules.py"


def descend(levels: int, at_bottom: Callable[[], Any]) -> Any:
    if levels == 0:
        return at_bottom()
    return descend(levels - 1, at_bottom)


@rule_wrapper
def guard(rule: Callable[..., Any], *arguments: Any) -> Any:
    return rule(*arguments)


def fail(error: Exception) -> None:
    raise error


def callers() -> list[FrameType]:
    return [frame for frame, _ in walk_stack(currentframe())][1:]


def look(code: CodeType | None) -> str:
    return running_place(callers(), code)


def call(function: Callable[..., Any], *arguments: Any) -> Any:
    return function(*arguments)


def in_library(function: Callable[..., Any]) -> FunctionType:
    return FunctionType(function.__code__.replace(co_filename=LIBRARY), globals())


def place(function: Callable[..., Any], lines_down: int) -> str:
    return (
        f"line {function.__code__.co_firstlineno + lines_down} of {function.__code__.co_filename}"
    )


def reported(error: Exception, levels: int = 0) -> RuleError:
    with pytest.raises(type(error)) as info:
        guard(descend, levels, partial(fail, error))
    return raised_error("the rule", info.value)


RECURSIVE_CALL = place(descend, 3)


@pytest.mark.parametrize(
    "where, text", [("line 3 of mine.py", "it failed (line 3 of mine.py)"), ("", "it failed")]
)
def test_an_error_names_its_place_if_it_has_one(where: str, text: str) -> None:
    error = error_at("it failed", where)
    assert (str(error), error.place) == (text, where)


# ---- a rule that has raised an exception


def test_an_endless_recursion_is_reported_at_the_recursive_call() -> None:
    assert reported(RecursionError(), RECURSIVE_CALLS).place == RECURSIVE_CALL


@pytest.mark.parametrize(
    "kind, levels",
    [(RecursionError, 2), (ValueError, RECURSIVE_CALLS)],
    ids=["a few calls", "another error"],
)
def test_other_errors_are_reported_where_they_are_raised(
    kind: type[Exception], levels: int
) -> None:
    assert reported(kind(), levels).place == place(fail, 1)


@pytest.mark.parametrize(
    "kind, text", [(AttributeError, "no such field"), (TypeError, "immutable type: 'Entry'")]
)
def test_other_errors_are_not_taken_for_a_changed_message(kind: type[Exception], text: str) -> None:
    assert str(reported(kind(text))).startswith(f"the rule raised {kind.__name__}: {text} (")


# ---- a rule that is still running


def test_a_running_rule_is_at_its_innermost_line_and_names_its_callers() -> None:
    caller = f"call in line {call.__code__.co_firstlineno + 1}"
    assert guard(call, look, call.__code__) == f"{place(look, 1)}, called from {caller}"


def test_a_rule_that_has_called_a_library_is_at_that_call() -> None:
    assert guard(call, in_library(look), call.__code__) == place(call, 1)


def test_a_rule_from_a_library_is_at_its_own_line() -> None:
    rule = in_library(call)
    assert guard(rule, in_library(look), rule.__code__) == place(rule, 1)


def test_a_rule_that_has_returned_is_at_its_definition() -> None:
    assert guard(in_library(look), fail.__code__) == place(fail, 0)


@pytest.mark.parametrize(
    "code", [None, in_library(call).__code__], ids=["not written in Python", "from a library"]
)
def test_a_rule_that_has_returned_has_no_place_unless_the_user_wrote_it(
    code: CodeType | None,
) -> None:
    assert running_place([], code) == ""

"""Error messages for custom rules: one sentence with the rule's line, and a short traceback."""

import traceback
from functools import partial, wraps

import pytest
from helpers.mentions import Mentions

from raftcore.errors import RuleError
from raftcore.user_code.common.errors import (
    RULE_WRAPPERS,
    hide_wrapper_frames,
    raised_error,
    rule_error,
    rule_frames,
    rule_title,
    rule_wrapper,
    safe_repr,
    shortened_traceback,
)


def descend(levels: int) -> None:
    if levels == 0:
        raise ZeroDivisionError("at the bottom")
    descend(levels - 1)


@rule_wrapper
def guarded(levels: int) -> None:
    descend(levels)


def caught(levels: int) -> ZeroDivisionError:
    with pytest.raises(ZeroDivisionError) as info:
        guarded(levels)
    return info.value


def functions(trace: object) -> list[str]:
    return [frame.name for frame in traceback.extract_tb(trace)]  # type: ignore[arg-type]


def test_rule_wrapper_returns_the_function_and_records_its_code() -> None:
    assert guarded.__code__ in RULE_WRAPPERS
    assert descend.__code__ not in RULE_WRAPPERS


def test_rule_frames_are_those_inside_the_wrapper() -> None:
    error = caught(levels=2)

    assert functions(error.__traceback__) == ["caught", "guarded", "descend", "descend", "descend"]
    assert functions(rule_frames(error.__traceback__)) == ["descend"] * 3


def test_innermost_wrapper_counts() -> None:
    @rule_wrapper
    def outer() -> None:
        guarded(0)

    with pytest.raises(ZeroDivisionError) as info:
        outer()
    assert functions(rule_frames(info.value.__traceback__)) == ["descend"]


def test_without_a_wrapper_there_are_no_rule_frames() -> None:
    with pytest.raises(ZeroDivisionError) as info:
        descend(3)
    assert rule_frames(info.value.__traceback__) is None
    assert rule_frames(None) is None


@pytest.mark.parametrize("levels,frames", [(0, 3), (1, 4), (2, 4), (9, 4)])
def test_shortened_traceback_has_first_two_and_last_two_frames(levels: int, frames: int) -> None:
    trace = caught(levels).__traceback__
    few = functions(shortened_traceback(trace))

    assert len(few) == frames
    assert few[:2] == ["caught", "guarded"]
    assert traceback.extract_tb(shortened_traceback(trace))[-1] == traceback.extract_tb(trace)[-1]
    assert shortened_traceback(None) is None


def test_raised_error_names_the_rule_and_the_line() -> None:
    error = caught(levels=9)
    failure = raised_error("the rule mine", error)

    line = descend.__code__.co_firstlineno + 2
    assert str(failure) == Mentions(
        f"mine … ZeroDivisionError: at the bottom … line {line} of {__file__}"
    )
    assert failure.finding == "ZeroDivisionError in descend"
    assert functions(failure.__traceback__) == ["descend"] * 4


def test_error_without_message_is_described_by_its_type() -> None:
    with pytest.raises(ValueError) as info:  # noqa: PT011  it says nothing
        raise ValueError
    assert str(raised_error("the rule mine", info.value)).startswith(
        "the rule mine raised ValueError (line "
    )


@pytest.mark.parametrize("kind", [MemoryError, RecursionError])
def test_frames_are_cleared_after_a_memory_error(kind: type[BaseException]) -> None:
    def fill() -> None:
        hoard = [0] * 1_000
        raise kind(len(hoard))

    with pytest.raises(kind) as info:
        fill()
    raised_error("the rule mine", info.value)
    assert info.tb.tb_next is not None
    assert info.tb.tb_next.tb_frame.f_locals.get("hoard") is None


def test_frames_of_other_errors_keep_their_variables() -> None:
    def fill() -> None:
        hoard = [0] * 1_000
        raise ValueError(len(hoard))

    with pytest.raises(ValueError, match="1000") as info:
        fill()
    raised_error("the rule mine", info.value)
    assert info.tb.tb_next is not None
    assert len(info.tb.tb_next.tb_frame.f_locals["hoard"]) == 1_000


def test_rule_error_names_where_the_rule_is_defined() -> None:
    assert (
        str(rule_error("it is wrong", descend))
        == f"it is wrong (defined in line {descend.__code__.co_firstlineno} of {__file__})"
    )
    assert str(rule_error("it is wrong", wraps(descend)(lambda: None))) == str(
        rule_error("it is wrong", descend)
    )  # as `explore` wraps rules
    assert str(rule_error("it is wrong", print)) == "it is wrong"


def test_rule_title_names_the_function_if_it_has_another_name() -> None:
    assert rule_title("descend", descend) == "the rule descend"
    assert rule_title("start_election", descend) == "the rule start_election (descend)"


def test_rule_without_a_name_is_shown_as_it_is() -> None:
    assert (
        rule_title("start_election", partial(print))
        == "the rule start_election (functools.partial(<built-in function print>))"
    )


def test_hide_wrapper_frames_keeps_the_rules_frames() -> None:
    error = RuleError("wrong")
    try:
        guarded_raise(error)
    except RuleError:
        hide_wrapper_frames(error)
    assert functions(error.__traceback__) == ["fail"]


def fail(error: RuleError) -> None:
    raise error


@rule_wrapper
def guarded_raise(error: RuleError) -> None:
    fail(error)


def test_values_of_rules_are_shortened() -> None:
    assert safe_repr("x" * 198) == repr("x" * 198)
    assert safe_repr("x" * 200) == f"'{'x' * 198}…"
    # a browser can't receive it
    assert safe_repr("half of a pair: \ud83d", show=str) == r"half of a pair: \ud83d"

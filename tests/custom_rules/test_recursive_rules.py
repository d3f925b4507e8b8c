"""The line that is reported for an endless recursion in a custom rule."""

import time
from functools import wraps

import pytest

from raftcore import Cluster, Rules
from raftcore.custom_rules import timeout
from raftcore.vocabulary.errors import RuleError


def test_a_recursion_through_two_functions_is_the_same_failure_at_any_depth_of_the_stack() -> None:
    def ping(me, request):
        return pong(me, request)

    def pong(me, request):
        return ping(me, request)

    def failure(depth: int) -> tuple[str, str]:
        if depth:
            return failure(depth - 1)
        with pytest.raises(RuleError, match="RecursionError") as caught:
            Cluster(size=3, seed=1, rules=Rules(answer_request_vote=ping)).run_for(1_000)
        return caught.value.finding, str(caught.value)

    assert len({failure(depth) for depth in range(4)}) == 1  # else a hunt can't repeat it, and calls the rule nondeterministic
    assert failure(0)[0] == "RecursionError in ping"


def test_a_decorator_that_is_called_twice_is_not_taken_for_the_recursion() -> None:
    def logged(function):
        return lambda me, request: function(me, request)  # noqa: PLW0108  as a student's decorator

    def endless(me, request):
        return endless(me, request)

    with pytest.raises(RuleError, match=rf"RecursionError.*\(line {endless.__code__.co_firstlineno + 1} of"):
        Cluster(size=3, seed=1, rules=Rules(answer_request_vote=logged(logged(endless)))).run_for(1_000)


def counted(function):
    def wrapper(me, request):
        wrapper.calls += 1
        return function(me, request)

    wrapper.calls = 0
    return wrapper


def slowed(function):
    @wraps(function)
    def wrapper(me, request):
        time.sleep(0.0005)
        return function(me, request)

    return wrapper


class Logged:
    def __init__(self, function) -> None:
        self.function = function

    def __call__(self, me, request):
        return self.function(me, request)


@pytest.mark.parametrize("decorator", [counted, Logged, slowed])
def test_a_recursion_through_a_decorator_names_the_recursive_call(decorator, monkeypatch: pytest.MonkeyPatch) -> None:
    def endless(me, request):
        return endless(me, request)

    line, endless = endless.__code__.co_firstlineno + 1, decorator(endless)
    if decorator is slowed:  # the watchdog ends this one, as after sys.setrecursionlimit
        monkeypatch.setattr(timeout, "MOST_FRAMES", 200)
    with pytest.raises(RuleError, match=rf"\(line {line} of"):
        Cluster(size=3, seed=1, rules=Rules(answer_request_vote=endless)).run_for(1_000)

"""The line that is reported for an endless recursion in a custom rule."""

import pytest

from raftcore import Cluster, Rules
from raftcore.errors import RuleError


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

    # else a hunt can't repeat it, and calls the rule nondeterministic
    assert len({failure(depth) for depth in range(4)}) == 1
    assert failure(0)[0] == "RecursionError in ping"


def test_a_decorator_that_is_called_twice_is_not_taken_for_the_recursion() -> None:
    def logged(function):
        return lambda me, request: function(me, request)  # noqa: PLW0108  as a student's decorator

    def endless(me, request):
        return endless(me, request)

    with pytest.raises(
        RuleError, match=rf"RecursionError.*\(line {endless.__code__.co_firstlineno + 1} of"
    ):
        Cluster(size=3, seed=1, rules=Rules(answer_request_vote=logged(logged(endless)))).run_for(
            1_000
        )

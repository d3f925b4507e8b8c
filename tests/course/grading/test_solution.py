"""Calls of a student's function end in time, and leave the notebook as it was."""

import sys
from contextlib import suppress
from functools import partial
from itertools import count, repeat

import pytest

from raftcore import Rules
from raftcore._support.source_lines import is_user_code
from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import RecordedCall
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.grading.solution import Endless, Solution, Ungradable
from raftcore.user_code.rules import guard
from raftcore.user_code.rules.comparison import RuleCall
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import HardState


def election_call() -> RecordedCall:
    """A call of start_election, for a follower whose timer has run out."""
    return RecordedCall(
        NodeState("S1", Configuration(("S1", "S2")), Config(), lambda: 0.0, HardState()),
        None,
        {},
        0,
        frozenset(),
    )


def stand(me: NodeState) -> None:
    me.become_candidate()


@pytest.mark.parametrize(
    "function, place",
    [
        (stand, f" (line {stand.__code__.co_firstlineno} of {__file__})"),
        (partial(NodeState.become_candidate), ""),
    ],
)
@pytest.mark.real_time
def test_a_timeout_during_validation_names_the_definition(
    function, place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Validation takes long after a function has sent millions of messages.

    Then no frame is the student's.
    """
    monkeypatch.setattr("raftcore.course.grading.solution.TIMEOUT_S", 0.1)
    # finds no flaw, and runs no line of this file
    endless = filter(None, map(is_user_code, repeat(guard.__file__)))
    monkeypatch.setattr(guard, "_flaws_emitted", lambda *_: endless)
    with pytest.raises(Endless) as caught:
        Solution(EXERCISES["02"], function).call(election_call())
    assert str(caught.value) == f"Your function does not return{place}"


@pytest.mark.slow
def test_printing_works_after_an_interrupted_call(monkeypatch: pytest.MonkeyPatch) -> None:
    """Python handles a signal when a function starts, so each start is interrupted in turn."""
    exercise = next(
        candidate for candidate in EXERCISES.values() if candidate.rule == "answer_request_vote"
    )
    solution, call = Solution(exercise, Rules().answer_request_vote), recorded_calls(exercise)[0]
    monkeypatch.setattr(RuleCall, "try_on_copy", lambda *_: {})
    stdout, profiler = sys.stdout, sys.getprofile()
    monkeypatch.setattr(sys, "stdout", stdout)  # restores it if this test fails
    for chosen in count():
        starts = count()

        def interrupt(
            _frame: object,
            event: str,
            _argument: object,
            chosen: int = chosen,
            starts: count = starts,
        ) -> None:
            if event == "call" and next(starts) == chosen:
                raise KeyboardInterrupt

        outcome = None
        with suppress(KeyboardInterrupt):
            try:
                sys.setprofile(interrupt)
                outcome = solution.call(call)
            finally:
                sys.setprofile(profiler)
        assert sys.stdout is stdout
        if outcome is not None:
            break


def wrap_recursion(me: NodeState) -> None:
    try:
        wrap_recursion(me)
    except RecursionError as error:
        raise ValueError("no election") from error


def let_each_call_take(seconds: float, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftcore.course.grading.solution.BUDGET_S", 0.05)
    monkeypatch.setattr(
        "raftcore.course.grading.solution.processor_seconds", count(0, seconds).__next__
    )


@pytest.mark.parametrize(
    "function, more",
    [(stand, "$"), (wrap_recursion, r"\. Your function raised ValueError: no election \(line ")],
)
def test_a_slow_function_is_not_called_to_the_end(
    function, more: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    let_each_call_take(0.01, monkeypatch)
    with pytest.raises(Ungradable, match=f"too slow.* 2 ms per call{more}"):
        list(Solution(EXERCISES["02"], function).call_all((election_call(),) * 100))


def test_the_budget_grows_with_the_number_of_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    let_each_call_take(0.0015, monkeypatch)
    assert len([*Solution(EXERCISES["02"], stand).call_all((election_call(),) * 100)]) == 100

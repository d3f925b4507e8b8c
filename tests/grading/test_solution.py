"""Calls of a student's function leave the notebook as it was."""

import sys
from contextlib import suppress
from itertools import count

import pytest

from raftcore import Rules
from raftcore.cluster.rule_comparison import RuleCall
from raftcore.grading.exercises import EXERCISES
from raftcore.grading.recorded_calls import recorded_calls
from raftcore.grading.solution import Solution


def test_printing_works_after_an_interrupted_call(monkeypatch: pytest.MonkeyPatch) -> None:
    """Python handles a signal when a function starts, so each start is interrupted in turn."""
    exercise = next(it for it in EXERCISES.values() if it.rule == "answer_request_vote")
    solution, call = Solution(exercise, Rules().answer_request_vote), recorded_calls(exercise, 0)[0]
    monkeypatch.setattr(RuleCall, "try_on_copy", lambda *_: {})
    stdout, profiler = sys.stdout, sys.getprofile()
    monkeypatch.setattr(sys, "stdout", stdout)  # restores it if this test fails
    for chosen in count():
        starts = count()

        def interrupt(_frame: object, event: str, _argument: object, chosen: int = chosen, starts: count = starts) -> None:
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

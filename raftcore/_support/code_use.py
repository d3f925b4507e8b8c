"""Finds out which code a call runs."""

import sys
from collections.abc import Callable
from types import CodeType


def code_run_by(call: Callable[[], object]) -> set[CodeType]:
    """Make the call, and return the code of all Python functions that ran in it."""
    codes = set[CodeType]()
    previous_trace = sys.gettrace()
    sys.settrace(lambda frame, _event, _argument: codes.add(frame.f_code))
    try:
        call()
    finally:
        sys.settrace(previous_trace)
    return codes

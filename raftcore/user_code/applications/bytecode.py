"""Says how a user's function could have ended, which a run that ends otherwise can't show.

This reads bytecode, since a function that was typed at a prompt has no source.
"""

import dis
import inspect
from collections.abc import Iterator
from itertools import pairwise
from types import CodeType

from raftcore._support.source_lines import code_of, is_user_code

_COMPUTED = object()
"""Stands for a result that is not a constant."""


def can_return(function: object) -> bool:
    """Whether a call may return. The compiler leaves out the `return` after an endless loop."""
    code = code_of(function)
    return code is None or bool(list(_results(code)))


def is_silent_check(code: CodeType) -> bool:
    """Whether this code says nothing if all is well, and raises or returns False otherwise."""
    if not is_user_code(code.co_filename):
        return code.co_name.startswith("assert")  # as in unittest, NumPy and pandas
    if any(step.opname == "RAISE_VARARGS" for step in dis.get_instructions(code)):
        return True
    results = list(_results(code))
    can_return_false = any(result is not None and result is not True for result in results)
    return None in results and can_return_false and not code.co_flags & inspect.CO_GENERATOR


def _results(code: CodeType) -> Iterator[object]:
    """Yield each constant that the code may return, and _COMPUTED for other results."""
    for previous, step in pairwise(dis.get_instructions(code)):
        if step.opname == "RETURN_VALUE":
            is_constant = previous.opname in ("LOAD_CONST", "LOAD_COMMON_CONSTANT")
            yield previous.argval if is_constant else _COMPUTED
            if step.is_jump_target:  # the branches of an expression share this `return`
                yield _COMPUTED

"""Says how a user's function could have ended, which a run that ends otherwise can't show.

This reads bytecode, since a function that was typed at a prompt has no source.
"""

import dis
import inspect
from collections.abc import Iterable, Iterator
from itertools import pairwise
from types import CodeType

from raftcore._support.source_lines import code_of, is_user_code

_COMPARISONS = "COMPARE_OP", "CONTAINS_OP", "IS_OP"

_COMPUTED = object()
"""Stands for a result that is not a constant."""


def can_return(function: object) -> bool:
    """Whether a call may return. The compiler leaves out the `return` after an endless loop."""
    code = code_of(function)
    return code is None or bool(list(_results(code)))


def is_silent_check(invariant: CodeType | None, helpers: Iterable[CodeType] = ()) -> bool:
    """Whether an invariant that has run these helpers says nothing if, and only if, all is well."""
    if invariant and _drops_comparison(invariant):
        return False
    codes = [invariant, *helpers] if invariant else list(helpers)
    # A helper's False counts only if the invariant passes the helper's result on.
    answering_codes = [invariant] if invariant and None in _results(invariant) else codes
    return any(map(_can_raise, codes)) or any(map(_returns_none_or_false, answering_codes))


def _drops_comparison(code: CodeType) -> bool:
    steps = pairwise(step.opname for step in dis.get_instructions(code))
    return any(name in _COMPARISONS and next_name == "POP_TOP" for name, next_name in steps)


def _can_raise(code: CodeType) -> bool:
    if not is_user_code(code.co_filename):
        return code.co_name.startswith("assert")  # as in unittest, NumPy and pandas
    return any(step.opname == "RAISE_VARARGS" for step in dis.get_instructions(code))


def _returns_none_or_false(code: CodeType) -> bool:
    if not is_user_code(code.co_filename) or code.co_flags & inspect.CO_GENERATOR:
        return False
    results = list(_results(code))
    return None in results and any(result is not None and result is not True for result in results)


def _results(code: CodeType) -> Iterator[object]:
    """Yield each constant that the code may return, and _COMPUTED for other results."""
    for previous, step in pairwise(dis.get_instructions(code)):
        if step.opname == "RETURN_VALUE":
            is_constant = previous.opname in ("LOAD_CONST", "LOAD_COMMON_CONSTANT")
            yield previous.argval if is_constant else _COMPUTED
            if step.is_jump_target:  # the branches of an expression share this `return`
                yield _COMPUTED

"""Reads the code of a user's invariant, to find out whether it can fail.

An invariant fails by returning False or by raising. So one that lacks its `return` would always
pass.

Code that is not read here, such as a library's, is assumed to be able to raise. So an invariant is
never refused for using a helper.
"""

import builtins
import dis
import inspect
from collections.abc import Callable, Iterator
from functools import partial
from itertools import pairwise
from types import (
    BuiltinFunctionType,
    CodeType,
    FunctionType,
    MethodDescriptorType,
    MethodType,
    NoneType,
    WrapperDescriptorType,
)
from typing import Any

from raftcore._support.lazy_imports import run_lazy_imports
from raftcore._support.source_lines import is_user_code
from raftcore.user_code.bytecode import TRUTH_TESTS, function_of, inner_code
from raftcore.vocabulary.errors import ConfigError

_COMPUTED = object()
"""Stands for a result that is not a constant."""

_UNKNOWN = object()
"""Stands for a variable that has not been assigned yet."""

_COMPARISONS = "COMPARE_OP", "CONTAINS_OP", "IS_OP"

_CONSTANTS = "LOAD_CONST", "LOAD_COMMON_CONSTANT"

_PLAIN_TYPES = frozenset({NoneType, bool, int, float, str, tuple, list, dict, set, CodeType})
"""Their attributes are not worth a search, since they hold none of the user's code."""

_HARMLESS_CALLABLES = (
    type,
    partial,
    MethodType,
    BuiltinFunctionType,
    MethodDescriptorType,
    WrapperDescriptorType,
)
"""Callables that only pass a call on to their parts, and those written in C, such as `sum`."""

_ADVICE = 'return its condition, as in `return store["ada"] >= 0`, or assert it'


def check_can_fail(name: str, invariant: Callable[..., Any]) -> None:
    """Raise ConfigError if the invariant can never fail, or ignores one of its comparisons."""
    function = function_of(invariant)
    if function is None:
        return
    code = function.__code__
    for instruction, next_instruction in pairwise(dis.get_instructions(code)):
        assert instruction.positions
        line = instruction.positions.lineno
        if instruction.opname in _COMPARISONS and next_instruction.opname == "POP_TOP":
            raise ConfigError(
                f"the invariant {name} does not use the result of its comparison in line {line}; "
                f"{_ADVICE}"
            )
        if instruction.opname == "BUILD_TUPLE" and next_instruction.opname in TRUTH_TESTS:
            raise ConfigError(
                f"the invariant {name} tests a tuple in line {line}, which is always true; write "
                '`assert condition, "message"` without parentheses, or return the condition'
            )
    if not _can_return_false(code) and not any(map(_may_raise, _reachable_values(invariant))):
        raise ConfigError(
            f"the invariant {name} has no check that can fail, since it never returns False, and "
            f"has no assert or raise; {_ADVICE}"
        )


def holds_by_returning_none(invariant: Callable[..., Any]) -> bool:
    """Whether None means that the invariant holds, rather than that a `return` is missing.

    It does if the invariant or a helper may raise, or returns None on one path and may return False
    on another.
    """
    for value in _reachable_values(invariant):
        if _may_raise(value):
            return True
        if not isinstance(value, CodeType) or value.co_flags & inspect.CO_GENERATOR:
            continue
        if None in _results(value) and _can_return_false(value):
            return True
    return False


def _results(code: CodeType) -> Iterator[object]:
    """Yield each constant that the code may return, and _COMPUTED for other results."""
    for previous, instruction in pairwise(dis.get_instructions(code)):
        if instruction.opname == "RETURN_VALUE":
            yield previous.argval if previous.opname in _CONSTANTS else _COMPUTED
            if instruction.is_jump_target:  # the branches of an expression share this `return`
                yield _COMPUTED


def _can_return_false(code: CodeType) -> bool:
    return any(result is not None and result is not True for result in _results(code))


def _may_raise(value: object) -> bool:
    """Whether using this value may raise on purpose, apart from what its `_parts` may do."""
    if isinstance(value, CodeType):
        operations = {instruction.opname for instruction in dis.get_instructions(value)}
        return "RAISE_VARARGS" in operations or "IMPORT_NAME" in operations
    if inspect.isfunction(value):
        return not is_user_code(value.__code__.co_filename)
    if callable(value) and not isinstance(value, _HARMLESS_CALLABLES):
        return function_of(value) is None
    return value is _UNKNOWN


def _reachable_values(invariant: object) -> Iterator[object]:
    """Yield the invariant, and all the code and variables that it may use."""
    values = [invariant]
    seen_ids = {id(invariant)}
    attribute_names = {"__call__", "__init__"}
    owners: list[object] = []
    while values:
        for value in values:
            yield value
            if isinstance(value, CodeType):
                attribute_names.update(value.co_names)
        # A name that was only just found may belong to an object that was found earlier.
        owners += [value for value in values if type(value) not in _PLAIN_TYPES]
        parts = [part for value in values for part in _parts(value)]
        parts += [part for owner in owners for part in _attributes(owner, attribute_names)]
        values = list({id(part): part for part in parts if id(part) not in seen_ids}.values())
        seen_ids.update(map(id, values))


def _parts(value: object) -> list[object]:
    """What a function, a piece of code or a collection refers to."""
    if isinstance(value, partial):
        return [value.func, value.args, value.keywords]
    if inspect.ismethod(value):
        return [value.__func__, value.__self__]
    if isinstance(value, staticmethod | classmethod):
        return [value.__func__]
    if isinstance(value, property):
        return [value.fget]
    if inspect.isfunction(value) and is_user_code(value.__code__.co_filename):
        return [value.__code__, value.__defaults__, value.__kwdefaults__, *_variables(value)]
    if isinstance(value, CodeType):
        return list(inner_code(value))
    if isinstance(value, dict):
        return list(value.values())
    return list(value) if isinstance(value, list | tuple | set | frozenset) else []


def _attributes(owner: object, names: set[str]) -> list[object]:
    """The attributes with these names, without running a property."""
    return [inspect.getattr_static(owner, name, None) for name in names]


def _variables(function: FunctionType) -> Iterator[object]:
    """Yield the values of the global and enclosing variables that a function reads."""
    for cell in function.__closure__ or ():
        try:
            yield cell.cell_contents
        except ValueError:
            yield _UNKNOWN
    run_lazy_imports(function)
    for code in (function.__code__, *inner_code(function.__code__)):
        for instruction in dis.get_instructions(code):
            if instruction.opname == "LOAD_GLOBAL":
                name = instruction.argval
                yield function.__globals__.get(name, getattr(builtins, name, _UNKNOWN))

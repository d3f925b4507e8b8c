"""Reads the bytecode of a user's functions, since one that was typed at a prompt has no source."""

import dis
import inspect
from collections.abc import Iterator
from functools import partial
from types import CodeType, FunctionType

TRUTH_TESTS = "TO_BOOL", "UNARY_NOT", "POP_JUMP_IF_TRUE", "POP_JUMP_IF_FALSE"
"""The instructions that use a value only as a condition."""


def function_of(value: object) -> FunctionType | None:
    """The Python function that a call of this value runs, if there is one."""
    if isinstance(value, partial):
        return function_of(value.func)
    if inspect.ismethod(value):
        return function_of(value.__func__)
    function = value if inspect.isfunction(value) else type(value).__call__
    return function if inspect.isfunction(function) else None


def can_return(value: object) -> bool:
    """Whether a call may return. The compiler leaves out the `return` after an endless loop."""
    function = function_of(value)
    return function is None or any(
        instruction.opname == "RETURN_VALUE" for instruction in dis.get_instructions(function)
    )


def inner_code(code: CodeType) -> Iterator[CodeType]:
    """Yield the code of the nested functions and comprehensions, at any depth."""
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield constant
            yield from inner_code(constant)

"""Copies the type aliases, new types, type variables and sentinels of a user's code.

Pickle refers to these by name, but a worker process can't look up a name in a notebook.
"""

from annotationlib import ForwardRef
from functools import partial
from typing import Any, NewType, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple

from raftcore._support.signatures import SENTINEL, is_complete
from raftcore._support.source_lines import is_own_definition


def reduce_named(value: Any) -> tuple[object, tuple[object, ...]] | None:
    """A function and its arguments that make a copy of such an object; None for any other."""
    if isinstance(value, ForwardRef):  # it holds all globals of its notebook
        return ForwardRef, (value.__forward_arg__,)
    if isinstance(value, TypeVar) and is_complete(value):
        return partial(TypeVar, bound=value.__bound__), (value.__name__, *value.__constraints__)
    if isinstance(value, TypeVar | TypeVarTuple | ParamSpec):
        return type(value), (value.__name__,)
    if isinstance(value, TypeAliasType) and is_own_definition(value):
        kind = value.__value__ if is_complete(value) else Any
        return partial(TypeAliasType, type_params=value.__type_params__), (value.__name__, kind)
    if isinstance(value, NewType) and is_own_definition(value):
        return NewType, (value.__name__, value.__supertype__)
    if isinstance(value, SENTINEL) and is_own_definition(value):
        return partial(SENTINEL, repr=repr(value)), (value.__name__,)
    return None

"""Reads the parameters and type hints of a user's functions and classes.

Python evaluates a hint only when somebody asks for it, so valid code may have hints that can't be
evaluated, such as a name that only type checkers import. Such a hint counts as `Any`.
"""

import builtins
import sys
from annotationlib import Format, get_annotations
from collections.abc import Callable
from inspect import Signature, signature
from types import SimpleNamespace
from typing import Any, TypeAliasType, TypeVar, get_args, get_origin, get_type_hints

from raftcore._support.source_lines import function_behind

SENTINEL: Any = getattr(builtins, "sentinel", ())
"""The class of sentinels (PEP 661), for `isinstance`. Python 3.14 has none."""


def signature_of(function: Callable[..., Any]) -> Signature:
    """The signature, whatever its hints are. Raises ValueError for some built-in functions."""
    return signature(function, annotation_format=Format.FORWARDREF)


def hints_of(owner: Callable[..., Any]) -> dict[str, Any]:
    """The hints of a function or of a class's own fields, evaluated where that is possible."""
    hints = get_annotations(owner, format=Format.FORWARDREF)
    kinds = {name: evaluate_hint(hint, owner) for name, hint in hints.items()}
    if isinstance(owner, type):  # msgspec refuses such a class, and must refuse its copy too
        return {name: hints[name] if kind is Any else kind for name, kind in kinds.items()}
    return kinds


def evaluate_hint(hint: object, owner: Callable[..., Any]) -> Any:
    """The type that a hint of this function or class stands for, also if it is in quotes."""
    if isinstance(owner, type):
        namespace = getattr(sys.modules.get(owner.__module__), "__dict__", {})
    else:
        namespace = getattr(function_behind(owner), "__globals__", {})
    # `get_type_hints` would fail as a whole if it got all of the owner's hints at once.
    holder = SimpleNamespace(__annotations__={"hint": hint})
    try:
        kind = get_type_hints(holder, namespace, include_extras=True)["hint"]
    except Exception:  # noqa: BLE001  a hint may be any expression
        return Any
    return kind if is_complete(kind) else Any


def is_complete(kind: object, enclosing: tuple[object, ...] = ()) -> bool:
    """Whether all aliases and bounds within a type can be evaluated, and none contains itself."""
    if any(kind is outer for outer in enclosing):
        return False
    try:
        parts = _parts(kind)
    except Exception:  # noqa: BLE001  an alias or a bound may be any expression
        return False
    return all(is_complete(part, (*enclosing, kind)) for part in parts)


def _parts(kind: object) -> list[object]:
    if isinstance(kind, TypeAliasType):
        return [kind.__value__]
    if isinstance(kind, TypeVar):
        return [kind.__bound__, *kind.__constraints__]
    origin = get_origin(kind)
    return [origin, *get_args(kind)] if origin else []

"""Copies a function with its helpers and decorators, so that the copies can run other code.

The originals are not changed, since a cluster in another thread may be running them.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import update_wrapper
from types import CellType, CodeType, FunctionType
from typing import Any


def copy_with_code(
    function: Callable[..., Any], codes: dict[FunctionType, CodeType], new_globals: dict[str, Any]
) -> Callable[..., Any]:
    """A copy of the function, in which each function in `codes` runs the code given there.

    The copies find each other through globals and closures. An object, such as a decorator that
    is a class, still calls the original.
    """
    if not isinstance(function, FunctionType):
        return function
    codes = {layer: layer.__code__ for layer in _layers(function)} | codes
    cells = {id(original): CellType() for original in codes}
    namespaces = {
        id(original.__globals__): original.__globals__ | new_globals for original in codes
    }
    copies = {}
    for original, code in codes.items():
        closure = tuple(_redirected(cell, cells) for cell in original.__closure__ or ())
        namespace = namespaces[id(original.__globals__)]
        duplicate = FunctionType(code, namespace, argdefs=original.__defaults__, closure=closure)
        duplicate.__kwdefaults__ = original.__kwdefaults__
        update_wrapper(duplicate, original)
        cells[id(original)].cell_contents = duplicate
        copies[id(original)] = duplicate
    for namespace in namespaces.values():
        for name, value in namespace.items():
            namespace[name] = copies.get(id(value), value)
    return copies[id(function)]


def _layers(function: object) -> list[FunctionType]:
    """The function and those that it wraps, outermost first."""
    if not isinstance(function, FunctionType):
        return []
    return [function, *_layers(getattr(function, "__wrapped__", None))]


def _redirected(cell: CellType, cells: dict[int, CellType]) -> CellType:
    """The cell of the copy if this cell holds an original, and otherwise the same cell."""
    with suppress(ValueError):  # the variable has no value yet
        return cells.get(id(cell.cell_contents), cell)
    return cell

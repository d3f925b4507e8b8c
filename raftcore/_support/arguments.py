"""Helpers for passing arguments to functions."""

from collections.abc import Callable
from typing import Any, TypeGuard

from raftcore._support.signatures import signature_of


def takes_one_argument(function: object) -> bool:
    """Whether this can be called with one positional argument, as far as Python can tell."""
    return _accepts(function, None)


def takes_no_arguments(function: object) -> TypeGuard[Callable[[], object]]:
    """Whether this can be called without arguments, as far as Python can tell."""
    return _accepts(function)


def _accepts(function: object, *arguments: object) -> bool:
    if not callable(function):
        return False
    try:
        signature_of(function).bind(*arguments)
    except TypeError:
        return False
    except ValueError:  # some built-in functions have no signature
        return True
    return True


def without_none(**kwargs: object) -> dict[str, Any]:
    """The keyword arguments whose values are not None."""
    return {name: value for name, value in kwargs.items() if value is not None}

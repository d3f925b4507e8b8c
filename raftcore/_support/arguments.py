"""Helpers for passing arguments to functions."""

from inspect import signature
from typing import Any


def takes_one_argument(function: object) -> bool:
    """Whether this can be called with one positional argument, as far as Python can tell."""
    if not callable(function):
        return False
    try:
        signature(function).bind(None)
    except TypeError:
        return False
    except ValueError:  # some built-in functions have no signature
        return True
    return True


def without_none(**named: object) -> dict[str, Any]:
    return {name: value for name, value in named.items() if value is not None}

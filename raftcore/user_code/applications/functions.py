"""Names the functions of a user's application, and describes their errors for the trace."""

import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeAlias

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import is_user_code, user_frame
from raftcore.errors import ConfigError
from raftcore.statemachine.store import MissingKeyError
from raftcore.user_code.common.errors import safe_repr

Function: TypeAlias = Callable[..., Any]


type Functions = Sequence[Function] | Mapping[str, Function]
"""Functions under their own names, or under the keys of a dict."""


def functions_by_name(argument: str, functions: object) -> dict[str, Function]:
    if isinstance(functions, Mapping):
        pairs = list(functions.items())
    elif isinstance(functions, list | tuple):
        pairs = [(getattr(function, "__name__", None), function) for function in functions]
    else:
        raise ConfigError(f"{argument}={short_repr(functions)} must be a list of functions")
    by_name: dict[str, Function] = {}
    for name, function in pairs:
        runs_later = (
            inspect.iscoroutinefunction(function)
            or inspect.isgeneratorfunction(function)
            or inspect.isasyncgenfunction(function)
        )
        if runs_later or not callable(function):
            raise ConfigError(
                f"{argument} must be functions without async or yield, not {short_repr(function)}"
            )
        if not isinstance(name, str) or not name.isidentifier():
            raise ConfigError(
                f"{short_repr(function)} needs a name of letters, digits and underscores; define "
                f'it with def, or pass {argument}={{"my_name": function}}'
            )
        if name.upper() in map(str.upper, by_name):
            raise ConfigError(f"two {argument} are named {name}; rename one of them")
        by_name[name] = function
    return by_name


def one_line_text(value: object) -> str:
    """A value as valid text on one line, without memory addresses, which differ between calls."""
    text = safe_repr(value, show=str)
    return " ".join(text.encode(errors="replace").decode().split())


def describe_error(error: BaseException) -> str:
    """What a function raised, and at which line.

    This becomes part of the trace, so it names no file or cell: running a cell again renames it.
    """
    kind, place = kind_and_place(error)
    # the text of a RecursionError depends on the caller's stack
    message = "" if isinstance(error, RecursionError) else one_line_text(error)
    description = f"raised {kind}: {message}" if message else f"raised {kind}"
    return f"{description} ({place})" if place else description


def kind_and_place(error: BaseException) -> tuple[str, str]:
    """The name of an exception, and the user's line that raised it or ""."""
    if isinstance(error, RecursionError):  # its line depends on the caller's stack
        return "RecursionError", ""
    kind = "KeyError" if isinstance(error, MissingKeyError) else type(error).__name__
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    code = frame.tb_frame.f_code
    if not is_user_code(code.co_filename):
        return kind, ""
    return kind, f"line {frame.tb_lineno}, in {code.co_name}"

"""Finds the outside variables that programs or rules change, such as a global set of job ids.

Such a variable carries one run's results into the next, so a correct assert fails. Replays don't
reveal that: once the set is full, each one fails in the same way.
"""

import inspect
from collections import deque
from collections.abc import Iterable
from contextlib import suppress
from functools import partial

from raftcore._support.source_lines import is_user_code


def outside_state(programs: Iterable[object]) -> set[tuple[str, str]]:
    """The name and repr of each outside number or collection that the programs use.

    That includes the variables of the functions that they call.
    """
    state = set()
    functions = list(programs)
    for function in functions:  # the list grows as helper functions are found
        for name, value in _outside_variables(function).items():
            if isinstance(value, int | float | list | dict | set | deque):
                state.add((name, repr(value)))
            elif inspect.isfunction(value) and value not in functions:
                functions.append(value)
    return state


def _outside_variables(function: object) -> dict[str, object]:
    if isinstance(function, partial):
        return _outside_variables(function.func) | function.keywords
    if inspect.isfunction(function) and is_user_code(function.__code__.co_filename):
        with suppress(ValueError):  # an enclosing function has not yet assigned a variable
            variables = inspect.getclosurevars(function)
            return {**variables.globals, **variables.nonlocals}
    return {}

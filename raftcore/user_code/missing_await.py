"""Finds a call of a user's `async def` helper that lacks its `await`.

Such a helper never runs, so its asserts would pass. Python only warns of that, and a hunt hides all
output. Only helpers that are called by a global or enclosing name are found.
"""

import dis
import inspect
from collections.abc import Iterator
from contextlib import suppress
from itertools import pairwise
from types import CodeType, FunctionType

from raftcore._support.lazy_imports import run_lazy_imports
from raftcore._support.source_lines import is_user_code, line_of
from raftcore.user_code.bytecode import TRUTH_TESTS, function_of, inner_code
from raftcore.vocabulary.errors import ConfigError

_CALLS = "CALL", "CALL_KW", "CALL_FUNCTION_EX"
_OUTER_NAMES = "LOAD_GLOBAL", "LOAD_DEREF"


def check_awaits(title: str, program: object) -> None:
    """Raise ConfigError if a client program or one of its helpers forgets to await a helper."""
    functions = [function_of(program)]
    for function in functions:  # the list grows as helpers are found
        if function is None or not is_user_code(function.__code__.co_filename):
            continue
        variables = _outer_variables(function)
        for code in (function.__code__, *inner_code(function.__code__)):
            for name, line, is_lost in _calls(code):
                helper = variables.get(name)
                if not inspect.iscoroutinefunction(helper):
                    continue
                if is_lost:
                    raise ConfigError(
                        f"{title} calls {name} without `await` at "
                        f"{line_of(code.co_filename, line)}, so it never runs; write "
                        f"await {name}(…)"
                    )
                if function_of(helper) not in functions:
                    functions.append(function_of(helper))


def _outer_variables(function: FunctionType) -> dict[str, object]:
    run_lazy_imports(function)
    variables = dict(function.__globals__)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with suppress(ValueError):  # the enclosing function has not yet assigned it
            variables[name] = cell.cell_contents
    for name in function.__code__.co_cellvars:  # a local variable hides the global one
        variables.pop(name, None)
    return variables


def _calls(code: CodeType) -> Iterator[tuple[str, int, bool]]:
    """Yield the name and line of each call, and whether its result is dropped or only tested."""
    # A call begins at the same place in the source as the name that it calls.
    names_by_place: dict[tuple[int, int], str] = {}
    for instruction, next_instruction in pairwise(dis.get_instructions(code)):
        assert instruction.positions
        line = instruction.positions.lineno
        column = instruction.positions.col_offset
        if line is None or column is None:
            continue
        if instruction.opname in _OUTER_NAMES:
            names_by_place[line, column] = instruction.argval
        elif instruction.opname in _CALLS and (line, column) in names_by_place:
            is_lost = next_instruction.opname in ("POP_TOP", *TRUTH_TESTS)
            yield names_by_place.pop((line, column)), line, is_lost

"""Checks and names a user's client programs. cluster/drivers/program_runner.py runs them."""

import inspect
from collections.abc import Mapping
from functools import partial
from typing import Any

from raftcore._support.arguments import takes_one_argument
from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError
from raftcore.user_code.applications.functions import Function, Functions

type AnyPrograms = Function | Functions | None
"""One `async def`, or several, which are assigned to the clients in turn."""


def program_title(name: str) -> str:
    """The name of a client program in error messages."""
    return f"the client program {name}"


def name_programs(
    workload: AnyPrograms, known_programs: Mapping[str, Function]
) -> tuple[dict[str, Function], tuple[str, ...]]:
    """Return all programs by name, and the names of those in `workload`, in order.

    Running a cell again defines a second function with the same name. It is called "worker_2", so
    that a run that used both can be repeated.

    Raises:
        ConfigError: Something is not a client program.
    """
    programs = dict(known_programs)
    names = []
    for base_name, function in _with_names(workload):
        _check_program(base_name, function)
        name = base_name
        number = 1
        while name in programs and programs[name] != function:
            number += 1
            name = f"{base_name}_{number}"
        programs.setdefault(name, function)
        names.append(name)
    if not names:
        raise ConfigError(f"workload={short_repr(workload)} must have at least one client program")
    return programs, tuple(names)


def _with_names(workload: Any) -> list[tuple[str, Function]]:
    if isinstance(workload, Mapping):
        return list(workload.items())
    functions = workload if isinstance(workload, list | tuple) else [workload]
    return [(_name_of(function), function) for function in functions]


def _name_of(function: object) -> str:
    return getattr(function.func if isinstance(function, partial) else function, "__name__", "")


def _check_program(name: object, function: object) -> None:
    if inspect.iscoroutine(function):
        function.close()  # or Python warns that it was never awaited
        raise ConfigError(f"pass the client program without calling it: {name}, not {name}(…)")
    if not callable(function):
        raise ConfigError(
            f"{short_repr(function)} is not a client program; pass an `async def worker(client)`, "
            "or give commands as requests=[…]"
        )
    if not inspect.iscoroutinefunction(function):
        raise ConfigError(
            f"{name or short_repr(function)} must be an `async def` without yield, which awaits "
            "the client's methods: await client.get(…)"
        )
    if not isinstance(name, str) or not name.isidentifier():
        raise ConfigError(
            f"{short_repr(name)} can't name a client program; use letters, digits and underscores"
        )
    if not takes_one_argument(function):
        raise ConfigError(
            f"{program_title(name)} must take only the client: async def {name}(client). "
            "functools.partial can supply other arguments"
        )

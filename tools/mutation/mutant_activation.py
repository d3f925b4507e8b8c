"""Replaces a function by its mutant.

mutmut looks up the mutant in every call, which makes simulation tests five times slower. Here each
mutant has its own process, so the function's code is replaced once, when that process starts.
"""

import sys
from collections.abc import Callable
from types import CodeType, FrameType, FunctionType
from typing import Any

from mutmut.mutation import trampoline
from mutmut.utils.format_utils import mangled_name_from_mutant_name

_MUTANTS: dict[str, tuple[FunctionType, dict[str, Any]]] = {}
"""By the function's name in mutmut's notation (raftcore.consensus.log.xǁLogǁhas): the function and
its mutants.
"""
_NAMES: dict[CodeType, str] = {}


def prepare() -> None:
    """Register functions and their mutants on import."""
    trampoline.wrap_in_trampoline = _register


def functions() -> list[str]:
    """The names of all functions with mutants that were imported."""
    return sorted(_MUTANTS)


def called_functions(run: Callable[[], object]) -> set[str]:
    """The functions with mutants that `run` calls."""
    called: set[str] = set()

    def note(frame: FrameType, event: str, _: object) -> None:
        if event == "call" and (name := _NAMES.get(frame.f_code)):
            called.add(name)

    sys.setprofile(note)
    try:
        run()
    finally:
        sys.setprofile(None)
    return called


def _register(
    mutants: dict[str, Any], is_classmethod: bool = False
) -> Callable[[FunctionType], FunctionType]:
    def register(function: FunctionType) -> FunctionType:
        mangled = function.__name__
        owner = function.__qualname__.rpartition(".")[0]
        name = f"{function.__module__}.{f'xǁ{owner}ǁ{mangled}' if owner else f'x_{mangled}'}"
        _MUTANTS[name] = function, mutants
        _NAMES[function.__code__] = name
        return function

    return register


def clear_caches() -> None:
    """Forget cached results, so that functions are called again."""
    for module in [module for path, module in sys.modules.items() if path.startswith("raftcore.")]:
        for cached in [thing for thing in vars(module).values() if hasattr(thing, "cache_clear")]:
            cached.cache_clear()


def activate(name: str) -> None:
    """Replace a function by its mutant, in this process."""
    clear_caches()
    function, mutants = _MUTANTS[mangled_name_from_mutant_name(name)]
    mutant = mutants[name.rpartition(".")[2]]
    mutant = getattr(mutant, "__func__", mutant)
    function.__code__ = mutant.__code__
    function.__defaults__ = mutant.__defaults__
    function.__kwdefaults__ = mutant.__kwdefaults__

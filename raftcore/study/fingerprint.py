"""Hashes a value together with all the user's code and values that it leads to.

Equal programs have equal fingerprints in every process, wherever their code stands in a file or a
notebook. A pickle would not do: it holds line numbers, random ids and the order of sets. Of a
library, only names and the version count. What a run reads or imports itself is not found here, but
by repeating runs (result_table.py).
"""

import sys
from collections import ChainMap
from collections.abc import Iterator
from enum import Enum
from functools import partial
from hashlib import sha256
from types import CodeType, FunctionType, MethodType, ModuleType
from typing import Any

import cloudpickle
from cloudpickle.cloudpickle import _extract_code_globals
from msgspec import Struct

from raftcore._support.lazy_imports import imported_value, run_lazy_imports
from raftcore._support.source_lines import is_own_module, is_user_code
from raftcore.workers.named_objects import reduce_named
from raftcore.workers.packing import CachedFunction, generator_name

_SCALARS = {type(None), bool, int, float, complex, str, bytes}

_CODE_FIELDS = (
    "co_code",
    "co_consts",
    "co_names",
    "co_varnames",
    "co_freevars",
    "co_cellvars",
    "co_argcount",
    "co_posonlyargcount",
    "co_kwonlyargcount",
    "co_flags",
    "co_exceptiontable",
)

_BOOKKEEPING = {
    "__annotate__",
    "__annotate_func__",
    "__annotations__",
    "__annotations_cache__",
    "__builtins__",
    "__cached__",
    "__classdictcell__",
    "__dict__",
    "__doc__",
    "__file__",
    "__firstlineno__",
    "__loader__",
    "__module__",
    "__path__",
    "__slotnames__",
    "__spec__",
    "__warningregistry__",
    "__weakref__",
    "_abc_impl",
}
"""Attributes of classes and modules that say where they are, or that Python fills in as it runs."""

_HEAP_TYPE = 1 << 9
"""The flag of a class that was created at run time, unlike Python's own types."""

_Visited = ChainMap[int, tuple[int, object]]
"""Maps the id of each object to its number. It also holds the object, so that no id is reused."""


def fingerprint(value: object) -> str:
    """A hash that changes with anything that a call or another use of the value can depend on."""
    return _digest(value, ChainMap(), 0)


def used_values(function: object) -> dict[str, object]:
    """The values that a callable uses by name: its variables, defaults and bound keywords."""
    if isinstance(function, partial):
        return used_values(function.func) | function.keywords
    if isinstance(function, MethodType):
        return used_values(function.__func__)
    if not isinstance(function, FunctionType) or _is_in_library(function):
        return {}
    code = function.__code__
    parameters = code.co_varnames[: code.co_argcount]
    defaults = dict(zip(reversed(parameters), reversed(function.__defaults__ or ()), strict=False))
    return _variables(function) | defaults | (function.__kwdefaults__ or {})


def _digest(root: object, visited: _Visited, count: int) -> str:
    """Hash all that `root` leads to. The objects that it visits are numbered from `count`."""
    digest = sha256()
    pending = [root]
    while pending:
        value = imported_value(pending.pop())
        if type(value) in _SCALARS:
            # Python refuses to write a very large integer in decimal.
            text = hex(value) if type(value) is int else ascii(value)
        elif id(value) in visited:
            text = f"object {visited[id(value)][0]}"
        elif isinstance(value, set | frozenset):
            members = sorted(_digest(member, visited.new_child(), count) for member in value)
            text = f"{type(value).__name__} {members}"
        else:
            # Whether equal constants are one object is up to Python, so it must not count.
            if not isinstance(value, tuple | CodeType | Struct):
                visited[id(value)] = count, value
                count += 1
            parts = _parts(value)
            text = f"{type(value).__name__} of {len(parts)}"
            pending += parts
        digest.update(f"{text}\n".encode())
    return digest.hexdigest()


def _parts(value: Any) -> list[object]:
    """The values that together determine this one."""
    if type(value) in (list, tuple):
        return list(value)
    if type(value) is dict:
        return list(value.items())
    if isinstance(value, CodeType):
        return [getattr(value, field) for field in _CODE_FIELDS]
    if isinstance(value, ModuleType):
        return _attributes(value) if is_own_module(value) else _library_name(value.__name__, "")
    if isinstance(value, type | FunctionType | CachedFunction) and _is_in_library(value):
        return _library_name(value.__module__, value.__qualname__)
    if isinstance(value, FunctionType):
        return [value.__code__, used_values(value), vars(value)]
    if isinstance(value, type):
        return [value.__name__, type(value), value.__bases__, *_attributes(value)]
    return _instance_parts(value)


def _instance_parts(value: Any) -> list[object]:
    """What a worker gets of an object, or what a program in another language is made of."""
    if isinstance(value, CachedFunction):
        return [value.__wrapped__]
    if isinstance(value, Enum):
        return [type(value), value.name, value.value]
    if named_recipe := reduce_named(value):
        return list(named_recipe)
    if hasattr(type(value), "__raft_contents__"):
        return [type(value), value.__raft_contents__()]
    if name := generator_name(value):
        return [name]
    reducer = cloudpickle.Pickler.dispatch_table.get(type(value))
    try:
        recipe = reducer(value) if reducer else value.__reduce_ex__(4)
    except Exception:  # noqa: BLE001  it was not pickled, so a worker imports it from a hashed file
        return [type(value)]
    if isinstance(recipe, str):
        return [getattr(value, "__module__", None), recipe]
    return [list(part) if isinstance(part, Iterator) else part for part in recipe]


def _attributes(owner: type | ModuleType) -> list[object]:
    members = vars(owner)
    return [(name, members[name]) for name in sorted(members.keys() - _BOOKKEEPING)]


def _variables(function: FunctionType) -> dict[str, object]:
    """The variables of a function's closure, and those of the user's modules that it names."""
    code = function.__code__
    variables: dict[str, object] = {}
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        try:
            variables[name] = cell.cell_contents
        except ValueError:  # the variable has not been assigned yet
            variables[name] = cell
    if not is_user_code(code.co_filename):
        return variables
    run_lazy_imports(function)
    names = sorted(_extract_code_globals(code) & function.__globals__.keys())
    return variables | {name: function.__globals__[name] for name in names}


def _is_in_library(definition: Any) -> bool:
    """Whether a function or a class can be imported from Python, a library or the lab."""
    if isinstance(definition, type) and not definition.__flags__ & _HEAP_TYPE:
        return True
    module = sys.modules.get(definition.__module__)
    if module is None or is_own_module(module):
        return False
    member: object = module
    for name in definition.__qualname__.split("."):
        member = getattr(member, name, None)
    return member is definition


def _library_name(module: str, name: str) -> list[object]:
    package = sys.modules.get(module.partition(".")[0])
    return [module, name, str(getattr(package, "__version__", ""))]

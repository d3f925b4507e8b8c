"""Gives the user's modules in a worker process the values that they have in the notebook.

A worker imports a module from its file. The notebook may have changed a value since its own import, so the worker sets each value that
differs. Other objects can't be copied safely, so the worker refuses to work if their fingerprints differ; also those of functions, since
the file may have been edited. docs/decisions/0013-user-modules.md has the reasons.
"""

import pickle
import sys
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module, invalidate_caches
from importlib.machinery import NamespaceLoader, SourceFileLoader
from inspect import unwrap
from types import CodeType, FunctionType, ModuleType
from typing import Any, TypeAlias

import cloudpickle

from raftcore.fuzz.fingerprint import fingerprint, is_cache
from raftcore.fuzz.plain_values import MUTABLE, contents, is_equal, is_value, updated
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.source_lines import all_instructions, is_user_code, is_user_module

Dump: TypeAlias = Callable[[object], bytes | None]
"""Pickles a value; None where that is impossible."""

ModuleState: TypeAlias = dict[str, dict[str, bytes | str]]
"""The attributes of a module and of its classes and functions, by their full names: a pickled value, or else a fingerprint."""

DEFAULTS = "__defaults__", "__kwdefaults__"
"""The default arguments of a function. One that changes is a cache."""

RESTORED: set[str] = set()
"""In a worker process, the modules that earlier work has used."""


def modules_needed(used: object) -> Iterator[str]:
    """The names of the user's modules that a worker imports for a module, a function, a class or its instance, or for code."""
    if isinstance(used, CodeType):
        if is_user_code(used.co_filename):
            yield from _imported_by(used)
        return
    name = used.__name__ if isinstance(used, ModuleType) else getattr(used if callable(used) else type(used), "__module__", "")
    if _has_state(name):
        yield name


def _imported_by(code: CodeType) -> Iterator[str]:
    """The loaded modules that its import statements may mean, also relative ones."""
    endings = tuple(f".{step.argval}" for step in all_instructions(code) if step.opname in ("IMPORT_NAME", "IMPORT_FROM"))
    if endings:
        yield from (name for name in list(sys.modules) if f".{name}".endswith(endings) and _has_state(name))


def _has_state(name: str) -> bool:
    """Whether it is a module of the user that a worker imports from its file."""
    spec = getattr(sys.modules.get(name), "__spec__", None)
    if spec is None or spec.name != name or not isinstance(spec.loader, SourceFileLoader | NamespaceLoader):
        return False
    return is_user_module(sys.modules[name]) and name.partition(".")[0] not in ("widgets", *cloudpickle.list_registry_pickle_by_value())


def state_of(module: ModuleType, dump: Dump, needed: set[str]) -> ModuleState:
    """What a worker needs to give its module the values of this one. Adds the user's modules that this one uses to the set."""
    state: ModuleState = {}
    for name, _, values in _namespaces(module.__name__, module):
        needed.update(other for value in values.values() for it in contents(value) for other in modules_needed(it))
        state[name] = {}
        for key, value in values.items():
            if pickled := is_value(value) and dump(value):
                state[name][key] = pickled
            elif not is_cache(key) and key not in DEFAULTS and f"{name}.{key}" not in sys.modules:  # a worker may not need a submodule
                state[name][key] = fingerprint(value)
    return state


def _namespaces(name: str, owner: Any) -> Iterator[tuple[str, object, dict[str, object]]]:
    """A module, and each class and function that it defines: the full name, the object, and its other attributes."""
    values: dict[str, object] = {}
    if isinstance(owner, FunctionType):
        values = {"__code__": owner.__code__, "__defaults__": owner.__defaults__, "__kwdefaults__": owner.__kwdefaults__}
    for key, value in list(vars(owner).items()):
        inner = None if key == "__hash__" else _undecorated(value)  # attrs writes a number into it that differs in each process
        if isinstance(inner, FunctionType | type) and f"{inner.__module__}.{inner.__qualname__}" == f"{name}.{key}":
            yield from _namespaces(f"{name}.{key}", inner)
        elif not key.startswith("__"):
            values[key] = value
    yield name, owner, values


def _undecorated(value: Any) -> object:
    function: Any = value.fget if isinstance(value, property) else value
    is_wrapper = callable(function) or isinstance(function, classmethod)
    return unwrap(function) if is_wrapper and not isinstance(function, type) else function


def restore(states: dict[str, ModuleState]) -> None:
    """Import these modules, and give them the notebook's values. Raises ConfigError."""
    _forget(RESTORED)  # the notebook may have reloaded them since
    RESTORED.update(states)
    wanted: list[tuple[object, str, object, object]] = []
    for module, state in states.items():
        try:
            wanted += _load(module, state)
        except ConfigError:
            raise
        except Exception as error:
            raise ConfigError(f"a worker process can't load the module {module} as it is here: {type(error).__name__}: {error}") from error
    settled: dict[int, object] = {}
    # First what must stay, then what changes in place: that may make a tuple right that contains it.
    for owner, key, own, value in sorted(wanted, key=lambda it: (not is_equal(it[2], it[3]), type(it[2]) not in MUTABLE)):
        if (new := updated(own, value, settled)) is not own:
            setattr(owner, key, new)
    for module, state in states.items():  # last, since an object may hold one of the values
        _check(module, state)


def _forget(modules: Iterable[str]) -> None:
    for name in modules:
        sys.modules.pop(name, None)
    invalidate_caches()


def _load(module: str, state: ModuleState) -> Iterator[tuple[object, str, object, object]]:
    """Import a module. For each value of the notebook: its owner, its name, what the import made, and the value. Raises ConfigError."""
    for name, owner, values in list(_namespaces(module, import_module(module))):
        for key, pickled in state.get(name, {}).items():
            if isinstance(pickled, bytes):
                yield owner, key, values.get(key, object()), pickle.loads(pickled)  # noqa: S301  our own parent packed it


def _check(module: str, state: ModuleState) -> None:
    """Raise ConfigError if an object that was not sent differs from the notebook's."""
    reload = f"call importlib.reload({module}), or restart the kernel"
    for name, owner, values in _namespaces(module, sys.modules[module]):
        for key, wanted in state.get(name, {}).items():
            own = values.get(key, vars(owner).get(key))
            if isinstance(wanted, bytes) or wanted == fingerprint(own):
                continue
            if key == "__code__":
                raise ConfigError(f"{name} was edited after its import; {reload}")
            if own is None:
                raise ConfigError(
                    f"{name}.{key} is None or missing after a worker's import, and here it is an object that can't be sent to another "
                    f"process. If the module loads it on first use, name it {key}_cache or use functools.cache, and {reload}; each worker "
                    "then loads its own. Otherwise pass it as an argument"
                )
            raise ConfigError(
                f"{name}.{key} was set to an object that can't be sent to another process, or changed, so it differs from what a worker "
                f"imports. Pass it as an argument, or set it in its module's file, the same at each import, and {reload}. "
                f"If it is only a cache, name it {key}_cache"
            )

"""Makes the user's modules in a worker process equal to those in the notebook.

A worker imports a module from its file. The notebook may have changed a value since its own import, so the worker sets each value that
differs. The file may have been edited too, so the worker refuses functions that differ.
"""

import dis
import pickle
import sys
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module, invalidate_caches
from importlib.machinery import NamespaceLoader, SourceFileLoader
from inspect import unwrap
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any, TypeAlias

import cloudpickle

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.source_lines import PACKAGE_DIR, is_user_code

Dump: TypeAlias = Callable[[object], bytes | None]
"""Pickles a value; None where that is impossible."""

ModuleState: TypeAlias = dict[str, dict[str, bytes | None]]
"""The pickled attributes of a module and of its classes and functions, by their full names."""

WIDGETS_DIR = Path(PACKAGE_DIR).with_name("widgets")

RESTORED: set[str] = set()
"""In a worker process, the modules that earlier work has used."""


def modules_needed(pickled: object) -> Iterator[str]:
    """The names of the user's modules that a worker imports for a module, function or class that is pickled by name, or for code."""
    if isinstance(pickled, CodeType):
        if is_user_code(pickled.co_filename):
            yield from _imported_by(pickled)
    elif isinstance(pickled, ModuleType) or callable(pickled):
        name = pickled.__name__ if isinstance(pickled, ModuleType) else getattr(pickled, "__module__", "")
        if _is_user_module(name):
            yield name


def _imported_by(code: CodeType) -> Iterator[str]:
    """The loaded modules that its import statements may mean, also relative ones."""
    endings = tuple(f".{step.argval}" for step in dis.get_instructions(code) if step.opname in ("IMPORT_NAME", "IMPORT_FROM"))
    if endings:
        yield from (name for name in list(sys.modules) if f".{name}".endswith(endings) and _is_user_module(name))


def _is_user_module(name: str) -> bool:
    spec = getattr(sys.modules.get(name), "__spec__", None)
    if spec is None or spec.name != name or not isinstance(spec.loader, SourceFileLoader | NamespaceLoader):
        return False
    place = spec.origin or next(iter(spec.submodule_search_locations), "")
    is_sent_whole = name.partition(".")[0] in cloudpickle.list_registry_pickle_by_value()
    return is_user_code(place) and not Path(place).is_relative_to(WIDGETS_DIR) and not is_sent_whole


def state_of(module: ModuleType, dump: Dump) -> ModuleState:
    """What a worker needs to make its module equal to this one."""
    return {name: {key: dump(value) for key, value in values.items()} for name, _, values in _namespaces(module.__name__, module)}


def _namespaces(name: str, owner: Any) -> Iterator[tuple[str, object, dict[str, object]]]:
    """A module, and each class and function that it defines: the full name, the object, and its other attributes."""
    values: dict[str, object] = {}
    if isinstance(owner, FunctionType):
        values = {key: getattr(owner, key) for key in ("__code__", "__defaults__", "__kwdefaults__")}
    for key, value in list(vars(owner).items()):
        inner = _undecorated(value)
        if isinstance(inner, FunctionType | type) and f"{inner.__module__}.{inner.__qualname__}" == f"{name}.{key}":
            yield from _namespaces(f"{name}.{key}", inner)
        elif not key.startswith("__"):
            values[key] = value
    yield name, owner, values


def _undecorated(value: Any) -> object:
    function: Any = value.fget if isinstance(value, property) else value
    is_wrapper = callable(function) or isinstance(function, classmethod)
    return unwrap(function) if is_wrapper and not isinstance(function, type) else function


def restore(states: dict[str, ModuleState], dump: Dump) -> None:
    """Import these modules, and give them the notebook's values. Raises ConfigError."""
    _forget(RESTORED)  # the notebook may have reloaded them since
    RESTORED.update(states)
    for module, state in states.items():
        try:
            for name, owner, values in list(_namespaces(module, import_module(module))):
                for key, wanted in state.get(name, {}).items():
                    if key not in values or dump(values[key]) != wanted:
                        _set(name, owner, key, wanted)
        except ConfigError:
            raise
        except Exception as error:
            raise ConfigError(f"a worker process can't load the module {module} as it is here: {type(error).__name__}: {error}") from error


def _forget(modules: Iterable[str]) -> None:
    for name in modules:
        sys.modules.pop(name, None)
    invalidate_caches()


def _set(name: str, owner: Any, key: str, pickled: bytes | None) -> None:
    if pickled is None:
        raise ConfigError(f"{name}.{key} was set to an object that can't be sent to another process; set it in its module's file")
    value = pickle.loads(pickled)  # noqa: S301  our own parent packed it
    if key != "__code__":
        setattr(owner, key, value)
    elif value != owner.__code__:
        raise ConfigError(f"the file of {name} was edited after its import; use importlib.reload for its module, or restart the kernel")

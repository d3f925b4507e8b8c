"""Pickles functions of a notebook and of the user's modules, for another process."""

import pickle
import sys
from collections import ChainMap
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import lru_cache
from importlib.machinery import NamespaceLoader, SourceFileLoader
from io import BytesIO
from pkgutil import resolve_name
from types import CodeType, ModuleType
from typing import Any, ClassVar

import cloudpickle
from msgspec import StructMeta

from raftcore._support.source_lines import is_user_function, is_user_module

GENERATORS = {"random": "_inst", "numpy.random.mtrand": "_rand"}
"""The name of each library's global random generator, by module.

These are not copied: after `from random import gauss`, a copy would ignore `random.seed`.
"""

CachedFunction: Any = type(lru_cache(print))
"""The class of a function with `@functools.cache` or `@functools.lru_cache`."""


def pack(work: object) -> bytes | None:
    """Pickle `work` with the code and values that it uses from the notebook and the user's modules.

    Returns None if one of them can't be pickled.
    """
    buffer = BytesIO()
    # The modules are unregistered afterwards, because the user may use cloudpickle too.
    with ExitStack() as cleanup:
        for module in _user_modules():
            cloudpickle.register_pickle_by_value(module)
            cleanup.callback(cloudpickle.unregister_pickle_by_value, module)
        try:
            _Pickler(buffer).dump(work)
        except Exception:  # noqa: BLE001  any object may refuse in its own way
            return None
    return buffer.getvalue()


@lru_cache(maxsize=1)  # a worker gets the same bytes with each call
def unpack(packed: bytes) -> Any:
    """Restore the object that `pack` has pickled."""
    return pickle.loads(packed)  # noqa: S301  our own parent packed it


def generator_name(value: object) -> str | None:
    """The "module:name" of a library's global random generator; None for any other value."""
    for module, name in GENERATORS.items():
        generator = getattr(sys.modules.get(module), name, None)
        if generator is not None and value is generator:
            return f"{module}:{name}"
    return None


def _user_modules() -> Iterator[ModuleType]:
    """The user's modules that are written in Python, and that cloudpickle does not copy yet."""
    registered_names = cloudpickle.list_registry_pickle_by_value()
    for name, module in list(sys.modules.items()):
        spec = getattr(module, "__spec__", None)
        is_python = spec and isinstance(spec.loader, SourceFileLoader | NamespaceLoader)
        if (
            is_python
            and module.__name__ == name
            and name not in registered_names
            and is_user_module(module)
        ):
            yield module


def _reduce_code(code: CodeType) -> tuple[object, ...]:
    """Pickle a code object as cloudpickle does, together with its file name."""
    constructor, arguments = cloudpickle.Pickler.dispatch_table[CodeType](code)
    return _code_of_file, (code.co_filename, constructor, arguments)


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]  # it has no types
    """Keeps code objects' file names, so that errors can name the notebook cell and line."""

    dispatch_table: ClassVar = ChainMap(
        {CodeType: _reduce_code}, cloudpickle.Pickler.dispatch_table
    )

    def reducer_override(self, value: Any) -> object:
        """Refer by name to libraries' random generators, and to importable Struct classes."""
        if isinstance(value, StructMeta) and value.__module__ != "__main__":
            # Leave it to plain pickle, since cloudpickle would copy the class without its fields.
            return NotImplemented
        if name := generator_name(value):
            return resolve_name, (name,)
        if isinstance(value, CachedFunction) and is_user_function(value):
            # Pickle would import it, and so miss what the notebook has changed in its module.
            return _with_cache, (value.__wrapped__, value.cache_parameters())
        recipe = super().reducer_override(value)
        if isinstance(value, type) and recipe is not NotImplemented:
            return _without_tracking(*recipe)
        return recipe


def _without_tracking(
    constructor: object, arguments: tuple[object, ...], *state: object
) -> tuple[object, ...]:
    """Make unpickling copy a class, even in the process that defined it.

    Given its tracking id, cloudpickle would overwrite the methods of the user's own class with
    copies, which never see a variable change again.
    """
    if not state:  # one of Python's own types
        return constructor, arguments
    *definition, _tracking_id, extra = arguments
    return constructor, (*definition, None, extra), *state


def _with_cache(function: Callable[..., object], parameters: dict[str, Any]) -> object:
    return lru_cache(**parameters)(function)


def _code_of_file(
    filename: str, constructor: Callable[..., CodeType], arguments: tuple[object, ...]
) -> CodeType:
    return constructor(*arguments).replace(co_filename=filename)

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
from types import CodeType, FunctionType, ModuleType
from typing import Any, ClassVar

import cloudpickle
from msgspec import StructMeta

from raftcore._support.lazy_imports import imported_value, is_lazy_import, run_lazy_imports
from raftcore._support.signatures import hints_of, signature_of
from raftcore._support.source_lines import is_user_function, is_user_module
from raftcore.errors import ConfigError
from raftcore.workers.named_objects import reduce_named

GENERATORS = {"random": "_inst", "numpy.random.mtrand": "_rand"}
"""The name of each library's global random generator, by module.

These are not copied: after `from random import gauss`, a copy would ignore `random.seed`.
"""

CachedFunction: Any = type(lru_cache(print))
"""The class of a function with `@functools.cache` or `@functools.lru_cache`."""


type CopiedFunctions = dict[FunctionType, dict[str, object]]
"""Each function that was pickled with its code, and the globals that it uses."""


def pack(work: object) -> bytes:
    """Pickle `work` with the code and values that it uses from the notebook and the user's modules.

    Raises ConfigError, which names the variable that can't be pickled.
    """
    buffer = BytesIO()
    # The modules are unregistered afterwards, because the user may use cloudpickle too.
    with ExitStack() as cleanup:
        pickler = _Pickler(buffer, cleanup)
        try:
            pickler.dump(work)
        except Exception as error:  # noqa: BLE001  any object may refuse in its own way
            culprit = _unpicklable_variable(pickler.copied_functions, cleanup) or "an object"
            raise ConfigError(f"{culprit} can't be sent to another process: {error}") from None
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


def _unpicklable_variable(functions: CopiedFunctions, cleanup: ExitStack) -> str | None:
    """A phrase such as "lock, which run uses,". The innermost functions are tried first."""
    for function, used_globals in reversed(functions.items()):
        if not is_user_function(function):
            continue
        parameters = signature_of(function).parameters
        defaults = {name: parameter.default for name, parameter in parameters.items()}
        cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
        for name, value in (used_globals | defaults | cells).items():
            if isinstance(value, FunctionType):  # its own variables tell more
                continue
            try:
                _Pickler(BytesIO(), cleanup).dump(value)
            except Exception:  # noqa: BLE001  as in `pack`
                return f"{name}, which {function.__name__} uses,"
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
    """Copies the user's modules too, and keeps file names, so that errors can name their cell."""

    dispatch_table: ClassVar = ChainMap(
        {CodeType: _reduce_code}, cloudpickle.Pickler.dispatch_table
    )

    def __init__(self, file: BytesIO, cleanup: ExitStack) -> None:
        super().__init__(file)
        self.copied_functions: CopiedFunctions = {}
        self._cleanup = cleanup
        self._module_count = 0

    def reducer_override(self, value: Any) -> object:
        """Pickle what cloudpickle would refuse, or would copy wrongly."""
        if len(sys.modules) != self._module_count:  # at first, and after a lazy import
            self._register_user_modules()
        if is_lazy_import(value):
            return _same, (imported_value(value),)
        if named_recipe := reduce_named(value):
            return named_recipe
        if isinstance(value, StructMeta):
            # cloudpickle would copy the class without its fields, so a worker has to import it.
            if value.__module__ == "__main__":
                raise TypeError(f"define the msgspec class {value.__name__} in a module")
            return NotImplemented
        if name := generator_name(value):
            return resolve_name, (name,)
        if isinstance(value, CachedFunction) and is_user_function(value):
            # Pickle would import it, and so miss what the notebook has changed in its module.
            return _with_cache, (value.__wrapped__, value.cache_parameters())
        recipe = super().reducer_override(value)
        if isinstance(value, type) and recipe is not NotImplemented:
            return _class_recipe(value, *recipe)
        return recipe

    def _dynamic_function_reduce(self, function: FunctionType) -> tuple[object, ...]:
        """Copy a function. cloudpickle would evaluate all its hints, and fail if one does."""
        run_lazy_imports(function)
        recipe: tuple[Any, ...] = super()._dynamic_function_reduce(_with_hints(function))
        _attributes, slots = recipe[2]
        self.copied_functions[function] = slots["__globals__"]
        return recipe

    def _register_user_modules(self) -> None:
        self._module_count = len(sys.modules)
        for module in _user_modules():
            cloudpickle.register_pickle_by_value(module)
            self._cleanup.callback(cloudpickle.unregister_pickle_by_value, module)


def _with_hints(function: FunctionType) -> FunctionType:
    """A copy of the function whose hints are evaluated."""
    duplicate = FunctionType(
        function.__code__,
        function.__globals__,
        function.__name__,
        function.__defaults__,
        function.__closure__,
        function.__kwdefaults__,
    )
    for name in ("__module__", "__qualname__", "__doc__", "__dict__"):
        setattr(duplicate, name, getattr(function, name))
    duplicate.__annotations__ = hints_of(function)
    return duplicate


def _class_recipe(
    kind: type, constructor: object, arguments: tuple[object, ...], *state: Any
) -> tuple[object, ...]:
    """Make unpickling copy a class with its hints, even in the process that defined it.

    Given its tracking id, cloudpickle would overwrite the methods of the user's own class with
    copies, which never see a variable change again.
    """
    if not state:  # one of Python's own types
        return constructor, arguments
    # cloudpickle drops the hints, by which a command converts its argument to a dataclass.
    if hints := hints_of(kind):
        attributes, _slots = state[0]
        attributes.pop("__annotations_cache__", None)
        attributes["__annotations__"] = hints
    *definition, _tracking_id, extra = arguments
    return constructor, (*definition, None, extra), *state


def _same(value: object) -> object:
    return value


def _with_cache(function: Callable[..., object], parameters: dict[str, Any]) -> object:
    return lru_cache(**parameters)(function)


def _code_of_file(
    filename: str, constructor: Callable[..., CodeType], arguments: tuple[object, ...]
) -> CodeType:
    return constructor(*arguments).replace(co_filename=filename)

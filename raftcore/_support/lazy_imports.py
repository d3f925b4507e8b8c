"""Runs a user's lazy imports (PEP 810), for code that reads a function's globals itself.

Until a lazily imported name is first used, the globals hold a placeholder for it.
"""

import sys
import types
from contextlib import suppress
from importlib import import_module
from types import CodeType, FunctionType
from typing import Any, NoReturn

_PLACEHOLDER: Any = getattr(types, "LazyImportType", ())  # Python 3.14 has no lazy imports


class FailedImport:
    """Stands for a lazy import that fails. As in Python, that matters only once it is used."""

    def __init__(self, message: str) -> None:
        self._message = message

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_"):  # pickle and inspect probe for such names
            raise AttributeError(name)
        raise ImportError(self._message)

    def __call__(self, *_args: object, **_kwargs: object) -> NoReturn:
        raise ImportError(self._message)


def is_lazy_import(value: object) -> bool:
    """Whether this is the placeholder of an import that has not run."""
    return isinstance(value, _PLACEHOLDER)


def imported_value(value: Any) -> Any:
    """What a placeholder imports, or a FailedImport. Any other value is returned as it is."""
    if not is_lazy_import(value):
        return value
    try:
        return value.resolve()
    except Exception as error:  # noqa: BLE001  a module may raise anything
        return FailedImport(str(error))


def run_lazy_imports(function: FunctionType) -> None:
    """Run the imports that the function names, as a call would. One that fails stays lazy."""
    names = _names_in(function.__code__)
    for name in sorted(names):
        if is_lazy_import(function.__globals__.get(name)):
            with suppress(Exception):
                eval(name, function.__globals__)  # noqa: S307  reading the name runs its import
    # After `lazy import a.b`, reading `a` does not import `b` yet.
    for module in sorted(getattr(sys, "lazy_modules", ())):
        if "." in module and names.issuperset(module.split(".")):
            with suppress(Exception):
                import_module(module)


def _names_in(code: CodeType) -> set[str]:
    """The names of globals and attributes in the code, and in the functions within it."""
    inner_codes = [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return set(code.co_names).union(*map(_names_in, inner_codes))

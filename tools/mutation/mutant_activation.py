"""Replaces the code of imported functions, in this process only.

No file changes, so the tests run in the repository as they always do. Processes that a test starts
afresh, such as kernels, run the original code.
"""

import __future__

import ast
import functools
import gc
from collections.abc import Iterable
from importlib import import_module
from pathlib import Path
from types import FunctionType

from tools.mutation.functions import Function
from tools.mutation.mutant_generation import Mutant

RECORDER = "__record_call_for_mutants__"
"""A name that this adds to each module, so it must not be one of the module's own."""

called_labels: set[str] = set()
"""The labels of the functions that were called since `record_calls`."""


class ImportedFunctions:
    """The objects that Python made of some functions, whatever decorators have wrapped them."""

    def __init__(self, functions: Iterable[Function]) -> None:
        by_place = {}
        for function in functions:
            module_name = ".".join(function.path.with_suffix("").parts).removesuffix(".__init__")
            module = import_module(module_name)
            by_place[Path(module.__file__), function.first_line, function.name] = function

        gc.unfreeze()  # tests/conftest.py hides all objects from the collector
        objects = gc.get_objects()
        gc.freeze()
        self._caches = [cache for cache in objects if type(cache) is functools._lru_cache_wrapper]
        self._objects: dict[Function, FunctionType] = {}
        for candidate in objects:
            if type(candidate) is FunctionType:
                code = candidate.__code__
                place = Path(code.co_filename), code.co_firstlineno, code.co_name
                if place in by_place:
                    self._objects[by_place[place]] = candidate

    def activate(self, mutant: Mutant) -> None:
        """Replace a function by its mutant."""
        function = mutant.function
        self._replace(function, ast.parse(function.class_line + mutant.source))

    def record_calls(self) -> None:
        """Make each function add its label to `called_labels` when any thread calls it."""
        for function, original in self._objects.items():
            original.__globals__[RECORDER] = called_labels.add
            module = ast.parse(function.class_line + function.source)
            definition = module.body[0].body[0] if function.owner else module.body[0]
            definition.body[:0] = ast.parse(f"{RECORDER}({function.label!r})").body
            self._replace(function, module)
        self.clear_caches()

    def _replace(self, function: Function, module: ast.Module) -> None:
        original = self._objects[function]
        ast.increment_lineno(module, function.def_line - 1 - function.class_line.count("\n"))
        flags = original.__code__.co_flags & __future__.annotations.compiler_flag
        code = compile(module, original.__code__.co_filename, "exec", flags)
        names = dict(original.__globals__)
        if function.owner:  # A method's defaults may use the names of its class.
            names = dict(vars(names[function.owner])) | names
        exec(code, names)  # noqa: S102 - this is our own code
        if function.owner:
            names = vars(names[function.owner])
        # Python wraps some special methods in `classmethod` or `staticmethod`.
        replacement = getattr(names[function.name], "__func__", names[function.name])
        original.__code__ = replacement.__code__
        original.__defaults__ = replacement.__defaults__
        original.__kwdefaults__ = replacement.__kwdefaults__

    def clear_caches(self) -> None:
        """Forget what the product computed while the tests were collected."""
        for cache in self._caches:
            if getattr(cache, "__module__", "").startswith(("raftcore", "widgets")):
                cache.cache_clear()

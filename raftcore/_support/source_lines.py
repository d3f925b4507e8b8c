"""Locates a user's code, by file or notebook cell and line, for error messages."""

import inspect
import os
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from types import CodeType, FunctionType, ModuleType, TracebackType
from typing import Any

# The folder of `raftcore`, with a final separator. In the browser version of the lab, the file is
# __init__.pyc, so removing the suffix "__init__.py" would not work.
PACKAGE_DIR = str(sys.modules["raftcore"].__file__).rpartition("__init__.py")[0]
_PARENT_DIR, _, _SEPARATOR = PACKAGE_DIR.rpartition("raftcore")
WIDGETS_DIR = f"{_PARENT_DIR}widgets{_SEPARATOR}"
LIBRARY_DIRS = (
    "<frozen ",
    # sysconfig does not know that Pyodide has the standard library in a zip file
    str(Path(inspect.__file__).parent),
    # any folder into which pip has installed something, for example with --target
    *(
        f"{folder.absolute()}{os.sep}"
        for folder in map(Path, sys.path)
        if any(folder.glob("*.dist-info"))
    ),
)

PARENT_CELLS: dict[str, str] = {}
"""In a worker process, the result of `notebook_cells` in the notebook that started the worker."""


def line_of(filename: str, line: int) -> str:
    """The place of a line, such as "line 3 of cell In[5]" or "line 3 of mine.py"."""
    cell = PARENT_CELLS.get(filename) or notebook_cells().get(filename)
    return f"line {line} of {cell or filename}"


def notebook_cells() -> dict[str, str]:
    """The executed notebook cells by their internal file names; empty outside IPython."""
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    shell = get_ipython() if get_ipython else None
    compiler = getattr(shell, "compile", None)
    numbers = getattr(compiler, "_filename_map", {})
    return {filename: f"cell In[{number}]" for filename, number in numbers.items()}


def definition_place(function: Callable[..., Any]) -> str:
    """Where a function or class is defined, or "" if it is not written in Python."""
    method = _first_method(function) if isinstance(function, type) else None
    code = code_of(method or function)
    return line_of(code.co_filename, code.co_firstlineno) if code else ""


def _first_method(owner: type) -> FunctionType | None:
    """The first method of a class, or of a class among its attributes.

    It stands for the class, since only functions record where they were defined.
    """
    inner_classes = [member for member in vars(owner).values() if isinstance(member, type)]
    for kind in (owner, *inner_classes):
        for member in vars(kind).values():
            if isinstance(member, FunctionType):
                return member
    return None


def function_behind(function: Any) -> Any:
    """What a call of any callable runs, without its decorators; None if that is unknown."""
    function = inspect.unwrap(function)
    while isinstance(function, partial):
        function = inspect.unwrap(function.func)
    return function if hasattr(function, "__code__") else vars(type(function)).get("__call__")


def code_of(function: Any) -> CodeType | None:
    """The code object of any callable, without its decorators, or None."""
    code = getattr(function_behind(function), "__code__", None)
    return code if isinstance(code, CodeType) else None


def frames_of(traceback: TracebackType | None) -> Iterator[TracebackType]:
    """The frames of a traceback, outermost first."""
    while traceback is not None:
        yield traceback
        traceback = traceback.tb_next


def user_frame(traceback: TracebackType) -> TracebackType:
    """The innermost frame of the user's code, or else the innermost frame."""
    frames = list(frames_of(traceback))
    for frame in reversed(frames):
        if is_user_code(frame.tb_frame.f_code.co_filename):
            return frame
    return frames[-1]


def drop_own_frames(error: BaseException) -> None:
    """Remove the lab's frames from a traceback, so that it ends at the user's own line.

    Call this function in an `except` block, and then use a bare `raise`, which adds no frame. It
    does nothing unless a user's code called the function with that block. If the lab called the
    user's code in turn, the frames from there on are kept. `python -X dev` keeps all frames.

    `__tracebackhide__` can't do this: IPython needs that variable in every function, and still
    shows the last frame.
    """
    assert error.__traceback__  # it was raised
    caller = error.__traceback__.tb_frame.f_back
    if sys.flags.dev_mode or caller is None or not is_user_code(caller.f_code.co_filename):
        return
    traceback: TracebackType | None = error.__traceback__
    while traceback is not None and not is_user_code(traceback.tb_frame.f_code.co_filename):
        traceback = traceback.tb_next
    error.__traceback__ = traceback


def is_user_code(filename: str) -> bool:
    """Whether a file belongs neither to this project nor to a library."""
    return (
        not filename.startswith((PACKAGE_DIR, WIDGETS_DIR, *LIBRARY_DIRS))
        and "site-packages" not in filename
        and "dist-packages" not in filename
    )


def is_user_function(function: object) -> bool:
    """Whether a callable is defined neither in this project nor in a library."""
    code = code_of(function)
    return code is not None and is_user_code(code.co_filename)


def is_user_module(module: ModuleType) -> bool:
    """Whether a module's file, or failing that each of its folders, is the user's code."""
    file = getattr(module, "__file__", None)
    places = [file] if file else getattr(module, "__path__", None)
    return places is not None and all(map(is_user_code, places))


def is_own_module(module: object) -> bool:
    """Whether this is a module of the user's, such as a notebook or one that was made by hand."""
    if not isinstance(module, ModuleType):
        return False
    is_imported = module.__name__ in sys.modules
    return module.__name__ == "__main__" or not is_imported or is_user_module(module)


def is_own_definition(definition: object) -> bool:
    """Whether a class or the like comes from a module of the user's, or from one that is gone."""
    module = sys.modules.get(definition.__module__)
    return module is None or is_own_module(module)

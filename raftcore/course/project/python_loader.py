"""Runs a student's Python files by the same rules in a notebook and in the teacher's sandbox.

Code that could work only in a notebook is refused in both places. This is not a security boundary.
"""

import builtins
import sys
from collections.abc import Sequence
from functools import lru_cache
from importlib.util import resolve_name
from types import CodeType, ModuleType
from typing import Any, NoReturn

from raftcore._support.lazy_imports import imported_value
from raftcore.errors import RuleError
from raftcore.nodes import protocol
from raftcore.nodes.node import Node
from raftcore.user_code.common.errors import raised_error, rule_wrapper
from raftcore.vocabulary import commands, node_format

NODE_MODULES = (
    *("nodes/node", "nodes/protocol", "nodes/wire", "nodes/errors", "nodes/message_format"),
    *("errors", "user_code/common/errors"),
    *("vocabulary/basic_types", "vocabulary/commands", "vocabulary/config"),
    *("arguments/advice", "arguments/hints"),
    *("arguments/keywords", "arguments/public", "arguments/read_only"),
    *("vocabulary/link_state", "vocabulary/membership", "vocabulary/node_format"),
    *("vocabulary/reasons", "arguments/scalars", "arguments/server_names"),
    *("vocabulary/messages", "vocabulary/extension_messages", "vocabulary/persistent_state"),
    *("vocabulary/regions", "vocabulary/timing", "_support/natural_order"),
    *("_support/lazy_imports", "_support/signatures"),
    *("_support/console", "_support/reprs", "_support/small_tables", "_support/source_lines"),
    *("course/project/python_loader", "course/submissions/project_runner"),
)
"""The only modules of raftcore that are copied into a Python server's sandbox."""

_INTERFACE = vars(commands) | vars(node_format) | vars(protocol) | {"Node": Node}

PUBLIC_NAMES = {name: value for name, value in _INTERFACE.items() if not name.startswith("_")}
"""The names that a student's Raft can import from `raftcore.nodes` or from `raftcore`."""

INTERACTIVE_BUILTINS = ("display", "get_ipython", "input", "help", "exit", "quit")

STEP_S = 2.0
"""The limit on processor time for loading the files, and for each step of a server."""


@rule_wrapper
def load_node(main: str, sources: dict[str, bytes]) -> type[Node]:
    """The class `Raft` of the file `main`, or else its last subclass of Node. Raises RuleError.

    Each call runs the files again, so that its class shares no variable with an earlier one.
    """
    try:
        module = _Importer(sources).run(main.removesuffix(".py"), main)
    except RuleError:
        raise
    except (Exception, SystemExit) as error:  # noqa: BLE001  it becomes a RuleError
        raise raised_error(main, error, is_node=True) from None
    members = {name: imported_value(value) for name, value in vars(module).copy().items()}
    node_classes = {
        name: value
        for name, value in members.items()
        if isinstance(value, type) and issubclass(value, Node) and value is not Node
    }
    if not node_classes:
        raise RuleError(f"{main} must define `class Raft(Node)`")
    node_class = node_classes.get("Raft") or [*node_classes.values()][-1]
    if node_class.is_opaque:
        raise RuleError(f"{main} must use the messages of raftcore.nodes; remove `is_opaque`")
    return node_class


class _Importer:
    """The modules of one server. Python's own importer would share them among all servers."""

    def __init__(self, sources: dict[str, bytes]) -> None:
        # One stand-in module with the PUBLIC_NAMES serves as both `raftcore` and `raftcore.nodes`.
        lab = ModuleType("raftcore")
        vars(lab).update(PUBLIC_NAMES, nodes=lab)
        self._sources = sources
        self._modules = {"raftcore": lab, "raftcore.nodes": lab}
        self._builtins = {
            name: value
            for name, value in vars(builtins).items()
            if name not in INTERACTIVE_BUILTINS
        } | {"__import__": self._import, "open": _refuse_file}

    def run(self, name: str, file: str) -> ModuleType:
        """Execute a submitted file as a new module. A missing `__init__.py` counts as empty."""
        module = ModuleType(name)
        package = file.rpartition("/")[0].replace("/", ".")
        vars(module).update(__builtins__=self._builtins, __file__=file, __package__=package)
        self._modules.setdefault(name, module)
        sys.modules.setdefault(name, module)  # dataclasses look up their field types there
        try:
            exec(_compile_cached(file, self._sources.get(file, b"")), vars(module))  # noqa: S102
        finally:
            if sys.modules.get(name) is module:
                del sys.modules[name]
        return module

    def _import(
        self,
        name: str,
        importer_globals: Any = None,
        _locals: object = None,
        fromlist: Sequence[str] | None = None,
        level: int = 0,
    ) -> ModuleType:
        """Stand in for `__import__`, with the same arguments, in the student's files."""
        if level:  # a relative import, with this many leading dots
            name = resolve_name("." * level + name, importer_globals["__package__"])
        top_package, _, submodule = name.partition(".")
        if top_package in sys.stdlib_module_names or top_package == "msgspec":
            return __import__(name, fromlist=fromlist or ())
        if top_package == "raftcore" and submodule.replace(".", "/") in NODE_MODULES:
            self._modules[name] = __import__(name, fromlist=["*"])
        module = self._module(name)
        for member in fromlist or ():
            if member != "*" and not hasattr(module, member):
                setattr(module, member, self._module(f"{name}.{member}"))
        # As in Python, `import a.b` gives the package `a`, and `from a.b import c` gives `a.b`.
        return module if fromlist else self._modules[top_package]

    def _module(self, name: str) -> ModuleType:
        """The module with this dotted name. It and its parent packages are run on first use."""
        parent, _, short_name = name.rpartition(".")
        package = self._module(parent) if parent and name not in self._modules else None
        if name in self._modules:
            return self._modules[name]
        path = name.replace(".", "/")
        if f"{path}.py" in self._sources:
            module = self.run(name, f"{path}.py")
        elif any(file.startswith(f"{path}/") for file in self._sources):
            module = self.run(name, f"{path}/__init__.py")
        elif package and not name.startswith("raftcore."):
            raise ImportError(f"cannot import name {short_name!r} from {parent!r}")
        else:
            raise ModuleNotFoundError(
                f"can't import {name}; a Raft can import only the standard library, the files "
                "beside it, and Node and its messages and values from raftcore.nodes"
            )
        if package:
            setattr(package, short_name, module)
        return module


@lru_cache(maxsize=64)
def _compile_cached(file: str, text: bytes) -> CodeType:
    try:
        return compile(text, file, "exec")
    except (SyntaxError, ValueError) as error:
        raise RuleError(f"{file} has a syntax error: {error}") from None


def _refuse_file(*_arguments: object, **_options: object) -> NoReturn:
    raise PermissionError("a Raft can't open files; use its save methods, and print to debug")

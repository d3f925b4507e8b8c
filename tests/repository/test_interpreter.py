"""Only the files that internals.md lists look at their callers or change the interpreter."""

import ast
import re
from collections import defaultdict
from collections.abc import Iterator

import pytest
from helpers.paths import ROOT

SUSPECT_NAME = re.compile(
    r"""gc\.\w+
    | sys\.(_getframe\w*|_current_frames|set\w+|addaudithook)
    | inspect\.(currentframe|stack|trace|getouterframes)
    | traceback\.(walk|extract|format|print)_stack
    | warnings\.(catch_warnings|filterwarnings|simplefilter|resetwarnings|_\w+)
    | threading\.set\w+
    | _?signal\.signal
    | contextlib\.redirect_\w+
    | asyncio\._set_running_loop
    | ctypes\.pythonapi""",
    re.VERBOSE,
)
FRAME_ATTRIBUTES = ("f_back", "f_locals")
CHANGING_METHODS = ("append", "extend", "insert", "pop", "remove", "setdefault", "update")


class Source:
    """Finds the uses of the interpreter in a module's text."""

    def __init__(self, text: str) -> None:
        self._nodes = list(ast.walk(ast.parse(text)))
        self._shared: dict[str, str] = {}
        """The full names of the classes, and of all that is imported, by their names here."""
        for node in self._nodes:
            if isinstance(node, ast.ClassDef):
                self._shared[node.name] = node.name
            elif isinstance(node, ast.Import):
                for alias in node.names:
                    self._shared[alias.asname or alias.name] = alias.name
            elif isinstance(node, ast.ImportFrom):
                for alias in node.names:
                    self._shared[alias.asname or alias.name] = f"{node.module}.{alias.name}"

    def uses(self) -> set[str]:
        return {use for node in self._nodes for use in (*self._reads(node), *self._changes(node))}

    def _reads(self, node: ast.AST) -> Iterator[str]:
        if isinstance(node, ast.Attribute) and node.attr in FRAME_ATTRIBUTES:
            yield node.attr
        if SUSPECT_NAME.fullmatch(name := self._full_name(node)):
            yield name

    def _changes(self, node: ast.AST) -> Iterator[str]:
        match node:
            case ast.Attribute(ctx=ast.Store() | ast.Del()) if name := self._full_name(node):
                yield name
            case ast.Subscript(value=owner, ctx=ast.Store() | ast.Del()):
                yield from self._part_of_sys(owner)
            case ast.Call(func=ast.Attribute(value=owner, attr=verb)) if verb in CHANGING_METHODS:
                yield from self._part_of_sys(owner)
            case ast.Call(func=ast.Name("setattr" | "delattr" as verb), args=[owner, *_]):
                if name := self._full_name(owner):
                    yield f"{verb}({name})"
            case ast.Call(func=ast.Name("vars"), args=[owner]):
                if self._full_name(owner) in ("sys", "warnings"):
                    yield ast.unparse(node)

    def _part_of_sys(self, node: ast.AST) -> Iterator[str]:
        if (name := self._full_name(node)).startswith("sys."):
            yield name

    def _full_name(self, node: ast.AST) -> str:
        """The dotted name of a class, an import or a part of one; "" for anything else."""
        if isinstance(node, ast.Name):
            return self._shared.get(node.id, "")
        if isinstance(node, ast.Attribute) and (owner := self._full_name(node.value)):
            return f"{owner}.{node.attr}"
        return ""


def listed_uses() -> dict[str, set[str]]:
    text = (ROOT / "docs/develop/internals.md").read_text(encoding="utf-8")
    section = text.partition("## Uses of the interpreter")[2].partition("\n## ")[0]
    listed = defaultdict(set)
    for file, uses in re.findall(r"(?m)^\| `(.+?)` \| (.+?) \|", section):
        listed[file].update(re.findall(r"`(.+?)`", uses))
    return dict(listed)


def test_the_code_has_exactly_the_listed_uses():
    found = {}
    for package in ("raftcore", "widgets"):
        for path in (ROOT / package).rglob("*.py"):
            if uses := Source(path.read_text(encoding="utf-8")).uses():
                found[path.relative_to(ROOT).as_posix()] = uses
    assert found == listed_uses()


@pytest.mark.parametrize(
    "text, use",
    [
        ("import sys; sys._getframe(1)", "sys._getframe"),
        ("from inspect import stack as callers; callers()", "inspect.stack"),
        ("import gc; gc.disable()", "gc.disable"),
        ("import warnings; hooks = vars(warnings)", "vars(warnings)"),
        ("import sys; sys.excepthook = print", "sys.excepthook"),
        ("import sys; sys.path.insert(0, '.')", "sys.path"),
        ("import json; setattr(json, 'loads', eval)", "setattr(json)"),
        ("class Plot: pass\nPlot._esm = ''", "Plot._esm"),
        ("error.__traceback__.tb_frame.f_back", "f_back"),
    ],
)
def test_a_use_is_found(text: str, use: str):
    assert Source(text).uses() == {use}

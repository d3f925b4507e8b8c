"""The product's code, for tests of a rule that holds in all of it."""

import ast
from collections.abc import Callable
from functools import cache

from helpers.paths import ROOT


@cache
def syntax_nodes(package: str) -> dict[str, list[ast.AST]]:
    """All nodes of the syntax tree of each Python file in a package, by the file's path."""
    return {
        file.relative_to(ROOT).as_posix(): list(ast.walk(ast.parse(file.read_bytes())))
        for file in (ROOT / package).rglob("*.py")
    }


def files_with(is_wanted: Callable[[ast.AST], object], *packages: str) -> set[str]:
    """The Python files in these packages whose syntax tree has a wanted node."""
    return {
        file
        for package in packages
        for file, nodes in syntax_nodes(package).items()
        if any(map(is_wanted, nodes))
    }


def called_name(node: ast.AST) -> str:
    """The last name of what this node calls, such as "log" for `math.log(2)`, or ""."""
    match node:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name
    return ""

"""The product's code, for tests of a rule that holds in all of it."""

import ast
from collections.abc import Callable

from helpers.paths import ROOT


def files_with(is_wanted: Callable[[ast.AST], object], *packages: str) -> set[str]:
    """The Python files in these packages whose syntax tree has a wanted node."""
    return {
        file.relative_to(ROOT).as_posix()
        for package in packages
        for file in (ROOT / package).rglob("*.py")
        if any(map(is_wanted, ast.walk(ast.parse(file.read_bytes()))))
    }


def called_name(node: ast.AST) -> str:
    """The last name of what this node calls, such as "log" for `math.log(2)`, or ""."""
    match node:
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name
    return ""

"""Finds the cells of the numbered labs that open a lab, and builds their clusters."""

import ast
from collections.abc import Iterator
from typing import Any

from helpers.notebooks import code_cells

from raftcore import Cluster
from raftcore._support.lab_files import LABS

LEFT_OUT = ("LiveCluster(", "found.cluster()")
"""A live cluster does not stand still, and a hunt takes too long."""


def lab_cells() -> Iterator[tuple[str, int]]:
    """The notebook and the position among its code cells."""
    for path in sorted(LABS.glob("*.ipynb")):
        for position, code in enumerate(code_cells(path.name)):
            if "Lab(" in code and not any(text in code for text in LEFT_OUT):
                yield path.name, position


def build_cluster(notebook: str, position: int) -> Cluster:
    """Run the definitions of the earlier cells, and this cell up to its call of `Lab`."""
    *earlier, code = code_cells(notebook)[: position + 1]
    names: dict[str, Any] = {"__name__": "__main__"}
    for statement in filter(_is_definition, ast.parse("\n".join(earlier)).body):
        exec(ast.unparse(statement), names)
    for statement in ast.parse(code).body:
        for node in ast.walk(statement):
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "Lab":
                return eval(ast.unparse(node.args[0]), names)
        exec(ast.unparse(statement), names)
    raise AssertionError(f"cell {position} of {notebook} does not call Lab")


def _is_definition(statement: ast.stmt) -> bool:
    if isinstance(statement, ast.Assign):
        return ast.unparse(statement.targets[0]).isupper()
    return isinstance(
        statement,
        ast.Import | ast.ImportFrom | ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef,
    )

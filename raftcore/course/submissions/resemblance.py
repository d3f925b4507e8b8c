"""Tells whether a submitted Raft resembles one that comes with the lab. Nothing is run.

Code is compared by the shape of its syntax tree, so names, comments, type hints, formatting and the
order of the methods make no difference.
"""

import ast
from collections.abc import Iterable, Iterator
from functools import cache

from raftcore.course.submissions.sandbox import LAB
from raftcore.course.submissions.source_text import parse_quietly

PUBLIC_RAFTS = {
    "lab 14's Tutorial": ("course/tutorial_raft.py",),
    "the lab's own Raft": ("consensus/election.py", "consensus/replication.py"),
    "the lab's node for PySyncObj": ("nodes/pysyncobj.py",),
}

PASSAGE = 14
"""So many nodes of a syntax tree in a row, one or two lines, are compared at a time."""

MARKED_SHARE = 0.25
"""Of a public Raft's passages. test_resemblance.py has copies above it and own work below."""


def remarks(sources: Iterable[bytes]) -> tuple[str, ...]:
    """A remark for each public Raft of which much is in these Python files."""
    submitted = _passages(sources)
    return tuple(
        f"resembles {name}: has {len(public & submitted) / len(public):.0%} of its code"
        for name, public in _public_passages().items()
        if len(public & submitted) > MARKED_SHARE * len(public)
    )


@cache
def _public_passages() -> dict[str, set[int]]:
    """The lab of a handout may lack the Tutorial."""
    return {
        name: _passages((LAB / file).read_bytes() for file in files if (LAB / file).exists())
        for name, files in PUBLIC_RAFTS.items()
    }


def _passages(sources: Iterable[bytes]) -> set[int]:
    passages = set[int]()
    for source in sources:
        try:
            shape = tuple(_shape(parse_quietly(source)))
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            continue  # it can't run either
        passages.update(hash(shape[end - PASSAGE : end]) for end in range(PASSAGE, len(shape) + 1))
    return passages


def _shape(tree: ast.AST) -> Iterator[type]:
    """The types of its nodes, depth first, without parameters, type hints and docstrings."""
    waiting = [tree]
    while waiting:
        match node := waiting.pop():
            case ast.FunctionDef():
                waiting += reversed(node.body)
            case ast.AnnAssign(value=ast.expr() as value):
                waiting.append(ast.Assign([node.target], value))
            case ast.Expr(ast.Constant()) | ast.expr_context() | ast.alias():
                pass
            case _:
                yield type(node)
                waiting += reversed(list(ast.iter_child_nodes(node)))

"""Limits a syntax error to the definition that has it.

A cell or a file may hold the functions of several exercises, and each is graded on its own.

The text is split into "blocks", each of which begins at a line that is not indented. Every block is
parsed by itself.
"""

import ast
import re
import warnings
from textwrap import dedent

from msgspec import Struct

from raftcore.course.submissions.source_text import (
    MAGIC,
    MAX_PARTS,
    PARSE_ERRORS,
    SourceCell,
    describe_error,
    parse_quietly,
)

BLOCK_START = re.compile(r"""^(?!(?:else|elif|except|finally)\b)(?=[\w@"'])""", re.MULTILINE)
"""The start of a line that may begin a statement outside of functions."""

DEFINITION = re.compile(r"\s*(?:(?:async\s+)?def|class|type)\s+(\w+)|(\w+)\s*(?::.*)?=")
"""Matches `def name`, `class name`, `type name` (group 1), or `name = …`, `name: T = …` (2)."""
IMPORT = re.compile(r"(?:lazy\s+)?(?:from\s+\S+\s+)?import\b(.*)", re.DOTALL)
"""Matches `import …` and `from module import …`. The group is the text after `import`."""


class BrokenBlock(Struct, frozen=True):
    """Lines with a syntax error.

    Attributes:
        line: The number of the first of these lines.
        names: The names that the lines were meant to define.
    """

    line: int
    names: frozenset[str]
    error: str


def split_at_errors(cell: SourceCell) -> list[ast.stmt | BrokenBlock]:
    """The valid statements and the broken blocks of a cell, in their order."""
    if cell.tree and _compiles(cell.tree):
        return list(cell.tree.body)
    text = dedent(MAGIC.sub("", cell.text))
    blocks = [block for block in BLOCK_START.split(text) if block]
    parts: list[ast.stmt | BrokenBlock] = []
    position = 0
    line = 1
    while position < len(blocks):
        valid_count = _count_valid(blocks[position : position + MAX_PARTS])
        count = max(valid_count, 1)  # a broken block is taken by itself
        block = "".join(blocks[position : position + count])
        _add_block(parts, block, line, cell.place)
        position += count
        line += block.count("\n")
    return parts


def _count_valid(blocks: list[str]) -> int:
    """How many blocks must be joined until they parse; 0 if they never do.

    That is usually 1, but a statement such as a multi-line string may have unindented lines.
    """
    for count in range(1, len(blocks) + 1):
        try:
            parse_quietly("".join(blocks[:count]))
        except PARSE_ERRORS:
            continue
        return count
    return 0


def _add_block(parts: list[ast.stmt | BrokenBlock], text: str, line: int, place: str) -> None:
    """Add the statements of a block to `parts`, or a BrokenBlock if it does not compile."""
    try:
        tree = ast.increment_lineno(parse_quietly(text), line - 1)
    except PARSE_ERRORS:
        tree = None
    if tree and _compiles(tree):
        parts += tree.body
        return
    try:
        _compile("\n" * (line - 1) + text.rstrip())  # padded so that line numbers are right
    except PARSE_ERRORS as problem:
        broken_block = BrokenBlock(line, _names_in(text), describe_error(problem, place, line))
        if _has_lost_indentation(text, problem):
            _break_last_function(parts, broken_block.error)
        parts.append(broken_block)


def _has_lost_indentation(text: str, problem: Exception) -> bool:
    """Whether a block is the rest of the function before it."""
    if text.startswith(("def ", "async ", "class ", "@")) or not isinstance(problem, SyntaxError):
        return False
    return problem.msg in ("unexpected indent", "'return' outside function")


def _break_last_function(parts: list[ast.stmt | BrokenBlock], error: str) -> None:
    """Replace the last function in `parts` with a BrokenBlock that has this error."""
    for position in reversed(range(len(parts))):
        part = parts[position]
        if isinstance(part, ast.FunctionDef):
            parts[position] = BrokenBlock(part.lineno, frozenset({part.name}), error)
            return
        if isinstance(part, BrokenBlock):  # the function is broken already
            return


def _names_in(text: str) -> frozenset[str]:
    if definition_match := DEFINITION.match(text):
        return frozenset({definition_match[1] or definition_match[2]})
    import_match = IMPORT.match(text)
    return frozenset(re.findall(r"\w+", import_match[1]) if import_match else ())


def _compiles(tree: ast.Module) -> bool:
    """Whether the tree compiles. The parser misses some errors, such as `break` outside a loop."""
    try:
        _compile(tree)
    except PARSE_ERRORS:
        return False
    return True


def _compile(source: str | ast.Module) -> None:
    with warnings.catch_warnings(action="ignore"):
        compile(source, "<submission>", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)

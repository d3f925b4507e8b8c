"""Formats small tables for `__repr__` and `_repr_html_`, where pandas would be too slow."""

from collections.abc import Iterable, Sequence
from html import escape

NO_MATH = 'class="mathjax_ignore tex2jax_ignore"'
"""Without this attribute, Jupyter typesets the text between two dollar signs as a formula."""


def text_table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    """The rows below their column names, aligned on the left."""
    lines = [list(map(str, row)) for row in (columns, *rows)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    return "\n".join(
        "  ".join(map(str.ljust, line, widths, strict=True)).rstrip() for line in lines
    )


def html_table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    """The rows below their column names, with all text escaped."""
    body = "".join(_html_row("td", row) for row in rows)
    return (
        f"<table {NO_MATH}><thead>{_html_row('th', columns)}</thead><tbody>{body}</tbody></table>"
    )


def _html_row(tag: str, cells: Iterable[object]) -> str:
    return "<tr>" + "".join(f"<{tag}>{escape(str(cell))}</{tag}>" for cell in cells) + "</tr>"

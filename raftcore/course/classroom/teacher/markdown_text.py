"""Escapes a teacher's titles for the Markdown of a handout."""

import re

from raftcore._support.printable import printable
from raftcore._support.small_tables import NO_MATH

_MARKUP = re.compile(
    r"""
    [\\`*\[\]<>&$\#|~]
    | (?<![^\W_]) _ | _ (?![^\W_])  # an underscore within a word has no meaning
    | \A [-+] | (?<=[0-9]) [.)] (?=\ )  # these could begin a list
    """,
    re.VERBOSE,
)


def markdown_text(text: str) -> str:
    """One line of Markdown that shows this text as it is written.

    >>> markdown_text("week_1: <b> or *"), markdown_text("Raft (§5.2)")
    ('week_1: &#60;b&#62; or &#42;', 'Raft (§5.2)')
    """
    # Entities, since Jupyter looks for formulas before it reads Markdown's backslashes.
    markdown = _MARKUP.sub(lambda sign: f"&#{ord(sign[0])};", printable(text).strip())
    may_be_formula = "$" in text or "\\" in text
    return f"<span {NO_MATH}>{markdown}</span>" if may_be_formula else markdown

"""Helpers that shorten text, and that format ranges of time."""

from raftcore.statemachine.display_text import cut_end

LONGEST = 200
"""The default maximum length of a text."""

LONGEST_DETAIL = 1_000
"""The maximum length of a value that is shown after a click."""


def clip(text: str, limit: int = LONGEST) -> str:
    """The text, or its beginning and an ellipsis: `limit` characters at most.

    >>> clip("consensus", 5)
    'cons…'
    """
    return text if len(text) <= limit else cut_end(text, limit - 1) + "…"


def span(bounds: tuple[float, float]) -> str:
    """A range of milliseconds: "10–20 ms", or "40 ms" if both ends are equal."""
    low, high = bounds
    return f"{low:g} ms" if low == high else f"{low:g}–{high:g} ms"

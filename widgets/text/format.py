"""Shortened text and ranges."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import chain, takewhile
from unicodedata import east_asian_width

LONGEST = 200
LONGEST_DETAIL = 1_000
"""The maximum length of a value that is shown after a click."""

SIGNS = "+=", "→"
"""Without these, a log entry would mean something else."""

WORD = 8
"""How far the word around a difference is kept, in characters to each side."""


def clip(text: str, limit: int = LONGEST) -> str:
    """The text, or its beginning and an ellipsis: `limit` characters at most.

    >>> clip("consensus", 5)
    'cons…'
    """
    return text if len(text) <= limit else text[: limit - 1] + "…"


def shorten(text: str, limit: int = LONGEST, others: Iterable[str] = ()) -> str:
    """A key or a value in at most `limit` characters, with an ellipsis for each part left out.

    It keeps the words in which the text first differs from the `others` that are shown with it,
    and then its two ends. js/shorten.js does the same in pixels.

    >>> shorten("customer:49", 7)
    'cust…49'
    >>> shorten("job 7 is waiting for a worker", 14, ["job 7 is running for a worker"])
    'job…waiting…er'
    """
    if len(text) <= limit:
        return text
    kept = {-1, len(text)}
    length = 1
    for place in _by_importance(text, others):
        if place in kept:
            continue
        # a character splits a gap, narrows it or closes it
        length += 2 - (place - 1 in kept) - (place + 1 in kept)
        if length > limit:
            break
        kept.add(place)
    parts = ("…" * (place - 1 not in kept) + text[place : place + 1] for place in sorted(kept)[1:])
    return "".join(parts)


def _by_importance(text: str, others: Iterable[str]) -> Iterator[int]:
    """The positions in the text, some of them repeatedly."""
    last = len(text) - 1
    for sign in SIGNS:
        if (start := text.find(sign)) >= 0:
            yield from range(start, start + len(sign))
    firsts = {min(_first_difference(text, other), last) for other in others if other != text}
    differences = sorted(firsts, reverse=True)  # from the most similar text to the least
    yield from differences
    for place in filter(None, differences):
        after = range(place + 1, min(place + WORD, last) + 1)
        before = range(place - 1, max(place - WORD, 0) - 1, -1)
        for side in (after, before):
            yield from takewhile(lambda at: text[at].isalnum(), side)
    ends = ((last - step, 2 * step + 1, 2 * step + 2) for step in range(last // 2))
    yield from chain([0], chain.from_iterable(ends))


def _first_difference(text: str, other: str) -> int:
    return bisect_left(range(len(text)), True, key=lambda at: not other.startswith(text[: at + 1]))


def text_width(text: str) -> int:
    """The width in characters. East Asian ones count twice."""
    return sum(1 + (east_asian_width(character) in "WF") for character in text)


def fit(text: str, width: int, others: Iterable[str] = ()) -> str:
    """The text, shortened to about this width. It keeps what tells it from the `others`."""
    return text and shorten(text, max(1, width * len(text) // text_width(text)), others)


def printable(text: str) -> str:
    """Control characters become spaces, since an SVG picture can't hold them."""
    return "".join(character if character.isprintable() else " " for character in text)


def span(bounds: tuple[float, float]) -> str:
    """A range of milliseconds: "10–20 ms", or "40 ms" if both ends are equal."""
    low, high = bounds
    return f"{low:g} ms" if low == high else f"{low:g}–{high:g} ms"

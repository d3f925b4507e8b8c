"""Helpers that shorten text to fit its place on the screen, and that format ranges of time."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import takewhile

LONGEST = 200
LONGEST_DETAIL = 1_000
"""The maximum length of a value that is shown after a click."""

SIGNS = "+=", "→"
"""`shorten` keeps these first, since without them a log entry would look like a SET."""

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
    # The positions that stay. The two outside the text let its ends be treated like any other gap.
    kept = {-1, len(text)}
    length = 1  # at first, the result is one ellipsis
    for place in _by_importance(text, others):
        if place in kept:
            continue
        # Keeping a character splits a gap (+2), narrows it (+1) or replaces its ellipsis (+0).
        kept_neighbours = (place - 1 in kept) + (place + 1 in kept)
        length += 2 - kept_neighbours
        if length > limit:
            break
        kept.add(place)
    short = ""
    for place in sorted(kept)[1:]:
        if place - 1 not in kept:
            short += "…"
        short += text[place : place + 1]
    return short


def _by_importance(text: str, others: Iterable[str]) -> Iterator[int]:
    """The positions in the text, the most important first. Some are repeated."""
    last = len(text) - 1
    for sign in SIGNS:
        start = text.find(sign)
        if start >= 0:
            yield from range(start, start + len(sign))
    firsts = {min(_first_difference(text, other), last) for other in others if other != text}
    differences = sorted(firsts, reverse=True)  # from the most similar text to the least
    yield from differences
    # Then the word around each difference, unless the difference is at the very beginning.
    for place in differences:
        if place == 0:
            continue
        after = range(place + 1, min(place + WORD, last) + 1)
        before = range(place - 1, max(place - WORD, 0) - 1, -1)
        for side in (after, before):
            yield from takewhile(lambda at: text[at].isalnum(), side)
    # Then both ends, with two characters from the beginning for each one from the end.
    yield 0
    for step in range(last // 2):
        yield from (last - step, 2 * step + 1, 2 * step + 2)


def _first_difference(text: str, other: str) -> int:
    """The length of the common prefix, found by binary search since values can be long."""
    return bisect_left(range(len(text)), True, key=lambda at: not other.startswith(text[: at + 1]))


def printable(text: str) -> str:
    """Control characters become spaces, since an SVG picture can't hold them."""
    return "".join(character if character.isprintable() else " " for character in text)


def span(bounds: tuple[float, float]) -> str:
    """A range of milliseconds: "10–20 ms", or "40 ms" if both ends are equal."""
    low, high = bounds
    return f"{low:g} ms" if low == high else f"{low:g}–{high:g} ms"

"""Shortened text and ranges."""

LONGEST = 200


def clip(text: str, limit: int = LONGEST) -> str:
    """The text, or its beginning and an ellipsis: `limit` characters at most.

    >>> clip("consensus", 5)
    'cons…'
    """
    return text if len(text) <= limit else text[: limit - 1] + "…"


def shorten(text: str, limit: int = LONGEST) -> str:
    """Like `clip`, but without the middle, since similar keys and values differ at their ends.

    >>> shorten("customer:49", 7)
    'cus…:49'
    """
    if len(text) <= limit:
        return text
    return f"{text[: (limit - 1) // 2]}…{text[len(text) - limit // 2 :]}"


def printable(text: str) -> str:
    """Control characters become spaces, since an SVG picture can't hold them."""
    return "".join(character if character.isprintable() else " " for character in text)


def span(bounds: tuple[float, float]) -> str:
    """A range of milliseconds: "10–20 ms", or "40 ms" when both ends are one."""
    low, high = bounds
    return f"{low:g} ms" if low == high else f"{low:g}–{high:g} ms"

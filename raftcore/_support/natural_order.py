"""The order in which people expect names that contain numbers."""

import re
from collections.abc import Iterable
from functools import lru_cache

_NUMBER = re.compile("[0-9]+")
_DIGITS = 20
"""Numbers are padded with zeros to this length, which is enough for 64 bits."""


@lru_cache(maxsize=4096)  # binary searches ask for the same words in every frame
def natural_sort_key(word: str) -> tuple[str, str]:
    """A key that sorts S2 before S10. Different words have different keys."""
    return _NUMBER.sub(lambda number: number[0].zfill(_DIGITS), word), word


def sorted_naturally(words: Iterable[str]) -> list[str]:
    """The words in order, with S2 before S10."""
    return sorted(words, key=natural_sort_key)

"""Checks the keys and indexes that a user has chosen for a plot."""

from collections.abc import Iterable

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.errors import ConfigError


def chosen_keys(keys: object) -> list[str] | None:
    """The keys as a list without repeats, or None if the user has not chosen any."""
    if keys is None:
        return None
    listed = list(keys) if isinstance(keys, Iterable) and not isinstance(keys, str) else []
    if not listed or not all(isinstance(key, str) for key in listed):
        raise ConfigError(
            f'keys is {short_repr(keys)}; give a list of one or more strings, such as ["x", "city"]'
        )
    return list(dict.fromkeys(listed))


def chosen_indexes(indexes: object) -> range | None:
    """The indexes, if they are consecutive and a log can have them."""
    if indexes is None:
        return None
    if not isinstance(indexes, range) or not indexes or indexes.step != 1 or indexes.start < 1:
        raise ConfigError(
            f"indexes is {short_repr(indexes)}; give a range of consecutive indexes, such as "
            "range(1, 11) for the first ten. A log begins at index 1"
        )
    return indexes

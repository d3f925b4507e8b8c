"""Checks the keys and indexes that a user has chosen for a plot."""

from collections.abc import Iterable

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError


def chosen_keys(keys: object) -> list[str] | None:
    """The keys as a list without repeats, or None if the user has not chosen any."""
    if keys is None:
        return None
    key_list = list(keys) if isinstance(keys, Iterable) and not isinstance(keys, str) else []
    if not key_list or not all(isinstance(key, str) for key in key_list):
        raise ConfigError(
            f'keys is {short_repr(keys)}; give a list of one or more strings, such as ["x", "city"]'
        )
    return list(dict.fromkeys(key_list))


def chosen_indexes(indexes: object) -> range | None:
    """The chosen range, or None. Raises ConfigError unless it is consecutive log indexes."""
    if indexes is None:
        return None
    if not isinstance(indexes, range) or not indexes or indexes.step != 1 or indexes.start < 1:
        raise ConfigError(
            f"indexes is {short_repr(indexes)}; give a range of consecutive indexes, such as "
            "range(1, 11) for the first ten. A log begins at index 1"
        )
    return indexes

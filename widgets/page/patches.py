"""The difference between two states as a patch, which replay_data.js applies.

A patch is [value], which replaces the old value, or {key: patch} for changes within a dict or a
list.
"""

from typing import Any, TypeAlias

Patch: TypeAlias = list[Any] | dict[str, Any]


def patch(old: Any, new: Any) -> Patch | None:
    """The patch from the old value to the new one; None if they are equal.

    >>> patch({"a": 1, "b": [{"c": 1}, {"c": 2}]}, {"a": 1, "b": [{"c": 1}, {"c": 3}]})
    {'b': {'1': {'c': [3]}}}
    >>> patch([1, 2], [1, 2, 3])
    [[1, 2, 3]]
    """
    if old == new:
        return None
    if isinstance(old, dict) and isinstance(new, dict) and old.keys() == new.keys():
        return _within({key: (old[key], new[key]) for key in new})
    if (
        isinstance(old, list)
        and isinstance(new, list)
        and len(old) == len(new)
        and any(isinstance(value, dict) for value in new)
    ):
        return _within({str(place): pair for place, pair in enumerate(zip(old, new, strict=True))})
    return [rounded(new)]


def _within(pairs: dict[str, tuple[Any, Any]]) -> Patch:
    changes = {key: patch(old, new) for key, (old, new) in pairs.items()}
    return {key: change for key, change in changes.items() if change is not None}


def rounded(value: Any) -> Any:
    """The data with its numbers rounded to two decimals, which halves the file.

    >>> rounded({"timer": [1.23456, 2], "on": True})
    {'timer': [1.23, 2], 'on': True}
    """
    if isinstance(value, float):
        return round(value, 2)
    if isinstance(value, dict):
        return {key: rounded(one) for key, one in value.items()}
    return [rounded(one) for one in value] if isinstance(value, list | tuple) else value

"""Finds what has changed inside a long list or dict, which a step can't show in full."""

import json
from collections.abc import Iterator
from typing import Any, TypeAlias

from raftcore._support.reprs import MAX_REPR_LENGTH
from raftcore.vocabulary.values import decode_value, encode_value

Part: TypeAlias = tuple[str, str | None]
"""A path such as `jobs[2]["state"]`, and the text of its new value; None if it was removed."""


def changed_parts(path: str, old: str | None, new: str | None) -> list[Part]:
    """The parts in which the new value differs. A short value is a single part."""
    parts: list[Part] = []
    if old is not None and new is not None and len(new) > MAX_REPR_LENGTH:
        match decode_value(old), decode_value(new):
            case dict(old_fields), dict(new_fields):
                parts.extend(_changed_fields(path, old_fields, new_fields))
            case list(old_items), list(new_items):
                parts.extend(_changed_items(path, old_items, new_items))
    return parts or [(path, new)]


def _changed_fields(path: str, old: dict[str, Any], new: dict[str, Any]) -> Iterator[Part]:
    for key in old | new:
        before = encode_value(old[key]) if key in old else None
        after = encode_value(new[key]) if key in new else None
        if before != after:
            quoted_key = json.dumps(key, ensure_ascii=False)
            yield from changed_parts(f"{path}[{quoted_key}]", before, after)


def _changed_items(path: str, old: list[Any], new: list[Any]) -> Iterator[Part]:
    pairs = list(zip(map(encode_value, old), map(encode_value, new), strict=False))
    changed_indexes = [index for index, (before, after) in enumerate(pairs) if before != after]
    if len(old) == len(new):
        for index in changed_indexes:
            yield from changed_parts(f"{path}[{index}]", *pairs[index])
    else:  # the later items may have moved
        start = min(changed_indexes, default=len(pairs))
        yield f"{path}[{start}:]" if start else path, encode_value(new[start:])

"""The table of the stores, with a row for each key and a column for each server.

The lab, the plots and the static pictures all draw these rows and remarks.
"""

from collections.abc import Iterable
from functools import lru_cache
from typing import Literal, TypeAlias, TypedDict

import msgspec

from raftcore.vocabulary.values import decode_value
from raftcore.vocabulary.wording import counted, join_with_and
from widgets.models.stores import Condition, StoreKeys
from widgets.text.format import LONGEST_DETAIL, clip

ABSENT = "not set"
LONGEST_LABEL = 400
"""Enough for three lines of a wide table."""

ValueCondition: TypeAlias = Literal["current", "behind", "stale", "diverged", "different"]


class StoreValue(TypedDict):
    """A value that a key has in at least one store.

    Attributes:
        label: The value on one line. It is whole up to LONGEST_LABEL, and then cut at its end.
        detail: What a click shows, or None if the key is absent.
        condition: "current" for the reference's value, or else what is true of every store that
            has it. Any other than "current" is written before the value.
    """

    label: str
    detail: str | None
    condition: ValueCondition


class KeyRow(TypedDict):
    """A key in all stores.

    Attributes:
        values: Each distinct value once, that of the reference first. Each gets a line.
        cells: For each server, a position in `values`, or None if it is down and has no store.
    """

    key: str
    values: list[StoreValue]
    cells: list[int | None]


def key_row(key: str, keys: StoreKeys, *, is_opened: bool = False) -> KeyRow:
    """The row of a key. Only an opened one has the whole of a very long value in its details."""
    held = keys.values_of(key)
    current = keys.reference.encoded_store.get(key)
    distinct = list(dict.fromkeys([current, *held.values()]))
    values: list[StoreValue] = []
    for value in distinct:
        conditions = (keys.standings[name].condition for name in held if held[name] == value)
        values.append(
            {
                "label": _label(value),
                "detail": _detail(value, is_opened=is_opened),
                "condition": "current" if value == current else _shared(conditions),
            }
        )
    return {
        "key": key,
        "values": values,
        "cells": [distinct.index(held[name]) if name in held else None for name in keys.standings],
    }


def _shared(conditions: Iterable[Condition]) -> ValueCondition:
    """The most exact word that is true of all these stores. A stale store is also behind."""
    found = set(conditions)
    if found == {"diverged"}:
        return "diverged"
    if found == {"stale"}:
        return "stale"
    return "behind" if found <= {"behind", "stale"} else "different"


@lru_cache(maxsize=512)  # every frame shows the same values, which may be long
def _label(value: str | None) -> str:
    """A value on one line, in quotes if it could be misread.

    >>> _label('{"to":"ann","tries":[1,2]}'), _label("a "), _label(""), _label("not set")
    ('{"to": "ann", "tries": [1, 2]}', '"a "', '""', '"not set"')
    """
    if value is None:
        return ABSENT
    if _is_list_or_dict(value):
        return clip(msgspec.json.format(value, indent=0), LONGEST_LABEL)
    needs_quotes = value in ("", ABSENT) or value != value.strip()
    return clip(f'"{value}"' if needs_quotes else value, LONGEST_LABEL)


def _detail(value: str | None, *, is_opened: bool) -> str | None:
    if value is None:
        return None
    whole = _formatted(value)
    if is_opened or len(value) <= LONGEST_DETAIL:
        return whole
    return f"{clip(whole, LONGEST_DETAIL)}\nThe whole value has {len(value):,} characters."


def _is_list_or_dict(value: str) -> bool:
    return value.startswith(("[", "{")) and isinstance(decode_value(value), list | dict)


@lru_cache(maxsize=512)
def _formatted(value: str) -> str:
    return msgspec.json.format(value) if _is_list_or_dict(value) else value


def remark(keys: StoreKeys) -> str:
    """Which stores are in trouble, or "" if none is."""
    sentences = []
    if diverged := keys.servers_in("diverged"):
        sentences.append(f"{join_with_and(diverged)} diverged from {keys.reference.id}.")
    if stale := keys.servers_in("stale"):
        lags = {keys.standings[name].behind for name in stale}
        entries = counted(max(lags), "committed entry", "committed entries")
        lag = entries if len(lags) == 1 else f"up to {entries}"
        verb = "has" if len(stale) == 1 else "have"
        sentences.append(f"{join_with_and(stale)} {verb} not applied {lag}.")
    if down := keys.servers_in("crashed"):
        verb = "is" if len(down) == 1 else "are"
        sentences.append(f"{join_with_and(down)} {verb} down, with no store.")
    return " ".join(sentences)

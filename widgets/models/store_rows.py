"""The table of the stores, with a row for each key and a column for each server.

The lab, the plots and the static pictures all draw these rows, headings and remarks.
"""

from collections.abc import Iterable
from functools import lru_cache
from itertools import islice
from typing import TypedDict

import msgspec

from raftcore.checks.format import counted, join_with_and
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.values import decode_value
from widgets.models.stores import Condition, StoreKeys
from widgets.text.commands import value_text
from widgets.text.format import LONGEST_DETAIL, shorten

ABSENT = "not set"
SHORT_ABSENT = "–"
MAX_ITEMS = 10
LONGEST_ITEM = 100


class StoreValue(TypedDict):
    """A value that a key has in at least one store.

    Attributes:
        detail: What a click shows, or None if the key is absent.
        condition: "current" for the reference's value, or else the worst of the stores that have
            it. A value that is only "behind" gets no line of its own.
    """

    label: str
    detail: str | None
    condition: Condition


class KeyRow(TypedDict):
    """A key in all stores.

    Attributes:
        values: Each distinct value once, that of the reference first.
        cells: For each server, a position in `values`, or None if it is down and has no store.
        items: The first items of the first value, if that is a list or a dict.
        length: The number of all its items.
    """

    key: str
    values: list[StoreValue]
    cells: list[int | None]
    items: list[str]
    length: int


def key_row(key: str, keys: StoreKeys) -> KeyRow:
    held = keys.values_of(key)
    current = keys.reference.encoded_store.get(key)
    distinct = list(dict.fromkeys([current, *held.values()]))
    values: list[StoreValue] = []
    for value in distinct:
        conditions = (keys.standings[name].condition for name in held if held[name] == value)
        values.append(
            {
                "label": _label(value, distinct),
                "detail": _detail(value, distinct, is_searched=key == keys.text),
                "condition": "current" if value == current else _worst(conditions),
            }
        )
    items, length = _items(current or "")
    return {
        "key": key,
        "values": values,
        "cells": [distinct.index(held[name]) if name in held else None for name in keys.standings],
        "items": list(items),
        "length": length,
    }


def _worst(conditions: Iterable[Condition]) -> Condition:
    found = set(conditions)
    if "diverged" in found:
        return "diverged"
    return "stale" if "stale" in found else "behind"


def _label(value: str | None, others: list[str | None]) -> str:
    if value is None:
        return ABSENT
    return f'"{value}"' if value in (ABSENT, SHORT_ABSENT) else value_text(value, others)


def _detail(value: str | None, others: list[str | None], *, is_searched: bool) -> str | None:
    if value is None:
        return None
    whole = _formatted(value)
    if is_searched or len(value) <= LONGEST_DETAIL:
        return whole
    rivals = [_formatted(other) for other in others if other]
    note = f"To see all {len(value):,} characters, search for this key in the lab."
    return f"{shorten(whole, LONGEST_DETAIL, rivals)}\n{note}"


@lru_cache(maxsize=128)  # every frame shows the same values, which may be long
def _formatted(value: str) -> str:
    _, length = _items(value)
    return msgspec.json.format(value) if length else value


@lru_cache(maxsize=128)
def _items(value: str) -> tuple[tuple[str, ...], int]:
    """The texts of the first items of a list or a dict, and its length.

    >>> _items('{"to":"ann","tries":[1,2]}'), _items("[no list")
    ((('to: "ann"', 'tries: [1, 2]'), 2), ((), 0))
    """
    decoded = decode_value(value)
    if isinstance(decoded, dict):
        texts = (f"{name}: {_one_line(item)}" for name, item in decoded.items())
    elif isinstance(decoded, list):
        texts = (_one_line(item) for item in decoded)
    else:
        return (), 0
    return tuple(shorten(text, LONGEST_ITEM) for text in islice(texts, MAX_ITEMS)), len(decoded)


def _one_line(item: object) -> str:
    return msgspec.json.format(msgspec.json.encode(item), indent=0).decode()


def server_labels(name: ServerId, keys: StoreKeys) -> list[str]:
    """The headings that a server's column may have, the longest first."""
    standing = keys.standings[name].text if keys.all else ""
    is_first = name == next(iter(keys.standings))
    return [
        f"{name} ({standing})" if standing else name,
        name,
        name if is_first else name.removeprefix("S"),
    ]


def remarks(keys: StoreKeys) -> list[str]:
    """Ways to say which stores are in trouble, the longest first. Empty if none is."""
    troubles = []
    if diverged := keys.servers_in("diverged"):
        troubles.append(_remarks_on(diverged, f"diverged from {keys.reference.id}", "diverged"))
    if stale := keys.servers_in("stale"):
        lags = {keys.standings[name].behind for name in stale}
        entries = counted(max(lags), "entry", "entries")
        lag = entries if len(lags) == 1 else f"up to {entries}"
        verb = "is" if len(stale) == 1 else "are"
        troubles.append(_remarks_on(stale, f"{verb} {lag} behind", f"{verb} stale"))
    if down := keys.servers_in("crashed"):
        verb = "is" if len(down) == 1 else "are"
        troubles.append(_remarks_on(down, f"{verb} down, with no store", f"{verb} down"))
    if not troubles:
        return []
    of_all = [" ".join(sentences) for sentences in zip(*troubles, strict=True)]
    return list(dict.fromkeys([*of_all, *troubles[0]]))


def _remarks_on(names: list[ServerId], long: str, short: str) -> list[str]:
    listed = join_with_and(names)
    count = listed if len(names) == 1 else f"{len(names)} servers"
    return [f"{listed} {long}.", f"{listed} {short}.", f"{count} {short}."]

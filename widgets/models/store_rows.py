"""The table of the stores, with a row for each key and a column for each server.

The lab, the plots and the static pictures all draw these rows, and the remark below them. Stores
are compared with a reference store, usually that of the server that has applied the most entries.
"""

from functools import lru_cache
from typing import Literal, TypeAlias, TypedDict

from raftcore.statemachine.display_text import excerpts, first_differences, key_text, value_text
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.wording import counted, join_with_and
from widgets.models.stores import Condition, StoreKeys
from widgets.text.format import LONGEST_DETAIL, clip

ABSENT = "not set"
LONGEST_LABEL = 400
"""Enough for three lines of a wide table."""

VISIBLE_LABEL = 60
"""The number of characters that fit in three lines of a narrow table."""

ValueCondition: TypeAlias = Literal["current", "behind", "stale", "different"]
Look: TypeAlias = Literal["plain", "differs", "different"]

HAS_VALUE = "●"
OTHER_VALUE = "○"
NO_KEY = "\N{EN DASH}"
NO_STORE = "\N{MULTIPLICATION SIGN}"


class StoreValue(TypedDict):
    """A value that a key has in at least one store.

    Attributes:
        label: The value on one line. It is whole up to LONGEST_LABEL, and then cut at its end.
            A long beginning that it shares with another value of the key is left out.
        detail: What a click shows, or None if the key is absent.
        condition: "current" for the reference's value. Otherwise it describes the stores that have
            this value, and is written before it, as in "stale 3". "different" means that stores
            have diverged, and does not say which value is right.
    """

    label: str
    detail: str | None
    condition: ValueCondition


class KeyRow(TypedDict):
    """A key in all stores.

    Attributes:
        label: The key as it is written.
        values: Each distinct value once, that of the reference first.
        cells: For each server, a position in `values`, or None if it is down and has no store.
        marks: For each value, a character for each server, or "" if the value gets no line.
        look: "plain" unless a stale store differs, or stores have diverged ("different").
            The usual lag changes only marks, since shades and lines would flicker under load.
    """

    key: str
    label: str
    values: list[StoreValue]
    cells: list[int | None]
    marks: list[str]
    look: Look


def key_row(key: str, keys: StoreKeys, *, is_opened: bool = False) -> KeyRow:
    """The row of a key. Very long values are clipped in its details unless `is_opened`."""
    value_by_server = keys.values_of(key)
    reference_value = keys.reference.encoded_store.get(key)
    distinct_values = tuple(dict.fromkeys([reference_value, *value_by_server.values()]))
    texts = _labels_and_details(distinct_values, is_opened=is_opened)
    values: list[StoreValue] = []
    marks = []
    look: Look = "plain"
    for value, (label, detail) in zip(distinct_values, texts, strict=True):
        conditions = {
            keys.standings[name].condition
            for name in value_by_server
            if value_by_server[name] == value
        }
        is_current = value == reference_value
        condition: ValueCondition = "current" if is_current else _common_condition(conditions)
        values.append({"label": label, "detail": detail, "condition": condition})
        stands_out = not is_current and conditions != {"behind"}
        if stands_out and look != "different":
            look = "different" if condition == "different" else "differs"
        has_line = is_current or (stands_out and value is not None)
        line_marks = (_mark(name, value, value_by_server) for name in keys.standings)
        marks.append("".join(line_marks) if has_line else "")
    return {
        "key": key,
        "label": key_text(key, None),
        "values": values,
        "cells": [
            distinct_values.index(value_by_server[name]) if name in value_by_server else None
            for name in keys.standings
        ],
        "marks": marks,
        "look": look,
    }


def _mark(name: ServerId, value: str | None, value_by_server: dict[ServerId, str | None]) -> str:
    if name not in value_by_server:
        return NO_STORE
    if value_by_server[name] is None:
        return NO_KEY
    return HAS_VALUE if value_by_server[name] == value else OTHER_VALUE


def _common_condition(conditions: set[Condition]) -> ValueCondition:
    """The most exact word that is true of all these stores. A stale store is also behind."""
    if conditions == {"stale"}:
        return "stale"
    return "behind" if conditions <= {"behind", "stale"} else "different"


@lru_cache(maxsize=512)  # every frame shows the same values, which may be long
def _labels_and_details(
    values: tuple[str | None, ...], *, is_opened: bool
) -> list[tuple[str, str | None]]:
    """The label and the detail of each of a key's values."""
    lines = tuple(ABSENT if value is None else value_text(value) for value in values)
    labels = [clip(line, LONGEST_LABEL) for line in excerpts(lines, VISIBLE_LABEL)]
    details = _details([value for value in values if value is not None], is_opened=is_opened)
    return list(zip(labels, map(details.get, values), strict=True))


def _details(values: list[str], *, is_opened: bool) -> dict[str | None, str]:
    texts = tuple(value_text(value, indent=2) for value in values)
    details: dict[str | None, str] = {}
    for value, text, excerpt in zip(
        values, texts, excerpts(texts, LONGEST_DETAIL - 1), strict=True
    ):
        lines = [text]
        if len(value) > LONGEST_DETAIL and not is_opened:
            lines = [
                clip(excerpt, LONGEST_DETAIL),
                f"The whole value has {len(value):,} characters.",
            ]
        # Letters of different scripts may look the same, such as the Latin and the Cyrillic a.
        for position in first_differences(value, values):
            character = value[position : position + 1]
            if not character.isascii():
                lines.append(f"It differs at {value_text(character)} (U+{ord(character):04X}).")
        details[value] = "\n".join(lines)
    return details


def heading(keys: StoreKeys) -> str:
    """How many keys there are, and how many differ. text/views.js has the same words."""
    total = counted(len(keys.all), "key")
    count = len(keys.differing)
    if count and len(keys.all) == 1:
        return f"{total} differs"
    if count:
        return f"{count:,} of {total} {'differs' if count == 1 else 'differ'}"
    store_count = len(keys.standings) - len(keys.servers_in("crashed"))
    return f"{total}, all agree" if keys.all and store_count > 1 else total


def remark(keys: StoreKeys) -> str:
    """Sentences about the stores that are diverged, stale, outside the cluster or down, or ""."""
    sentences = []
    diverged_servers = keys.servers_in("diverged")
    if diverged_servers:
        have_same_lag = len({keys.standings[name].behind for name in diverged_servers}) == 1
        explanation = (
            "after the same number of entries" if have_same_lag else "by more than their lag"
        )
        sentences.append(f"The stores of {join_with_and(diverged_servers)} differ {explanation}.")
    stale_servers = keys.servers_in("stale")
    if stale_servers:
        lags = {keys.standings[name].behind for name in stale_servers}
        entries = counted(max(lags), "entry", "entries")
        lag = entries if len(lags) == 1 else f"up to {entries}"
        verb = "has" if len(stale_servers) == 1 else "have"
        sentences.append(f"{join_with_and(stale_servers)} {verb} not applied {lag}.")
    if keys.outsiders:
        status = "is not a member" if len(keys.outsiders) == 1 else "are not members"
        sentences.append(f"{join_with_and(keys.outsiders)} {status}.")
    crashed_servers = keys.servers_in("crashed")
    if crashed_servers:
        verb = "is" if len(crashed_servers) == 1 else "are"
        sentences.append(f"{join_with_and(crashed_servers)} {verb} down, with no store.")
    return " ".join(sentences)

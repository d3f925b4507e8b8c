"""Where each text of the stores' table stands in a plot or a static picture, in characters.

views/stores/store_layout.js follows the same rules in pixels, which only a browser knows.
"""

from collections.abc import Iterator
from itertools import islice
from typing import Literal, TypeAlias

from msgspec import Struct

from raftcore._support.natural_order import natural_sort_key
from raftcore.checks.format import counted
from widgets.models.store_rows import SHORT_ABSENT, KeyRow, StoreValue, key_row, server_labels
from widgets.models.stores import StoreKeys
from widgets.text.format import fit, shorten, text_width

HAS = "\N{BLACK CIRCLE}"
LACKS = "\N{WHITE CIRCLE}"
NO_STORE = "\N{MULTIPLICATION SIGN}"

NARROWEST_KEY = 9
NARROWEST_CELL = 5
"""The least width of a server's column that has values instead of dots."""
WIDEST_CELL = 20
KEY_AND_VALUE = 26
"""The width that keys and values need before the servers' names are written in full."""
LONGEST_HOVER = 50

Mark: TypeAlias = Literal["plain", "strong", "soft", "stale", "diverged"]
MARKS: dict[str, Mark] = {
    "current": "strong",
    "behind": "soft",
    "stale": "stale",
    "diverged": "diverged",
}


class StoreText(Struct, frozen=True):
    """A text in a line of the table. One that has a `server` is centred in that one's column."""

    left: int
    right: int
    text: str
    mark: Mark
    server: str = ""
    hover: str = ""


class StoreLayout:
    """The most important keys that fit into `width` characters and `height` lines.

    Attributes:
        headings: The name above each server's column.
        blocks: The lines of each key that is shown, in the order of the keys.
    """

    def __init__(self, keys: StoreKeys, width: int, height: int) -> None:
        ranked = [key_row(key, keys) for key in islice(keys.ranked(), height)]
        self._names = [row["key"] for row in ranked]
        self._width = width
        self._standings = keys.standings
        self._set_columns(ranked, len(keys.standings))
        self.headings = list(self._headings(keys))
        rows = self._fitting(ranked, height)
        has_room = sum(len(self._line_values(row, has_room=True)) for row in rows) <= height
        blocks = {row["key"]: list(self._lines(row, has_room=has_room)) for row in rows}
        for row in rows:
            free = height - sum(map(len, blocks.values()))
            blocks[row["key"]][1:1] = self._item_lines(row, free)
        self.blocks = {key: blocks[key] for key in sorted(blocks, key=natural_sort_key)}

    def _set_columns(self, rows: list[KeyRow], servers: int) -> None:
        key = max([NARROWEST_KEY, *(text_width(name) + 2 for name in self._names)])
        labels = [it["label"] for row in rows for it in row["values"] if it["detail"] is not None]
        value = max([NARROWEST_CELL, *(text_width(label) + 1 for label in labels)])
        self._is_wide = key + servers * value <= self._width
        if self._is_wide:
            self._cell = min((self._width - key) // servers, max(value, WIDEST_CELL))
            self._key_end = self._value_end = key
            return
        self._cell = 3 if self._width - 3 * servers >= KEY_AND_VALUE else 2
        room = self._width - servers * self._cell
        value += len(" (diverged)")
        self._key_end = min(key, max(room // 2, room - value))
        self._value_end = min(room, self._key_end + value)

    def _headings(self, keys: StoreKeys) -> Iterator[StoreText]:
        for place, (name, standing) in enumerate(keys.standings.items()):
            labels = server_labels(name, keys)
            label = next((it for it in labels if len(it) < self._cell), labels[-1])
            left = self._value_end + place * self._cell
            mark: Mark = "diverged" if standing.condition == "diverged" else "soft"
            yield StoreText(left, left + self._cell, label, mark, name)

    def _fitting(self, ranked: list[KeyRow], height: int) -> list[KeyRow]:
        for count, row in enumerate(ranked):
            height -= len(self._line_values(row, has_room=False))
            if height < 0 and count:
                return ranked[:count]
        return ranked

    def _line_values(self, row: KeyRow, *, has_room: bool) -> list[StoreValue]:
        """The values that get a line. A stale "not set" gets one only if there is room."""
        if self._is_wide:
            return row["values"][:1]
        values = [it for it in row["values"] if it["condition"] != "behind"]
        if has_room:
            return values
        return [it for it in values if it["condition"] != "stale" or it["detail"] is not None]

    def _lines(self, row: KeyRow, *, has_room: bool) -> Iterator[list[StoreText]]:
        for value in self._line_values(row, has_room=has_room):
            line = list(self._cells(row, value))
            if not self._is_wide:
                line.append(self._value(row, value))
            if value["condition"] == "current":
                key = fit(row["key"], self._key_end - 1, self._names)
                hover = shorten(row["key"], LONGEST_HOVER, self._names)
                line.append(StoreText(0, self._key_end, key, "plain", hover=hover))
            yield line

    def _value(self, row: KeyRow, value: StoreValue) -> StoreText:
        condition = value["condition"]
        note = "" if condition == "current" else f" ({condition})"
        labels = [it["label"] for it in row["values"]]
        # A further line has no key, so a long value may begin in the keys' column.
        needed = text_width(value["label"] + note) + 1
        left = min(self._key_end, max(2, self._value_end - needed)) if note else self._key_end
        text = fit(value["label"], self._value_end - left - 1 - len(note), labels) + note
        hover = shorten(value["label"], LONGEST_HOVER, labels)
        return StoreText(left, self._value_end, text, MARKS[condition], hover=hover)

    def _cells(self, row: KeyRow, value: StoreValue) -> Iterator[StoreText]:
        labels = [it["label"] for it in row["values"]]
        for heading, number in zip(self.headings, row["cells"], strict=True):
            left, right, name = heading.left, heading.right, heading.server
            if number is None:
                yield StoreText(left, right, NO_STORE, "soft", name, f"{name} is down")
                continue
            own = row["values"][number]
            hover = f"{name}: {shorten(own['label'], LONGEST_HOVER, labels)}"
            if self._is_wide:
                condition = self._standings[name].condition if number else "current"
                mark = MARKS[condition] if len(labels) > 1 else "plain"
                is_too_wide = own["detail"] is None and len(own["label"]) >= self._cell
                label = SHORT_ABSENT if is_too_wide else own["label"]
                yield StoreText(left, right, label, mark, name, hover)
            else:
                mark = "plain" if own is value and len(labels) > 1 else "soft"
                yield StoreText(left, right, HAS if own is value else LACKS, mark, name, hover)

    def _item_lines(self, row: KeyRow, free: int) -> list[list[StoreText]]:
        """The items of a list or a dict that is too long for its line."""
        is_short = text_width(row["values"][0]["label"]) < self._value_end - self._key_end
        if self._is_wide or is_short or free < min(row["length"], 2):
            return []
        texts = row["items"][:free]
        if len(texts) < row["length"]:
            texts[-1] = f"and {counted(row['length'] - len(texts) + 1, 'more item', 'more items')}"
        return [
            [StoreText(2, self._width, fit(text, self._width - 3, texts), "plain")]
            for text in texts
        ]

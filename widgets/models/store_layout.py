"""Turns the stores of one moment into shapes, for plots and static pictures.

A key is written whole, and each of its lines has a value and a mark for each server. A wide picture
has several tables side by side. Only the keys that are shown are read.

A block is the part of a table for one key. Each value has a condition, such as "current" or "stale"
(store_rows.py), and the current value comes first.
"""

import re
from bisect import insort
from collections.abc import Iterator, Sequence
from itertools import chain, islice

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.natural_order import natural_sort_key
from raftcore.statemachine.display_text import excerpts, key_text
from raftcore.vocabulary.wording import counted
from widgets.models.shapes import (
    MARGIN_PX,
    VALUE_LINES,
    Box,
    Disc,
    Picture,
    Shape,
    Space,
    Text,
)
from widgets.models.store_rows import (
    HAS_VALUE,
    NO_KEY,
    OTHER_VALUE,
    KeyRow,
    StoreValue,
    heading,
    key_row,
    remark,
)
from widgets.models.stores import StoreKeys

LEGEND = f"{HAS_VALUE} has this value, {OTHER_VALUE} another, {NO_KEY} not set"

KEYS_SHARE = 0.8
"""The keys' column takes at most this share of the width for keys and values."""
MIN_KEYS_EM = 4.5
GAP_PX = 8
NARROW_TEXT_EM = 18
"""With less width for keys and values, the servers are headed by their numbers alone."""
TABLE_TEXT_EM = 24
"""The width for keys and values that each of several tables needs."""
TABLE_GAP_PX = 24
PADDING_PX = 4
DOT_EM = 0.3
NOTE_LINES = 2
"""The number of lines reserved for the notes. If they need more, keys are removed."""

SHORTEST_LINE = 10
"""A line of a table that is not narrow has room for this many characters of a value."""
HOVER_LINES = 8
# A line of a tooltip: up to 60 characters that end with a whole word, or else exactly 60.
_HOVER_LINE = re.compile(r".{1,60}(?: |$)|.{60}", re.MULTILINE)


class Block(Struct, frozen=True):
    """A key and its values.

    Attributes:
        texts: The texts of each value that has a line, by its position in the row.
            They are placed from the block's top left corner.
        lines: The total number of lines.
    """

    row: KeyRow
    texts: dict[int, list[Text]]
    lines: int


class StoreLayout:
    """Lays out as many of `chosen_keys` as fit; by default, the keys that differ or changed last.

    Attributes:
        keys: The keys that are shown, in their natural order.
    """

    def __init__(
        self, stores: StoreKeys, space: Space, chosen_keys: Sequence[str] | None = None
    ) -> None:
        self._stores = stores
        self._space = space
        is_any_running = len(stores.servers_in("crashed")) < len(stores.standings)
        if not is_any_running:  # the values are unknown, not absent
            chosen_keys = None
        self._chosen_keys = chosen_keys
        self._set_columns()
        self._lines_per_table = max(
            space.lines_beside((1 + NOTE_LINES) * space.line_px + PADDING_PX), 1
        )
        self._keys_px = self._key_column_px()
        if chosen_keys and space.height_px is None:
            self._lines_per_table = sum(self._block(key).lines for key in chosen_keys)
        blocks = self._fitting_blocks()
        self.picture = self._draw(blocks)
        # The notes may need more lines than were reserved, so drop keys until the picture fits.
        while space.height_px and len(blocks) > 1 and self.picture.height > space.height_px:
            blocks.pop()
            self.picture = self._draw(blocks)
        self.keys = sorted((block.row["key"] for block in blocks), key=natural_sort_key)

    def _set_columns(self) -> None:
        """Set the servers' headings, the number of tables, and the widths of their parts."""
        space = self._space
        self._headings = list(self._stores.standings)
        if space.inner_px - self._dots_px() < NARROW_TEXT_EM * space.text_px:
            self._headings = [name.removeprefix("S") for name in self._headings]
        needed_px = TABLE_TEXT_EM * space.text_px + self._dots_px() + TABLE_GAP_PX
        self._table_count = max(int((space.inner_px + TABLE_GAP_PX) // needed_px), 1)
        self._table_px = (space.inner_px + TABLE_GAP_PX) / self._table_count - TABLE_GAP_PX
        self._column_px = self._dots_px() / len(self._headings)
        self._text_px = self._table_px - self._dots_px()
        self._indented_px = self._text_px - PADDING_PX - space.text_px

    def _dots_px(self) -> float:
        return len(self._headings) * (max(map(self._space.measure, self._headings)) + PADDING_PX)

    def _key_column_px(self) -> float:
        keys = islice(_unique(self._candidates()), self._lines_per_table * self._table_count)
        widths = (PADDING_PX + self._space.measure(key_text(key, None)) + GAP_PX for key in keys)
        fitting_widths = (width for width in widths if width <= KEYS_SHARE * self._text_px)
        return max([MIN_KEYS_EM * self._space.text_px, *fitting_widths])

    # ---- which keys

    def _candidates(self) -> Iterator[str]:
        """The keys, the most important first. Some are repeated."""
        if self._chosen_keys:
            return iter(self._chosen_keys)
        stores = self._stores
        differing_keys = chain(filter(stores.differs, stores.recent), stores.differing)
        return chain(stores.urgent, differing_keys, stores.recent, stores.all)

    def _fitting_blocks(self) -> list[Block]:
        """The blocks that fit, the most important first. The first is shown in any case."""
        capacity = self._lines_per_table * self._table_count
        blocks: list[Block] = []
        sorted_blocks: list[Block] = []
        has_omitted_difference = False
        for key in islice(_unique(self._candidates()), capacity):
            differs = self._stores.differs(key)
            if has_omitted_difference and not differs and not self._chosen_keys:
                continue  # showing a key that agrees would suggest that no difference is left out
            block = self._block(key)
            insort(sorted_blocks, block, key=_order)
            fits = (
                block.lines <= self._lines_per_table
                and len(self._split_into_tables(sorted_blocks)) <= self._table_count
            )
            if blocks and not fits:
                sorted_blocks.remove(block)
                has_omitted_difference = has_omitted_difference or differs
            else:
                blocks.append(block)
        return blocks

    def _split_into_tables(self, blocks: list[Block]) -> list[list[Block]]:
        """The blocks, divided among as many tables as they need."""
        tables: list[list[Block]] = []
        free_lines = 0
        for block in blocks:
            if block.lines > free_lines:
                tables.append([])
                free_lines = self._lines_per_table
            tables[-1].append(block)
            free_lines -= block.lines
        return tables

    def _block(self, key: str) -> Block:
        """A key's block. Its values get fewer lines if it would take most of the others' room."""
        row = key_row(key, self._stores)
        block = self._block_with(row, VALUE_LINES)
        # In a narrow table, fewer lines would show too little of a value.
        is_narrow = self._text_px < NARROW_TEXT_EM * self._space.text_px
        if self._chosen_keys or is_narrow or len(self._stores.all) == 1:
            return block
        beginnings = {value["label"][:SHORTEST_LINE] for value in row["values"]}
        # Values that begin alike may need a second line to show where they differ.
        min_lines = 1 if len(beginnings) == len(row["values"]) else 2
        for value_lines in reversed(range(min_lines, VALUE_LINES)):
            if 2 * block.lines > self._lines_per_table * self._table_count:
                block = self._block_with(row, value_lines)
        return block

    def _block_with(self, row: KeyRow, value_lines: int) -> Block:
        texts = {}
        lines = 0
        for number, label in self._labels(row, value_lines).items():
            if number:
                line_texts = self._other_value(row["values"][number], label, value_lines)
            else:
                line_texts = self._key_and_value(row, label, value_lines)
            # If stores have diverged, the first value is no more right than the others.
            look = row["values"][number]["condition"] if number else row["look"]
            if look == "different":
                line_texts = [replace(text, colour="bad") for text in line_texts]
            middle = (lines + 0.5) * self._space.line_px
            texts[number] = [replace(text, y=middle + text.y) for text in line_texts]
            lines += len({text.y for text in line_texts})
        return Block(row, texts, lines)

    def _key_and_value(self, row: KeyRow, label: str, value_lines: int) -> list[Text]:
        """A key with its current value beside or below it. The first line is at y = 0."""
        space = self._space
        size = space.text_px
        is_bold = row["look"] != "plain"
        key_lines = space.wrap(row["label"], self._text_px - 2 * PADDING_PX)
        texts = [
            Text(PADDING_PX, line * space.line_px, size, words)
            for line, words in enumerate(key_lines)
        ]
        left = self._value_left(
            row["label"], space.measure("", label) if is_bold else space.measure(label)
        )
        parts = space.cut(label, self._indented_px, value_lines, is_bold=is_bold)
        for line, part in enumerate(parts, start=0 if left else len(key_lines)):
            words, strong = ("", part) if is_bold else (part, "")
            texts.append(Text(left or size, line * space.line_px, size, words, strong))
        return texts

    def _other_value(self, value: StoreValue, label: str, value_lines: int) -> list[Text]:
        """A word such as "stale", and then the value. The first line is at y = 0."""
        space = self._space
        size = space.text_px
        reason = value["condition"]
        left = self._value_left(reason, space.measure(label))
        if left:
            return [
                Text(left - GAP_PX, 0, size, reason, colour="soft", anchor="end"),
                Text(left, 0, size, label, colour="soft"),
            ]
        parts = space.cut(f"{reason}: {label}", self._indented_px, value_lines)
        return [
            Text(size, line * space.line_px, size, part, colour="soft")
            for line, part in enumerate(parts)
        ]

    def _value_left(self, name: str, value_px: float) -> float | None:
        """The place nearest to the values' column at which a value fits after `name`, if any."""
        min_left = PADDING_PX + self._space.measure(name) + GAP_PX
        max_left = self._text_px - PADDING_PX - value_px
        return max(min_left, min(self._keys_px, max_left)) if min_left <= max_left else None

    def _labels(self, row: KeyRow, value_lines: int) -> dict[int, str]:
        """The labels of the values that get a line. Long ones are cut to show where they differ."""
        labels = {
            number: value["label"]
            for number, value in enumerate(row["values"])
            if row["marks"][number]
        }
        if len(labels) == 1:
            return labels
        # For each label that must be cut, the number of its characters that fit.
        lengths = []
        for number, label in labels.items():
            prefix = f"{row['values'][number]['condition']}: " if number else ""
            text = prefix + label
            visible_text = "".join(
                self._space.cut(text, self._indented_px, value_lines, is_bold=not number)
            )
            if visible_text != text:
                lengths.append(max(len(visible_text) - len(prefix) - len("…"), 0))
        if not lengths:
            return labels
        return dict(zip(labels, excerpts(tuple(labels.values()), min(lengths)), strict=True))

    # ---- shapes

    def _draw(self, blocks: list[Block]) -> Picture:
        space = self._space
        shapes: list[Shape] = []
        if blocks:
            (words,) = space.cut(heading(self._stores), self._indented_px, 1)
            shapes.append(
                Text(MARGIN_PX + PADDING_PX, space.line_px / 2, space.text_px, words, colour="soft")
            )
        bottom = 0
        for table_number, table in enumerate(self._split_into_tables(sorted(blocks, key=_order))):
            left = MARGIN_PX + table_number * (self._table_px + TABLE_GAP_PX)
            shapes += self._server_headings(left)
            top = space.line_px
            for block in table:
                shapes += self._block_shapes(block, left, top)
                top += block.lines * space.line_px
            bottom = max(bottom, top + PADDING_PX)
        sentences = [self._omission_note(blocks), remark(self._stores)]
        notes = space.notes([" ".join(sentences).strip(), LEGEND if blocks else ""], bottom)
        height = bottom + len(notes) * space.line_px
        return Picture("kvStore", space.width_px, height, [*shapes, *notes])

    def _column_middle(self, left: float, column: int) -> float:
        return left + self._text_px + (column + 0.5) * self._column_px

    def _server_headings(self, left: float) -> Iterator[Text]:
        space = self._space
        for column, standing in enumerate(self._stores.standings.values()):
            x = self._column_middle(left, column)
            colour = "bad" if standing.condition == "diverged" else "soft"
            words = self._headings[column]
            yield Text(x, space.line_px / 2, space.text_px, words, colour=colour, anchor="middle")

    def _block_shapes(self, block: Block, left: float, top: float) -> Iterator[Shape]:
        size = self._space.text_px
        line_px = self._space.line_px
        yield Box(left, top, self._table_px, 1, "line")
        if block.row["look"] != "plain":
            yield Box(left, top, self._table_px, block.lines * line_px, "shade")
        for number, texts in block.texts.items():
            yield from (replace(text, x=left + text.x, y=top + text.y) for text in texts)
            y = top + texts[0].y
            height = texts[-1].y - texts[0].y + line_px
            hover = _hover(block.row["values"][number])
            yield Box(left, y - line_px / 2, self._text_px, height, "none", hover=hover)
            for column, mark in enumerate(block.row["marks"][number]):
                x = self._column_middle(left, column)
                if mark in (HAS_VALUE, OTHER_VALUE):
                    yield Disc(x, y, DOT_EM * size, "soft", is_filled=mark == HAS_VALUE)
                else:
                    yield Text(x, y, size, mark, colour="soft", anchor="middle")

    def _omission_note(self, blocks: list[Block]) -> str:
        """How many keys are not shown, and how many of those differ between servers."""
        stores = self._stores
        if not blocks:
            return "No running server has a key."
        shown_keys = [block.row["key"] for block in blocks]
        omitted_count = len(stores.all) - sum(map(stores.has, shown_keys))
        differing_count = len(stores.differing) - sum(map(stores.differs, shown_keys))
        verb = "differs" if differing_count == 1 else "differ"
        verdict = f", of which {differing_count:,} {verb}" if differing_count else ""
        return f"{counted(omitted_count, 'more key')}{verdict}." if omitted_count else ""


def _hover(value: StoreValue) -> str:
    """A value's detail, or its label if the detail has more lines than a plot has room for."""
    text = value["detail"] or value["label"]
    lines = _HOVER_LINE.findall(text)
    if len(lines) > HOVER_LINES:
        lines = _HOVER_LINE.findall(value["label"])
    return "\n".join(lines)


def _order(block: Block) -> tuple[str, str]:
    return natural_sort_key(block.row["key"])


def _unique(keys: Iterator[str]) -> Iterator[str]:
    seen_keys = set()
    for key in keys:
        if key not in seen_keys:
            seen_keys.add(key)
            yield key

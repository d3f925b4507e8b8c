"""Turns the stores of one moment into shapes, for plots and static pictures.

A key is written whole. Its values stand in the columns of store_columns.py. If some don't fit
there, all differing keys are stacked, and come first. A wide picture has several tables side by
side. Only the keys that are shown are read.

A block is the part of a table for one key. A `number` is a position in the values of its row.
"""

import re
from bisect import insort
from collections.abc import Iterator, Sequence
from itertools import chain, groupby, islice

from msgspec import Struct

from raftcore._support.natural_order import natural_sort_key
from raftcore.statemachine.display_text import excerpts, key_text
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.wording import counted
from widgets.view_data.shapes import (
    MARGIN_PX,
    VALUE_LINES,
    Box,
    Colour,
    Picture,
    Shape,
    Space,
    Text,
)
from widgets.views.stores.constants import (
    AGREEMENT,
    KEY_HEADING,
    MAX_LISTED_SERVERS,
    NEWEST_HEADING,
    NO_KEYS,
    SAME,
    SOME_HIDDEN_DIFFER,
    STALE,
    TITLE,
)
from widgets.views.stores.store_columns import store_columns
from widgets.views.stores.store_rows import KeyRow, StoreValue, heading, key_row, remark
from widgets.views.stores.stores import StoreKeys

KEYS_SHARE = 0.55
"""The keys' column takes at most this share of a table's width."""
MIN_KEYS_EM = 6
MIN_COLUMN_EM = 5
NARROW_TABLE_EM = 24
TABLE_EM = 34
"""The width that each of several tables needs."""
TABLE_GAP_PX = 24
PADDING_PX = 4
NOTE_LINES = 2
"""The number of lines reserved for the notes. If they need more, keys are removed."""

SHORTEST_LINE = 10
"""A line of a table that is not narrow has room for this many characters of a value."""
HOVER_LINES = 8
# A line of a tooltip: up to 60 characters that end with a whole word, or else exactly 60.
_HOVER_LINE = re.compile(r".{1,60}(?: |$)|.{60}", re.MULTILINE)


class Cell(Struct, frozen=True):
    """A value in a block, placed from the block's top left corner.

    Attributes:
        parts: The text on each of its lines.
        holders: The servers that are named before the value, or "".
    """

    number: int
    left: float
    width: float
    line: int
    parts: list[str]
    holders: str = ""


class Block(Struct, frozen=True):
    """A key and its values."""

    row: KeyRow
    key_lines: list[str]
    cells: list[Cell]

    @property
    def lines(self) -> int:
        return max(cell.line + len(cell.parts) for cell in self.cells)

    @property
    def differs(self) -> bool:
        return len({cell.number for cell in self.cells}) > 1

    @property
    def is_stacked(self) -> bool:
        return bool(self.cells[0].holders)


class StorePictureLayout:
    """Lays out as many of `chosen_keys` as fit; by default, the keys that differ or changed last.

    Attributes:
        keys: The keys that are shown, in their natural order.
        is_stacked: Whether labels replace the headings. `was_stacked` keeps it so until the stores
            agree, or a playing plot would flip with the length of each new value.
    """

    def __init__(
        self,
        stores: StoreKeys,
        space: Space,
        chosen_keys: Sequence[str] | None = None,
        *,
        is_busy: bool = False,
        was_stacked: bool = False,
    ) -> None:
        self._stores = stores
        self._space = space
        self._is_busy = is_busy
        if not stores.groups:  # no server runs, so the values are unknown, not absent
            chosen_keys = None
        self._chosen_keys = chosen_keys
        spaced_px = space.inner_px + TABLE_GAP_PX
        self._table_count = max(int(spaced_px // (TABLE_EM * space.text_px + TABLE_GAP_PX)), 1)
        self._table_px = spaced_px / self._table_count - TABLE_GAP_PX
        note_lines = 1 if space.has_brief_notes else NOTE_LINES
        self._lines_per_table = max(
            space.lines_beside((1 + note_lines) * space.line_px + PADDING_PX), 1
        )
        self._keys_px = self._key_column_px()
        self._columns = self._fitting_columns()
        self._column_px = (self._table_px - self._keys_px) / max(len(self._columns), 1)
        if chosen_keys and space.height_px is None:
            self._lines_per_table = sum(self._block(key).lines for key in chosen_keys)
        blocks = self._fitting_blocks()
        wrapped_blocks = list(map(self._wrapped_block, blocks))
        stays_stacked = was_stacked and len(self._columns) > 1
        self.is_stacked = stays_stacked or any(block.is_stacked for block in wrapped_blocks)
        blocks = self._aligned_blocks(blocks) if self.is_stacked else wrapped_blocks
        self.picture = self._draw(blocks)
        # The notes may need more lines than were reserved, so drop keys until the picture fits.
        while space.height_px and len(blocks) > 1 and self.picture.height > space.height_px:
            blocks.pop()
            self.picture = self._draw(blocks)
        self.keys = sorted((block.row["key"] for block in blocks), key=natural_sort_key)

    # ---- columns

    def _key_column_px(self) -> float:
        keys = islice(_unique(self._candidates()), self._lines_per_table * self._table_count)
        widths = (self._padded_px(key_text(key, None)) for key in keys)
        fitting_widths = (width for width in widths if width <= KEYS_SHARE * self._table_px)
        return max([MIN_KEYS_EM * self._space.text_px, *fitting_widths])

    def _padded_px(self, words: str, strong: str = "") -> float:
        return self._space.measure(words, strong) + 2 * PADDING_PX

    def _fitting_columns(self) -> list[list[ServerId]]:
        """The servers of each column. The last groups share one if there are too many."""
        groups = [
            group or [NEWEST_HEADING]
            for group in store_columns(self._stores, is_busy=self._is_busy)
        ]
        values_px = self._table_px - self._keys_px
        count = max(int(values_px // (MIN_COLUMN_EM * self._space.text_px)), 2)
        if len(groups) <= count:
            return groups
        return [*groups[: count - 1], list(chain(*groups[count - 1 :]))]

    def _column_left(self, column: int) -> float:
        return self._keys_px + column * self._column_px

    def _names(self, group: list[ServerId]) -> str:
        """Such as "S1 S2 S5"."""
        servers = self._stores.standings
        words = [NEWEST_HEADING] if NEWEST_HEADING in group else []
        is_numbered = all(name == f"S{number}" for number, name in enumerate(servers, 1))
        for is_in_group, neighbours in groupby(servers, key=lambda name: name in group):
            names = list(neighbours) if is_in_group else []
            has_middle = bool(names[1:-1])
            if has_middle and is_numbered and len(servers) > MAX_LISTED_SERVERS:
                names = [f"{names[0]}\N{EN DASH}{names[-1]}"]
            words += names
        return " ".join(words)

    def _label(self, group: list[ServerId]) -> str:
        """Such as "S4 S5 stale"."""
        is_stale = set(group) <= set(self._stores.servers_in("stale"))
        return f"{self._names(group)} {STALE}" if is_stale else self._names(group)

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
                and len(_split_into_tables(sorted_blocks, self._lines_per_table))
                <= self._table_count
            )
            if blocks and not fits:
                sorted_blocks.remove(block)
                has_omitted_difference = has_omitted_difference or differs
            else:
                blocks.append(block)
        return blocks

    def _tables(self, blocks: list[Block]) -> list[list[Block]]:
        """The blocks of each table, in order. The tables grow by the lines that stacking adds."""
        blocks = sorted(blocks, key=_order)
        if self.is_stacked:
            blocks.sort(key=self._all_servers_agree)
        lines = self._lines_per_table
        while len(tables := _split_into_tables(blocks, lines)) > self._table_count:
            lines += 1
        return tables

    def _all_servers_agree(self, block: Block) -> bool:
        """The cells can't tell, since a busy run leaves out the values of followers that lag."""
        return not self._stores.differs(block.row["key"])

    # ---- blocks

    def _row(self, key: str) -> KeyRow:
        """The row as it is shown. In a busy run, the columns may have only one of its values."""
        row = key_row(key, self._stores)
        differs = len(self._holders(row, *self._columns)) > 1
        for value in row["values"]:
            if differs:
                value["label"] = value["brief"] or value["label"]
            else:
                value["is_bold"] = False
        return row

    def _block(self, key: str) -> Block:
        """The key on its own, before the table has chosen between columns and stacked rows."""
        row = self._row(key)
        key_lines = self._space.wrap(row["label"], self._table_px - 2 * PADDING_PX)
        cells = self._cells_in_columns(row, key_lines) or self._merged_cells(row, key_lines)
        return Block(row, key_lines, cells) if cells else self._stacked_block(row, key_lines)

    def _wrapped_block(self, block: Block) -> Block:
        """The block in columns, if its values can wrap there."""
        if not block.is_stacked:
            return block
        cells = self._cells_in_columns(block.row, block.key_lines, VALUE_LINES)
        return Block(block.row, block.key_lines, cells) if cells else block

    def _aligned_blocks(self, blocks: list[Block]) -> list[Block]:
        """The blocks of a stacked table, whose labels have one width."""
        labels = [
            f"{self._label(group)}:"
            for block in blocks
            if block.differs
            for group in self._holders(block.row, *self._columns).values()
        ]
        labels_px = max(map(self._padded_px, labels), default=0)
        aligned_blocks = []
        for block in blocks:
            row, key_lines = block.row, block.key_lines
            if block.differs:
                aligned_blocks.append(self._stacked_block(row, key_lines, labels_px))
            else:
                aligned_blocks.append(Block(row, key_lines, block.cells[:1]))
        return aligned_blocks

    def _holders(self, row: KeyRow, *groups: list[ServerId]) -> dict[int, list[ServerId]]:
        """The servers of these groups, by the number of their value."""
        numbers = dict(zip(self._stores.standings, row["cells"], strict=True))
        holders: dict[int, list[ServerId]] = {}
        for name in chain(*groups):
            number = numbers.get(name) or 0  # NEWEST_HEADING has the first value
            holders.setdefault(number, []).append(name)
        return holders

    def _value_px(self, value: StoreValue) -> float:
        label = value["label"]
        return self._padded_px("", label) if value["is_bold"] else self._padded_px(label)

    def _cells_in_columns(self, row: KeyRow, key_lines: list[str], lines: int = 1) -> list[Cell]:
        """A cell for each column, or none if they don't fit in this many lines."""
        is_beside_key = self._padded_px(key_lines[-1]) <= self._keys_px
        line = len(key_lines) - 1 if is_beside_key else len(key_lines)
        cells = []
        for column, group in enumerate(self._columns):
            number, *other_numbers = self._holders(row, group)
            value = row["values"][number]
            parts = self._column_lines(value, lines)
            if other_numbers or not parts:
                return []
            left = self._column_left(column)
            cells.append(Cell(number, left, self._column_px, line, parts))
        return cells

    def _column_lines(self, value: StoreValue, lines: int) -> list[str]:
        """The value's lines in a column, or none if it needs more or a word would be split."""
        if self._value_px(value) <= self._column_px:
            return [value["label"]]
        if lines == 1:
            return []
        width = self._column_px - 2 * PADDING_PX
        parts = self._space.wrap(value["label"], width, is_bold=value["is_bold"])
        has_whole_words = " ".join(parts).split() == value["label"].split()
        return parts if has_whole_words and len(parts) <= lines else []

    def _merged_cells(self, row: KeyRow, key_lines: list[str]) -> list[Cell]:
        """One cell across all columns, or none unless they agree and it fits beside the key."""
        value = row["values"][0]
        left = min(self._keys_px, self._table_px - self._value_px(value))
        if len(self._holders(row, *self._columns)) > 1 or self._padded_px(key_lines[-1]) > left:
            return []
        return [Cell(0, left, self._table_px - left, len(key_lines) - 1, [value["label"]])]

    def _stacked_block(self, row: KeyRow, key_lines: list[str], labels_px: float = 0) -> Block:
        """The values get fewer lines if the block would take most of the others' room."""
        block = self._stack(row, key_lines, VALUE_LINES, labels_px)
        # In a narrow table, fewer lines would show too little of a value.
        is_narrow = self._table_px < NARROW_TABLE_EM * self._space.text_px
        if self._chosen_keys or is_narrow or len(self._stores.all) == 1:
            return block
        beginnings = {value["label"][:SHORTEST_LINE] for value in row["values"]}
        # Values that begin alike may need a second line to show where they differ.
        min_lines = 1 if len(beginnings) == len(row["values"]) else 2
        for value_lines in reversed(range(min_lines, VALUE_LINES)):
            if 2 * block.lines > self._lines_per_table * self._table_count:
                block = self._stack(row, key_lines, value_lines, labels_px)
        return block

    def _stack(
        self, row: KeyRow, key_lines: list[str], value_lines: int, labels_px: float
    ) -> Block:
        """Each value once, below the key. If there are several, their servers stand before them."""
        holders = self._holders(row, *self._columns)
        prefixes = [""]
        if len(holders) > 1:
            # Keys are chosen before the labels have a width, and "stale" must not keep one out.
            describe = self._label if labels_px else self._names
            prefixes = [f"{describe(group)}:" for group in holders.values()]
        left = labels_px or max(map(self._padded_px, prefixes))
        width = self._table_px - left
        values = [row["values"][number] for number in holders]
        texts = self._cut_values(values, width - 2 * PADDING_PX, value_lines)
        cells = []
        line = len(key_lines)
        for number, prefix, parts in zip(holders, prefixes, texts, strict=True):
            cells.append(Cell(number, left, width, line, parts, prefix))
            line += len(parts)
        return Block(row, key_lines, cells)

    def _cut_values(self, values: list[StoreValue], width: float, lines: int) -> list[list[str]]:
        """The lines of each value. Long ones are cut to show where they differ."""

        def cut(value: StoreValue, label: str) -> list[str]:
            return self._space.cut(label, width, lines, is_bold=value["is_bold"])

        labels = tuple(value["label"] for value in values)
        visible_texts = ["".join(parts) for parts in map(cut, values, labels)]
        cut_lengths = [len(text) - len("…") for text in visible_texts if text not in labels]
        if cut_lengths:
            labels = excerpts(labels, min(cut_lengths))
        return list(map(cut, values, labels))

    # ---- shapes

    def _draw(self, blocks: list[Block]) -> Picture:
        space = self._space
        shapes: list[Shape] = []
        bottom = 0.0
        for table_number, table in enumerate(self._tables(blocks)):
            left = MARGIN_PX + table_number * (self._table_px + TABLE_GAP_PX)
            top = 0.0
            if not self.is_stacked:
                headings = [*self._texts([KEY_HEADING], left, 0, "soft"), *self._headings(left)]
                shapes += headings
                top = max(text.y for text in headings) + space.line_px / 2
            first_equal = next(filter(self._all_servers_agree, table), None)
            for block in table:
                if self.is_stacked and block is first_equal:
                    shapes += self._texts([AGREEMENT], left, top, "soft")
                    top += space.line_px
                shapes += self._block_shapes(block, left, top)
                top += block.lines * space.line_px
            bottom = max(bottom, top + PADDING_PX)
        count = f"{heading(self._stores, is_busy=self._is_busy)}." if blocks else ""
        counts = f"{count} {self._omission_note(blocks)}".strip()
        notes = space.notes([counts, remark(self._stores)], bottom)
        height = bottom + len(notes) * space.line_px
        return Picture(TITLE, space.width_px, height, [*shapes, *notes])

    def _texts(
        self, lines: list[str], left: float, top: float, colour: Colour, *, is_bold: bool = False
    ) -> Iterator[Text]:
        space = self._space
        for line, text in enumerate(lines):
            y = top + (line + 0.5) * space.line_px
            words, strong = ("", text) if is_bold else (text, "")
            yield Text(left + PADDING_PX, y, space.text_px, words, strong, colour)

    def _headings(self, left: float) -> Iterator[Text]:
        diverged_servers = set(self._stores.servers_in("diverged"))
        for column, group in enumerate(self._columns):
            lines = self._space.wrap(self._label(group), self._column_px - PADDING_PX)
            colour = "bad" if diverged_servers.issuperset(group) else "ink"
            yield from self._texts(lines, left + self._column_left(column), 0, colour)

    def _block_shapes(self, block: Block, left: float, top: float) -> Iterator[Shape]:
        line_px = self._space.line_px
        yield Box(left, top, self._table_px, 1, "line")
        yield from self._texts(block.key_lines, left, top, "ink")
        for cell in block.cells:
            value = block.row["values"][cell.number]
            x = left + cell.left
            y = top + cell.line * line_px
            # If stores have diverged, the first value is no more right than the others.
            fill = "shade" if cell.number or value["is_disputed"] else "none"
            colour = "bad" if value["is_disputed"] else "ink"
            height = len(cell.parts) * line_px
            yield Box(x, y + 1, cell.width - 1, height - 1, fill, hover=_hover(value))
            if cell.holders:
                yield from self._texts([cell.holders], left, y, "soft")
            yield from self._texts(cell.parts, x, y, colour, is_bold=value["is_bold"])
        yield from self._agreement_note(block, left, top)

    def _agreement_note(self, block: Block, left: float, top: float) -> Iterator[Text]:
        """After a value that is written once for several columns, or the last would look empty."""
        if len(block.cells) > 1 or len(self._columns) == 1 or self._is_busy or self.is_stacked:
            return
        (cell,) = block.cells
        x = cell.left + self._value_px(block.row["values"][0])
        y = cell.line * self._space.line_px
        if x + self._padded_px(SAME) <= self._table_px:
            yield from self._texts([SAME], left + x, top + y, "soft")

    def _omission_note(self, blocks: list[Block]) -> str:
        """How many keys are not shown, and how many of those differ between servers."""
        stores = self._stores
        if not blocks:
            return NO_KEYS
        shown_keys = [block.row["key"] for block in blocks]
        omitted_count = len(stores.all) - sum(map(stores.has, shown_keys))
        differing_count = len(stores.differing) - sum(map(stores.differs, shown_keys))
        omission = counted(omitted_count, "key")
        if differing_count and not self._is_busy:
            verb = "differs" if differing_count == 1 else "differ"
            omission = SOME_HIDDEN_DIFFER.format(
                keys=omission, count=f"{differing_count:,}", verb=verb
            )
        return f"Not shown: {omission}." if omitted_count else ""


def _split_into_tables(blocks: list[Block], lines: int) -> list[list[Block]]:
    """The blocks, divided among as many tables of this height as they need."""
    tables: list[list[Block]] = []
    free_lines = 0
    for block in blocks:
        if block.lines > free_lines:
            tables.append([])
            free_lines = lines
        tables[-1].append(block)
        free_lines -= block.lines
    return tables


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

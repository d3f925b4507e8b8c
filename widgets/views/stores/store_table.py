"""The stores of one moment as a plain table of shapes, for plots and static pictures.

It has a row for each key, and the columns of store_columns.py. Texts wrap in their cells. Only the
keys that are shown are read.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import chain, islice

from msgspec import Struct

from raftcore._support.natural_order import natural_sort_key
from raftcore.texts.commands import server_ranges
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
    ALL_HIDDEN_DIFFER,
    EQUAL,
    KEY_HEADING,
    MAX_LISTED_SERVERS,
    NEWEST,
    NO_KEYS,
    SOME_HIDDEN_DIFFER,
    STALE,
    TITLE,
)
from widgets.views.stores.differing_words import Parts, clip_parts, shorten, slice_parts
from widgets.views.stores.store_columns import store_columns
from widgets.views.stores.store_rows import KeyRow, StoreValue, heading, key_row, remark
from widgets.views.stores.stores import StoreKeys

KEYS_SHARE = 0.45
"""Keys wrap if they need more than this share of the table's width."""
MIN_KEYS_EM = 6
PADDING_PX = 4
NOTE_LINES = 2
"""The number of lines reserved for the notes. If they need more, keys are removed."""

HOVER_LINES = 8
# A line of a tooltip: up to 60 characters that end with a whole word, or else exactly 60.
_HOVER_LINE = re.compile(r".{1,60}(?: |$)|.{60}", re.MULTILINE)


class Cell(Struct, frozen=True):
    """A value, with the parts of each of its lines. It has a `note` if it spans all columns."""

    value: StoreValue
    width: float
    lines: list[Parts]
    is_shaded: bool = False
    note: str = ""


class Row(Struct, frozen=True):
    """A key and its values."""

    key: str
    key_lines: list[Parts]
    cells: list[Cell]

    @property
    def line_count(self) -> int:
        return max(len(self.key_lines), *(len(cell.lines) for cell in self.cells))


class StoreTable:
    """Lays out as many of `chosen_keys` as fit; by default, the keys that differ or changed last.

    Attributes:
        keys: The keys that are shown, in their natural order.
    """

    def __init__(
        self,
        stores: StoreKeys,
        space: Space,
        chosen_keys: Sequence[str] | None = None,
        *,
        is_busy: bool = False,
    ) -> None:
        self._stores = stores
        self._space = space
        self._is_busy = is_busy
        self._columns = store_columns(stores, is_busy=is_busy)
        # If no server runs, the values are unknown, not absent.
        self._chosen_keys = chosen_keys if stores.groups else None
        note_lines = 1 if space.has_brief_notes else NOTE_LINES
        line_count = max(space.lines_beside((1 + note_lines) * space.line_px + PADDING_PX), 1)
        keys = self._chosen_keys or islice(_important_keys(stores), line_count)
        key_rows = [key_row(key, stores) for key in dict.fromkeys(keys)]
        widths = [self._padded_px(row["label"]) for row in key_rows]
        keys_px = max([MIN_KEYS_EM * space.text_px, *widths])
        self._keys_px = min(keys_px, KEYS_SHARE * space.inner_px)
        self._column_px = (space.inner_px - self._keys_px) / max(len(self._columns), 1)
        rows = list(map(self._row, key_rows))
        if not self._chosen_keys or space.height_px:
            rows = self._fitting_rows(rows, line_count)
        self.picture = self._draw(rows)
        # The notes may need more lines than were reserved, so drop keys until the picture fits.
        while space.height_px and len(rows) > 1 and self.picture.height > space.height_px:
            rows.pop()
            self.picture = self._draw(rows)
        self.keys = sorted((row.key for row in rows), key=natural_sort_key)

    def _fitting_rows(self, rows: list[Row], free_lines: int) -> list[Row]:
        """The rows that fit, the most important first. The first is shown in any case."""
        fitting_rows: list[Row] = []
        has_omitted_difference = False
        for row in rows:
            differs = self._stores.differs(row.key)
            if has_omitted_difference and not differs and not self._chosen_keys:
                continue  # showing a key that agrees would suggest that no difference is left out
            if fitting_rows and row.line_count > free_lines:
                has_omitted_difference = has_omitted_difference or differs
            else:
                fitting_rows.append(row)
                free_lines -= row.line_count
        return fitting_rows

    # ---- texts

    def _row(self, row: KeyRow) -> Row:
        key_lines: list[Parts] = [(line,) for line in self._wrap((row["label"],), self._keys_px)]
        number_by_server = dict(zip(self._stores.standings, row["cells"], strict=True))
        numbers = [(number_by_server[group[0]] or 0) if group else 0 for group in self._columns]
        if not any(numbers):
            return Row(row["key"], key_lines, self._equal_cells(row["values"][0]))
        is_brief = any(self._padded_px(it["label"]) > self._column_px for it in row["values"])
        cells = []
        for number in numbers:
            value = row["values"][number]
            lines = self._cut(
                (is_brief and value["brief_parts"]) or value["parts"], self._column_px
            )
            # If stores have diverged, the first value is no more right than the others.
            cells.append(Cell(value, self._column_px, lines, number > 0 or value["is_disputed"]))
        return Row(row["key"], key_lines, cells)

    def _equal_cells(self, value: StoreValue) -> list[Cell]:
        """A value in each column, or once across all of them if it is too long for one."""
        count = len(self._columns)
        if self._padded_px(value["label"]) <= self._column_px:
            return [Cell(value, self._column_px, [(value["label"],)]) for _ in range(count)]
        note = f"({EQUAL})" if count > 1 else ""
        width = count * self._column_px
        text_px = width - self._padded_px(note) if note else width
        lines = self._cut((value["brief_label"] or value["label"],), text_px)
        return [Cell(value, width, lines, note=note)]

    def _padded_px(self, words: str) -> float:
        return self._space.measure(words) + 2 * PADDING_PX

    def _wrap(self, parts: Parts, width_px: float) -> list[str]:
        """The lines of a text in a cell of this width. If any part is bold, all count as bold."""
        # The last term keeps a rounding error from wrapping the text that has set the width.
        room_px = width_px - 2 * PADDING_PX + 0.001
        return self._space.wrap("".join(parts), room_px, is_bold=any(parts[1::2]))

    def _cut(self, parts: Parts, width_px: float) -> list[Parts]:
        """The parts of each line of a value. A long one is cut to show where it differs."""
        texts = self._wrap(parts, width_px)
        if len(texts) > VALUE_LINES:
            parts = shorten(parts, sum(map(len, texts[:VALUE_LINES])))
            texts = self._wrap(parts, width_px)
        if len(texts) > VALUE_LINES:
            room_px = width_px - 2 * PADDING_PX
            texts = self._space.cut("".join(parts), room_px, VALUE_LINES, is_bold=any(parts[1::2]))
            parts = clip_parts(parts, sum(map(len, texts)) - len("…"))
            if "".join(parts) != "".join(texts):  # The difference needs more lines.
                texts = self._wrap(parts, width_px)
        lines = []
        start = 0
        for text in texts:
            lines.append(slice_parts(parts, start, start + len(text)))
            start += len(text)
        return lines

    def _label(self, group: list[ServerId]) -> str:
        """Such as "S4 S5 stale"."""
        stores = self._stores
        if not group:
            separate = [*stores.troubled_servers(), *stores.servers_in("crashed")]
            return f"{server_ranges(stores.standings.keys() - separate)} {NEWEST}"
        is_large = len(stores.standings) > MAX_LISTED_SERVERS
        names = server_ranges(group) if is_large else " ".join(group)
        return f"{names} {STALE}" if set(group) <= set(stores.servers_in("stale")) else names

    # ---- shapes

    def _draw(self, rows: list[Row]) -> Picture:
        space = self._space
        headings = list(self._headings()) if rows else []
        shapes: list[Shape] = [*headings]
        top = max((text.y + space.line_px / 2 for text in headings), default=0.0)
        for row in sorted(rows, key=lambda row: natural_sort_key(row.key)):
            shapes += self._row_shapes(row, top)
            top += row.line_count * space.line_px
        count = f"{heading(self._stores, is_busy=self._is_busy)}." if rows else ""
        counts = f"{count} {self._omission_note(rows)}".strip()
        notes = space.notes([counts, remark(self._stores)], top + PADDING_PX)
        height = top + PADDING_PX + len(notes) * space.line_px
        return Picture(TITLE, space.width_px, height, [*shapes, *notes])

    def _texts(
        self, lines: Sequence[Parts], left: float, top: float, colour: Colour
    ) -> Iterator[Text]:
        space = self._space
        for number, line in enumerate(lines):
            y = top + (number + 0.5) * space.line_px
            words, strong, *rest = (*line, "")
            yield Text(left + PADDING_PX, y, space.text_px, words, strong, colour, rest=tuple(rest))

    def _headings(self) -> Iterator[Text]:
        yield from self._texts([(KEY_HEADING,)], MARGIN_PX, 0, "soft")
        diverged_servers = set(self._stores.servers_in("diverged"))
        for column, group in enumerate(self._columns):
            lines = self._space.wrap(self._label(group), self._column_px - PADDING_PX)
            left = MARGIN_PX + self._keys_px + column * self._column_px
            colour = "bad" if group and diverged_servers.issuperset(group) else "soft"
            yield from self._texts([(line,) for line in lines], left, 0, colour)

    def _row_shapes(self, row: Row, top: float) -> Iterator[Shape]:
        yield Box(MARGIN_PX, top, self._space.inner_px, 1, "line")
        yield from self._texts(row.key_lines, MARGIN_PX, top, "ink")
        is_equal = not any(cell.is_shaded for cell in row.cells)
        height = row.line_count * self._space.line_px
        for column, cell in enumerate(row.cells):
            left = MARGIN_PX + self._keys_px + column * self._column_px
            fill = "shade" if cell.is_shaded else "none"
            is_repeat = is_equal and column > 0
            colour = "bad" if cell.value["is_disputed"] else "soft" if is_repeat else "ink"
            yield Box(left, top + 1, cell.width - 1, height - 1, fill, hover=_hover(cell.value))
            yield from self._texts(cell.lines, left, top, colour)
            if cell.note:
                note_left = left + cell.width - self._padded_px(cell.note)
                yield from self._texts([(cell.note,)], note_left, top, "soft")

    def _omission_note(self, rows: list[Row]) -> str:
        """How many keys are not shown, and how many of those differ between servers."""
        stores = self._stores
        if not rows:
            return NO_KEYS
        shown_keys = [row.key for row in rows]
        omitted_count = len(stores.all) - sum(map(stores.has, shown_keys))
        differing_count = len(stores.differing) - sum(map(stores.differs, shown_keys))
        omission = counted(omitted_count, "key")
        if differing_count and not self._is_busy:
            verb = "differs" if differing_count == 1 else "differ"
            wording = ALL_HIDDEN_DIFFER if differing_count == omitted_count else SOME_HIDDEN_DIFFER
            omission = wording.format(keys=omission, count=f"{differing_count:,}", verb=verb)
        return f"Not shown: {omission}." if omitted_count else ""


def _hover(value: StoreValue) -> str:
    """A value's detail, or its label if the detail has more lines than a plot has room for."""
    text = value["detail"] or value["label"]
    lines = _HOVER_LINE.findall(text)
    if len(lines) > HOVER_LINES:
        lines = _HOVER_LINE.findall(value["label"])
    return "\n".join(lines)


def _important_keys(stores: StoreKeys) -> Iterator[str]:
    """Each key once, the most important first."""
    differing_keys = chain(filter(stores.differs, stores.recent), stores.differing)
    seen_keys = set()
    for key in chain(stores.urgent, differing_keys, stores.recent, stores.all):
        if key not in seen_keys:
            seen_keys.add(key)
            yield key

"""Turns the logs of one moment into shapes, for plots and static pictures.

Each index has a column. While the whole log fits, the cells hold the commands. Otherwise a cell has
only its term, and a list below has the commands. Only the entries that are shown are read.

A line (`LogLine`) is one distinct entry, with the servers that hold it. In the list, a line may
wrap into several rows of text. Its fate says what will become of it, such as being overwritten.
"""

from collections.abc import Iterator
from functools import partial
from itertools import accumulate, groupby
from math import ceil

from msgspec.structs import replace

from raftcore.explain.fates import Fate
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Role
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import counted, join_with_and
from widgets.models.log_lines import LogLine, end_text, log_lines, loss_note
from widgets.models.logs import (
    LogSource,
    extent,
    first_conflicts,
    is_bookkeeping,
    is_figure,
    is_filler,
    log_source,
    newest_index,
    with_saved_logs,
)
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
from widgets.palette import term_colour, term_tint
from widgets.text.cluster_status import lacks_majority
from widgets.text.commands import cell_text, checksum_suffix, line_text
from widgets.text.format import clip

PADDING_PX = 3
"""The space between a text and the edge of its cell."""
GAP_PX = 6
"""The space between two texts, and above the list."""
BAR_PX = 3
NARROWEST_CELL_EM = 1.8
NOTES_EM = 50
"""Where the notes of the list end in a wide picture, so that they stay near their commands."""
CORNER_SCALE = 0.85
"""The size of the term in a cell's corner, relative to other text."""
FAINT_PERCENT = 12
"""The opacity of a cell that has an outline."""
LONGEST_HOVER = 100
COLUMNS_AHEAD = 5
"""How many columns follow the end of the most up-to-date log, if another log is longer."""
SHORTEST_BAND = 6
"""A band joins the cells of at least this many committed entries of one term."""
SHORT_LOG = 12
"""Logs up to this index, as in Figure 7, have no bands."""
LAGGING_COLUMNS = 8
"""A log that ends this many columns early says so. With fewer, the note would flicker."""
ROUND_LABEL_STEP = 5

SNAPSHOT = "snapshot"
STRUCK_FATES = (Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED)
DASH_LEGENDS = {
    LogSource.REPORTED: "dashed: not known to be committed",
    LogSource.SAVED: "dashed: saved, but not applied",
}
OUTLINE_LEGENDS = {
    "will be overwritten": "red: will be overwritten",
    "safe": "thick border: safe",
    "skipped": "thin border: skipped as a repeat",
}
"""The legend for each outline other than the dashes of an uncommitted entry."""
TITLES = {
    LogSource.REPORTED: "Logs",
    LogSource.SAVED: "Saved logs",
    LogSource.APPLIED: "Applied entries",
}


class LogLayout:
    """Lays out the logs with as many of `chosen_indexes` as fit, starting at the first.

    By default, it shows the indexes around the end of the most up-to-date log.

    Attributes:
        indexes: The indexes that have a column.
        has_commands: Whether the cells hold the commands.
        listed_lines: The lines in the list of commands below the logs.
    """

    def __init__(
        self, view: ClusterView, space: Space, chosen_indexes: range | None = None
    ) -> None:
        view = with_saved_logs(view)
        self._view = view
        self._space = space
        self._chosen_indexes = chosen_indexes
        self._held_indexes = extent(view)
        self._newest_index = newest_index(view)
        self._is_figure = is_figure(view)
        self._source = log_source(view)
        self._bar_name = "commit index" if self._source is LogSource.REPORTED else "last applied"
        servers = view.servers.values()
        self._latest_term = max(max(server.current_term, server.log.end[0]) for server in servers)
        self._status_left = (
            MARGIN_PX + max(space.measure("", server.id) for server in servers) + PADDING_PX
        )
        self._left = self._status_left + space.measure("halted") + PADDING_PX
        self._right = space.width_px - MARGIN_PX
        self._shrunk_indexes: set[Index] = set()
        """The columns that show only terms, to leave room for the commands of the others."""
        self._choose_columns()
        self._hovers = [_hover(line) for line in self._lines]
        self._row_px = round(2.5 * space.text_px) if self.has_commands else space.line_px + 1
        self.listed_lines: list[LogLine] = []
        self._value_lines = VALUE_LINES
        self.picture = self._draw()

    # ---- columns

    def _choose_columns(self) -> None:
        """Set `indexes`, `has_commands`, their lines, and the edges of their columns."""
        candidates = self._held_indexes
        if self._chosen_indexes:
            # Keep only the chosen indexes that some log holds.
            start = min(max(self._chosen_indexes.start, candidates.start), candidates.stop)
            candidates = range(start, max(min(self._chosen_indexes.stop, candidates.stop), start))
        term_px = self._space.measure(str(self._latest_term)) + 2 * PADDING_PX + BAR_PX
        cell_px = ceil(max(term_px, NARROWEST_CELL_EM * self._space.text_px))
        right = self._right
        self.indexes = self._fitting_indexes(candidates, cell_px, right)
        # If logs continue beyond the last column, make room for a label such as "to 120 ▸".
        if self.indexes.stop < self._held_indexes.stop:
            right -= PADDING_PX + self._space.measure(
                _continuation_text(self._held_indexes.stop - 1)
            )
            self.indexes = self._fitting_indexes(candidates, cell_px, right)
        self._lines = log_lines(self._view, self.indexes)
        self._listable_lines = [line for line in self._lines if not self._is_blank(line.entry)]
        left = self._grid_left(self.indexes)
        widths = self._command_widths(cell_px) if self.indexes == candidates else []
        if left + sum(widths) > right:
            command_indexes = {line.index for line in self._lines if not is_bookkeeping(line.entry)}
            self._shrunk_indexes = set(self.indexes) - command_indexes
            widths = self._command_widths(cell_px)
        self.has_commands = bool(widths) and left + sum(widths) <= right
        if not self.has_commands:
            widths = [cell_px] * len(self.indexes)
        self._edges = list(accumulate(widths, initial=left))

    def _fitting_indexes(self, candidates: range, cell_px: int, right: float) -> range:
        """The candidates that get a column, if columns are `cell_px` wide and end by `right`."""
        count = max(int((right - self._grid_left(candidates)) // cell_px), 1)
        if (
            self._chosen_indexes
            or len(candidates) <= count
            or self._last_column(count) in candidates[:count]
        ):
            return candidates[:count]
        # The first candidate is left out, so no room is needed for the snapshots to its left.
        count = max(int((right - self._left) // cell_px), 1)
        first = max(self._last_column(count) - count + 1, candidates.start + 1)
        return range(first, candidates.stop)[:count]

    def _last_column(self, count: int) -> Index:
        """The last index of `count` columns. They include where the logs diverge, if that fits."""
        conflicts = [
            index for index in first_conflicts(self._view) if index + count > self._newest_index
        ]
        first = min(conflicts, default=self._newest_index)
        return min(
            first + count - 1, self._newest_index + COLUMNS_AHEAD, self._held_indexes.stop - 1
        )

    def _grid_left(self, indexes: range) -> float:
        """The left edge of the first column, with room for snapshots that end just before it."""
        follows_snapshots = indexes.start > 1 and indexes.start == self._held_indexes.start
        if follows_snapshots:
            return self._left + self._space.measure(SNAPSHOT) + 2 * GAP_PX
        return self._left

    def _command_widths(self, cell_px: int) -> list[int]:
        """The width that each column needs for its commands; empty if no cell has any text."""
        space = self._space
        widths = dict.fromkeys(self.indexes, cell_px)
        has_text = False
        for line in self._lines:
            upper_text, lower_text = self._cell_text(line)
            has_text = has_text or bool(upper_text)
            corner_px = CORNER_SCALE * space.measure(_term_text(line.entry))
            text_px = max(corner_px + space.measure(upper_text), space.measure("", lower_text))
            needed_px = ceil(text_px + 2 * PADDING_PX + BAR_PX)
            widths[line.index] = max(widths[line.index], needed_px)
        return list(widths.values()) if has_text else []

    def _is_blank(self, entry: Entry) -> bool:
        """Whether only the term is shown, as in the paper's figures."""
        return self._is_figure and is_filler(entry)

    def _cell_text(self, line: LogLine) -> tuple[str, str]:
        if self._is_blank(line.entry) or line.index in self._shrunk_indexes:
            return "", ""
        upper_text, lower_text = cell_text(line.entry.command)
        return upper_text.rstrip(), lower_text

    def _edge_after(self, index: Index) -> float:
        """The right edge of an index's column, or the nearest edge if it has none."""
        column = index + 1 - self.indexes.start
        return self._edges[min(max(column, 0), len(self.indexes))]

    # ---- the whole picture

    def _draw(self) -> Picture:
        space = self._space
        shapes: list[Shape] = [*self._headings()]
        top: float = space.line_px
        for server in self._view.servers.values():
            shapes += self._name_shapes(server, top + self._row_px / 2)
            shapes += self._row_shapes(server, top)
            top += self._row_px
        legend = self._legend(shapes)
        self.listed_lines = [] if self.has_commands else self._lines_above_notes(legend, top)
        top += GAP_PX if self.listed_lines else 0
        for line in self._with_terms(self.listed_lines):
            shapes += self._list_item_shapes(line, top)
            top += self._rows_of(line) * space.line_px
        notes = space.notes([self._omission_note(self.listed_lines), legend], top + PADDING_PX)
        height = top + PADDING_PX + len(notes) * space.line_px
        return Picture(TITLES[self._source], space.width_px, height, [*shapes, *notes])

    def _headings(self) -> Iterator[Text]:
        """The indexes above the columns. Some are skipped if they are wider than the columns."""
        space = self._space
        label_px = space.measure(str(self.indexes.stop - 1)) + PADDING_PX
        widths = [self._edge_after(index) - self._edge_after(index - 1) for index in self.indexes]
        step = ceil(label_px / min(widths, default=label_px))
        if not self.has_commands and 2 * ROUND_LABEL_STEP <= len(widths) < self._held_indexes[-1]:
            step = ROUND_LABEL_STEP
        for index in self.indexes:
            x = (self._edge_after(index - 1) + self._edge_after(index)) / 2
            if index % step == 0 and x + label_px / 2 <= space.width_px:
                y = space.line_px / 2
                yield Text(x, y, space.text_px, str(index), colour="soft", anchor="middle")

    def _omission_note(self, listed_lines: list[LogLine]) -> str:
        """Which indexes have no column, and which commands are not in the list."""
        if self._chosen_indexes and not self.indexes:
            if self._chosen_indexes.start < self._held_indexes.start:
                last_covered = self._held_indexes.start - 1
                return f"Not shown: snapshots cover the entries up to {last_covered:,}."
            return f"No log holds entries at {_indexes_text(self._chosen_indexes)}."
        before = range(self._held_indexes.start, self.indexes.start)
        after = range(self.indexes.stop, self._held_indexes.stop)
        parts = [_indexes_text(indexes) for indexes in (before, after) if indexes]
        unlisted_count = len(self._listable_lines) - len(listed_lines)
        if listed_lines and unlisted_count:
            parts.append(counted(unlisted_count, "other command"))
        return f"Not shown: {join_with_and(parts)}." if parts else ""

    def _legend(self, shapes: list[Shape]) -> str:
        if not self.indexes:
            return ""
        outlines = {shape.outline for shape in shapes if isinstance(shape, Box)}
        parts = ["Number: term", f"bar: {self._bar_name}"]
        # The dashes are always explained, so that the height does not change with each entry.
        if self._source in DASH_LEGENDS:
            parts.append(DASH_LEGENDS[self._source])
        parts += [legend for outline, legend in OUTLINE_LEGENDS.items() if outline in outlines]
        if any(lacks_majority(self._view, leader) for leader in self._view.leaders):
            parts.append("hollow L: a leader that can't commit")
        return " · ".join(parts)

    # ---- rows

    def bands_of(self, server: ServerView) -> list[list[Index]]:
        """The indexes of each long run of committed entries of one term, none of them marked."""

        def plain_term(line: LogLine) -> int | None:
            is_marked = _outline(server, line) or isinstance(line.entry.command, Configuration)
            return None if is_marked else line.entry.term

        is_short = all(other.log.last_index <= SHORT_LOG for other in self._view.servers.values())
        if self.has_commands or is_short:
            return []
        groups = groupby((line for line in self._lines if server.id in line.holders), plain_term)
        runs = [[line.index for line in run] for term, run in groups if term is not None]
        return [run for run in runs if len(run) >= SHORTEST_BAND]

    def row_notes(self, server: ServerView) -> list[str]:
        """The wordings of the note after a log's last entry."""
        if loss := loss_note(self._view, server):
            return [loss]
        last = server.log.last_index
        if self.has_commands or self.indexes.stop - 1 - last < LAGGING_COLUMNS:
            return []
        return [end_text(self._view, server), f"ends at {last}" if last else "empty"]

    def _name_shapes(self, server: ServerView, y: float) -> Iterator[Shape]:
        size = self._space.text_px
        yield Text(MARGIN_PX, y, size, strong=server.id)
        if not server.alive:
            status = "halted" if server.halted else "down"
            yield Text(self._status_left, y, size, status, colour="soft")
        elif server.role is Role.LEADER:
            has_majority = not lacks_majority(self._view, server)
            radius = 0.6 * size
            x = self._status_left + radius
            yield Disc(x, y, radius, "ink", is_filled=has_majority)
            colour = "paper" if has_majority else "ink"
            yield Text(x, y, CORNER_SCALE * size, strong="L", colour=colour, anchor="middle")

    def _row_shapes(self, server: ServerView, top: float) -> Iterator[Shape]:
        log = server.log
        first = self.indexes.start
        snapshot_px = self._edge_after(log.base_index) - self._left
        has_snapshot = log.base_index >= first - 1 and snapshot_px > 0
        if has_snapshot:
            yield from self._snapshot_shapes(server, top, snapshot_px)
        elif log.last_index < first or not self.indexes:
            yield self._end_label(server, top)
            return
        bands = {index: band for band in self.bands_of(server) for index in band}
        for line, hover in zip(self._lines, self._hovers, strict=True):
            if server.id in line.holders:
                band = bands.get(line.index, [])
                box = self._cell_box(server, line, top, hover, is_in_band=bool(band))
                yield box
                if line.index not in band[1:-1]:
                    yield from self._cell_texts(line, box)
        yield from self._texts_after_log(server, top + self._row_px / 2)
        is_in_view = first - 1 <= server.commit_index < self.indexes.stop
        if server.alive and server.commit_index and is_in_view:
            left = self._edge_after(server.commit_index) - BAR_PX
            hover = f"{server.id}'s {self._bar_name} is {server.commit_index:,}"
            yield Box(left, top + 1, BAR_PX, self._row_px - 2, "ink", hover=hover)

    def _texts_after_log(self, server: ServerView, y: float) -> Iterator[Text]:
        last = server.log.last_index
        size = self._space.text_px
        x = self._edge_after(last) + PADDING_PX
        if self.indexes and last >= self.indexes.stop:
            yield Text(x, y, size, _continuation_text(last), colour="soft")
        elif note := self._first_fitting_label([*self.row_notes(server), ""], self._right - x):
            yield Text(x, y, size, note, colour="bad" if loss_note(self._view, server) else "soft")

    def _snapshot_shapes(self, server: ServerView, top: float, width: float) -> Iterator[Shape]:
        index = server.log.base_index
        hover = f"{server.id}'s snapshot replaces the entries up to index {index:,}"
        yield Box(self._left + 1, top + 1, width - 2, self._row_px - 2, "line", hover=hover)
        labels = [f"{SNAPSHOT} to {index:,}", SNAPSHOT, "…"]
        label = self._first_fitting_label(labels, width - 2 * PADDING_PX)
        y = top + self._row_px / 2
        yield Text(self._left + width / 2, y, self._space.text_px, label, anchor="middle")

    def _end_label(self, server: ServerView, top: float) -> Text:
        """The text for a row whose log has no entries in the columns shown."""
        last = server.log.last_index
        labels = [f"◂ ends at {last}" if last else "empty"]
        if last < self._held_indexes.stop - 1:
            labels.insert(0, f"◂ {end_text(self._view, server)}")
        label = self._first_fitting_label(labels, self._right - self._left)
        return Text(self._left, top + self._row_px / 2, self._space.text_px, label, colour="soft")

    def _first_fitting_label(self, labels: list[str], width: float) -> str:
        return next((label for label in labels if self._space.measure(label) <= width), labels[-1])

    def _cell_box(
        self, server: ServerView, line: LogLine, top: float, hover: str, *, is_in_band: bool
    ) -> Box:
        left = self._edge_after(line.index - 1) + 1
        width = self._edge_after(line.index) - left - (0 if is_in_band else 1)
        outline = _outline(server, line)
        fill = term_tint(line.entry.term, FAINT_PERCENT) if outline else term_tint(line.entry.term)
        return Box(left, top + 1, width, self._row_px - 2, fill, outline, f"{server.id}, {hover}")

    def _cell_texts(self, line: LogLine, box: Box) -> Iterator[Text]:
        size = self._space.text_px
        term = _term_text(line.entry)
        x = box.left + (box.width - 1) / 2
        y = box.top + box.height / 2
        centred = partial(Text, anchor="middle", is_struck=line.fate in STRUCK_FATES)
        upper_text, lower_text = self._cell_text(line) if self.has_commands else ("", "")
        if not upper_text:
            yield centred(x, y, size, term)
            return
        yield Text(box.left + 2, box.top + 0.6 * size, CORNER_SCALE * size, term, colour="soft")
        upper_x = x + CORNER_SCALE * self._space.measure(term) / 2
        shift = 0.55 * size if lower_text else 0
        yield centred(upper_x, y - shift, size, upper_text, colour=_command_colour(line))
        if lower_text and is_bookkeeping(line.entry):
            yield centred(x, y + shift, size, lower_text, colour="soft")
        elif lower_text:
            yield centred(x, y + shift, size, strong=lower_text)

    # ---- the list

    def _lines_above_notes(self, legend: str, top: float) -> list[LogLine]:
        """The lines that fit between `top` and the notes, leaving room for a note on omissions."""
        space = self._space
        # To reserve room for the note on omissions, assume that only one line will be listed.
        shortest_list = self._listable_lines[:1]
        notes_px = space.line_px * len(space.notes([self._omission_note(shortest_list), legend], 0))
        room = space.lines_beside(top + GAP_PX + PADDING_PX + notes_px)
        lines = self._fitting_lines(room)
        if self._chosen_indexes or len(lines) == len(self._listable_lines):
            return lines
        # Not all commands fit, so cut long values: one command gets at most half of the rows.
        self._value_lines = min(max(room // 2 - 1, 1), VALUE_LINES)
        return self._fitting_lines(room)

    def _fitting_lines(self, room: int) -> list[LogLine]:
        """The lines that fit into `room` rows, chosen in the same order as in log_lines.js."""
        is_unlimited = bool(self._chosen_indexes) and self._space.height_px is None
        if is_unlimited or not self._listable_lines:
            return self._listable_lines
        lines_by_index = groupby(self._listable_lines, lambda line: line.index)
        groups = [list(lines) for _, lines in lines_by_index]
        anchor = self.indexes.start if self._chosen_indexes else self._newest_index
        earlier_groups = [lines for lines in reversed(groups) if lines[0].index <= anchor]
        later_groups = groups[len(earlier_groups) :]
        conflicts = [line for lines in groups if len(lines) > 1 for line in lines]
        writes_in_conflict = [
            [line]
            for line in reversed(conflicts)
            if not is_bookkeeping(line.entry) and not self._chosen_indexes
        ]
        chosen_lines = list((earlier_groups or later_groups)[0])
        room -= sum(map(self._rows_of, chosen_lines))
        for candidates in (writes_in_conflict, earlier_groups, later_groups):
            for lines in candidates:
                new_lines = [line for line in lines if line not in chosen_lines]
                rows = sum(map(self._rows_of, new_lines))
                if rows > room:
                    break
                chosen_lines += new_lines
                room -= rows
        return sorted(chosen_lines, key=lambda line: (line.index, -line.entry.term))

    def _with_terms(self, lines: list[LogLine]) -> Iterator[LogLine]:
        """Name each term once, on its first line that has room and no other note."""
        named_terms = {0}  # 0 means that the term is unknown
        for line in lines:
            term = line.entry.term
            named_line = replace(line, note=f"term {term}")
            if line.note or term in named_terms or self._rows_of(named_line) > self._rows_of(line):
                yield line
            else:
                named_terms.add(term)
                yield named_line

    def _rows_of(self, line: LogLine) -> int:
        return ceil(max(text.y for text in self._command_texts(line, 0)) / self._space.line_px)

    @property
    def _index_right(self) -> float:
        return MARGIN_PX + self._space.measure(str(self.indexes.stop - 1))

    def _list_item_shapes(self, line: LogLine, top: float) -> Iterator[Shape]:
        space = self._space
        x = self._index_right
        y = top + space.line_px / 2
        yield Text(x, y, space.text_px, str(line.index), colour="soft", anchor="end")
        height = self._rows_of(line) * space.line_px
        yield Box(x + PADDING_PX, top, BAR_PX, height, term_colour(line.entry.term))
        yield from self._command_texts(line, top)

    def _command_texts(self, line: LogLine, top: float) -> list[Text]:
        """A command, and its note, which takes the next row if it does not fit beside it."""
        space = self._space
        left = self._index_right + PADDING_PX + BAR_PX + GAP_PX
        width = self._right - left
        start, value = line_text(line.entry.command)
        most_rows = len(space.wrap(start, width)) + self._value_lines
        styled = partial(Text, colour=_command_colour(line), is_struck=line.fate in STRUCK_FATES)
        texts = [
            styled(left, top + (row + 0.5) * space.line_px, space.text_px, words)
            for row, words in enumerate(space.cut(start + value, width, most_rows))
        ]
        last_text = texts[-1]
        end = last_text.x + space.measure(last_text.words)
        needed_right = end + GAP_PX + space.measure(line.note)
        is_beside = needed_right <= self._right
        right = min(max(needed_right, NOTES_EM * space.text_px), self._right)
        y = last_text.y if is_beside else last_text.y + space.line_px
        colour = "bad" if line.fate is Fate.WILL_BE_OVERWRITTEN else "soft"
        for words in space.wrap(line.note, width):
            texts.append(Text(right, y, space.text_px, words, colour=colour, anchor="end"))
            y += space.line_px
        return texts


def _command_colour(line: LogLine) -> str:
    return "soft" if is_bookkeeping(line.entry) else "ink"


def _term_text(entry: Entry) -> str:
    return str(entry.term or "?")


def _continuation_text(last: Index) -> str:
    return f"to {last} ▸"


def _indexes_text(indexes: range) -> str:
    if indexes[0] == indexes[-1]:
        return f"index {indexes[0]:,}"
    return f"indexes {indexes[0]:,}–{indexes[-1]:,}"


def _outline(server: ServerView, line: LogLine) -> str:
    """The border of a cell; none if it is simply committed. A crashed server is shown as it was."""
    if line.fate in (Fate.WILL_BE_OVERWRITTEN, Fate.SAFE, Fate.SKIPPED):
        return line.fate.value
    return "uncommitted" if line.index > server.known_committed else ""


def _hover(line: LogLine) -> str:
    """A cell's tooltip, without the name of its server."""
    start, value = line_text(line.entry.command)
    command = start + clip(value, LONGEST_HOVER)
    command += checksum_suffix(line.entry.command, command)
    term = line.entry.term or "unknown"
    return f"index {line.index:,}, term {term}\n{command}\n{line.note}".rstrip()

"""Turns the logs of one moment into shapes, for plots and static pictures.

Each index has a column. While the whole log fits, the cells hold the commands. Otherwise a cell has
only its term, and a list below has the commands. Only the entries that are shown are read.

A line (`LogLine`) is one distinct entry, with the servers that hold it. In the list, a line may
wrap into several rows of text. Its fate says what will become of it, such as being overwritten.
"""

from collections.abc import Iterator
from functools import partial
from itertools import accumulate
from math import ceil

from raftcore.texts.commands import cell_text, checksum_suffix, line_text, server_ranges
from raftcore.texts.format import clip
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, Role, ServerId
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import counted, join_with_and
from widgets.palette import ON_DEEP, term_deep, term_tint
from widgets.text.cluster_status import lacks_majority
from widgets.view_data.shapes import (
    MARGIN_PX,
    VALUE_LINES,
    Box,
    Disc,
    Picture,
    Shape,
    Space,
    Text,
)
from widgets.views.log.commit_band import commit_band
from widgets.views.log.constants import (
    APPLIED_BAR,
    BAND_HINT,
    COLUMNS_AHEAD,
    COMMIT_BAR,
    CONTINUATION,
    CUT_OFF,
    DASH_LEGEND,
    DOT_LEGEND,
    DOWN,
    EMPTY_LOG,
    HALTED,
    HOLLOW_LEGEND,
    LAGGING_COLUMNS,
    LOG_END,
    LONGEST_SIGN,
    LOSS_FROM,
    RED_FATES,
    SAVED_DASH_LEGEND,
    SAVED_TITLE,
    SHORT_VALUE,
    SKIPPED_NOTE,
    SNAPSHOT,
    SNAPSHOT_END,
    STRUCK_FATES,
    TITLE,
    UNSYNCED_LEGEND,
)
from widgets.views.log.log_lines import (
    LogLine,
    end_text,
    first_loss,
    log_lines,
    loss_note,
    with_retries,
    without_equal_retries,
)
from widgets.views.log.logs import (
    LogSource,
    extent,
    first_conflicts,
    is_bookkeeping,
    is_figure,
    is_filler,
    log_source,
    lost_wordings,
    newest_index,
    partition_labels,
    with_saved_logs,
)
from widgets.views.log.picture_list import (
    GAP_PX,
    PADDING_PX,
    PictureList,
    command_colour,
)
from widgets.views.log.state import BandSpan
from widgets.views.ring.constants import PAUSED_NOTE

BAR_PX = 3
DOT_RADIUS_PX = 2.5
STAR_PX = 11
NARROWEST_CELL_EM = 1.8
ROOMY_CELL_EM = 2.8
AFTER_LOGS_EM = 11
"""Cells are roomy only if they leave this much for the band's last label and the rows' notes."""
CORNER_SCALE = 0.85
"""The size of the term in a cell's corner, relative to other text."""
FAINT_PERCENT = 9
"""The opacity of a cell that is not known to be committed, or was skipped."""
LEADER_RADIUS_EM = 0.6
LONGEST_OMISSION = "00 more will be overwritten"
LONGEST_HOVER = 100

DASH_LEGENDS = {
    LogSource.REPORTED: DASH_LEGEND,
    LogSource.SAVED: SAVED_DASH_LEGEND,
}
OUTLINE_LEGENDS = {
    "will be overwritten": "red outline: will be overwritten",
    "lost": "red outline: lost",
    "skipped": f"thin border: {SKIPPED_NOTE}",
}
"""The legend for each outline other than the dashes of an uncommitted entry."""
TITLES = {
    LogSource.REPORTED: TITLE,
    LogSource.SAVED: SAVED_TITLE,
    LogSource.APPLIED: "Applied entries",
}


class LogPictureLayout:
    """Lays out the logs with as many of `chosen_indexes` as fit, starting at the first.

    By default, it shows the indexes around the end of the most up-to-date log. Without
    `explains_pending`, the band says nothing about the entries that are not committed.

    Attributes:
        indexes: The indexes that have a column.
        has_commands: Whether the cells hold the commands.
        command_list: The list of commands below the logs. It is empty if the cells hold them.
    """

    def __init__(
        self,
        view: ClusterView,
        space: Space,
        chosen_indexes: range | None = None,
        *,
        explains_pending: bool = True,
    ) -> None:
        view = with_saved_logs(view)
        self._view = view
        self._space = space
        self._chosen_indexes = chosen_indexes
        self._held_indexes = extent(view)
        self._newest_index = newest_index(view)
        self._is_figure = is_figure(view)
        self._source = log_source(view)
        self._band = commit_band(view)
        if not explains_pending:
            self._band["spans"] = [span for span in self._band["spans"] if span["is_committed"]]
        self._bar_name = COMMIT_BAR if self._source is LogSource.REPORTED else APPLIED_BAR
        servers = view.servers.values()
        self._latest_term = max(max(server.current_term, server.log.end[0]) for server in servers)
        self._partition_labels = partition_labels(view)
        name_px = max(space.measure("", server.id) for server in servers)
        self._mark_x = MARGIN_PX + name_px + 1 + LEADER_RADIUS_EM * space.text_px
        # There is room for each condition, so that no fault moves the columns of a live plot.
        status_px = CORNER_SCALE * max(map(space.measure, (HALTED, PAUSED_NOTE, CUT_OFF)))
        self._left = self._mark_x + LEADER_RADIUS_EM * space.text_px + status_px + GAP_PX
        self._right = space.width_px - MARGIN_PX
        self._shrunk_indexes: set[Index] = set()
        """The columns that show only terms, to leave room for the commands of the others."""
        self._is_roomy = False
        """Whether each cell has its command on one line, beside a tab with its term."""
        self._choose_columns()
        self._hovers = [_hover(line) for line in self._lines]
        self._row_px = round(2.35 * space.text_px) if self.has_commands else space.line_px + 1
        if self._is_roomy:
            self._row_px = round(2 * space.text_px)
        self.command_list = PictureList([], space, VALUE_LINES)
        self.picture = self._draw()

    @property
    def listed_lines(self) -> list[LogLine]:
        return self.command_list.lines

    # ---- columns

    def _choose_columns(self) -> None:
        """Set `indexes`, `has_commands`, their lines, and the edges of their columns."""
        candidates = self._held_indexes
        if self._chosen_indexes:
            # Keep only the chosen indexes that some log holds.
            start = min(max(self._chosen_indexes.start, candidates.start), candidates.stop)
            candidates = range(start, max(min(self._chosen_indexes.stop, candidates.stop), start))
        cell_px = self._cell_width()
        right = self._right
        self.indexes = self._fitting_indexes(candidates, cell_px, right)
        # If logs continue beyond the last column, make room for a label such as "to 120 ▸".
        if self.indexes.stop < self._held_indexes.stop:
            right -= PADDING_PX + self._space.measure(
                CONTINUATION.format(index=self._held_indexes.stop - 1)
            )
            self.indexes = self._fitting_indexes(candidates, cell_px, right)
        self._lines = with_retries(log_lines(self._view, self.indexes))
        self._listable_lines = without_equal_retries(
            [line for line in self._lines if not self._is_blank(line.entry)]
        )
        left = self._grid_left
        widths = self._command_widths(cell_px) if self.indexes == candidates else []
        if left + sum(widths) > right:
            command_indexes = {line.index for line in self._lines if not is_bookkeeping(line.entry)}
            self._shrunk_indexes = set(self.indexes) - command_indexes
            widths = self._command_widths(cell_px)
        self.has_commands = bool(widths) and left + sum(widths) <= right
        if not self.has_commands:
            widths = [cell_px] * len(self.indexes)
        roomy_widths = self._roomy_widths() if self.has_commands or not self._listable_lines else []
        if roomy_widths and left + sum(roomy_widths) + AFTER_LOGS_EM * self._space.text_px <= right:
            self._is_roomy = True
            widths = roomy_widths
        self._edges = list(accumulate(widths, initial=left))

    def _cell_width(self) -> float:
        """The width of a column of terms. It narrows to make room for the snapshots' column."""
        term_px = self._space.measure(str(self._latest_term)) + 2 * PADDING_PX + BAR_PX
        usual_px = ceil(max(term_px, NARROWEST_CELL_EM * self._space.text_px))
        share = (self._right - self._grid_left) / max(self._right - self._left, 1)
        return max(share * usual_px, term_px)

    def _fitting_indexes(self, candidates: range, cell_px: float, right: float) -> range:
        """The candidates that get a column, if columns are `cell_px` wide and end by `right`."""
        count = max(int((right - self._grid_left) // cell_px), 1)
        if self._chosen_indexes:
            return candidates[:count]
        first = max(self._last_column(count) - count + 1, candidates.start)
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

    @property
    def _grid_left(self) -> float:
        """The left edge of the first index. Snapshots have a column before it."""
        if any(server.log.base_index for server in self._view.servers.values()):
            return self._left + self._space.measure(SNAPSHOT) + 2 * GAP_PX
        return self._left

    def _command_widths(self, cell_px: float) -> list[float]:
        """The width that each column needs for its commands; empty if no cell has any text."""
        space = self._space
        widths = dict.fromkeys(self.indexes, cell_px)
        has_text = False
        for line in self._lines:
            upper_text, lower_text = self._cell_text(line)
            has_text = has_text or bool(upper_text)
            corner_px = CORNER_SCALE * space.measure(_term_text(line.entry))
            text_px = max(corner_px + space.measure(upper_text), space.measure("", lower_text))
            if _is_below_term(upper_text, lower_text):
                text_px = space.measure(upper_text, lower_text)
            needed_px = ceil(text_px + 2 * PADDING_PX + BAR_PX)
            widths[line.index] = max(widths[line.index], needed_px)
        return list(widths.values()) if has_text else []

    def _roomy_widths(self) -> list[float]:
        """The width that each column needs for its commands on one line."""
        space = self._space
        widths = dict.fromkeys(self.indexes, ROOMY_CELL_EM * space.text_px)
        for line in self._lines:
            start, end = ("", "") if self._is_blank(line.entry) else cell_text(line.entry.command)
            text_px = space.measure(_term_text(line.entry) + start, end)
            widths[line.index] = max(widths[line.index], ceil(text_px + 3 * GAP_PX + BAR_PX))
        return list(widths.values())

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
        if self._source is LogSource.REPORTED:
            shapes += self._band_shapes(top)
            top += space.line_px - 2
        for server in self._view.servers.values():
            shapes += self._name_shapes(server, top + self._row_px / 2)
            shapes += self._row_shapes(server, top)
            top += self._row_px
        legend = self._legend(shapes)
        if self._listable_lines and not self.has_commands:
            self.command_list = self._list_above_notes(legend, top)
            shapes += self.command_list.shapes(top + GAP_PX)
            top += GAP_PX + self.command_list.row_count * space.line_px
        notes = self._notes(self.listed_lines, self.command_list.omission, legend, top + PADDING_PX)
        height = top + PADDING_PX + len(notes) * space.line_px
        return Picture(TITLES[self._source], space.width_px, height, [*shapes, *notes])

    def _headings(self) -> Iterator[Text]:
        """The indexes above the columns. Some are skipped if they are wider than the columns."""
        space = self._space
        y = space.line_px / 2
        label_px = space.measure(str(self.indexes.stop - 1)) + PADDING_PX
        widths = [self._edge_after(index) - self._edge_after(index - 1) for index in self.indexes]
        step = ceil(label_px / min(widths, default=label_px))
        indexes = self.indexes
        if self._edges[0] > self._left:
            if step > 1:  # A wide label right after the heading would read as the snapshot's index.
                indexes = indexes[1:]
            x = (self._left + self._edges[0]) / 2
            yield Text(x, y, space.text_px, SNAPSHOT, colour="soft", anchor="middle")
        for index in indexes:
            x = (self._edge_after(index - 1) + self._edge_after(index)) / 2
            if index % step == 0 and x + label_px / 2 <= space.width_px:
                yield Text(x, y, space.text_px, str(index), colour="soft", anchor="middle")

    def _band_shapes(self, top: float) -> Iterator[Shape]:
        space = self._space
        y = top + space.line_px / 2 - 2
        free_left = self._right
        for span in self._band["spans"]:
            left = self._edge_after(span["first"] - 1) + 1
            right = self._edge_after(span["last"]) - 1
            if right <= left:
                continue
            fill = "shade" if span["is_committed"] else "none"
            yield Box(left, top, right - left, space.line_px - 3, fill, hover=span["wordings"][0])
            if not span["is_committed"]:
                yield Box(left, top + space.line_px - 4, right - left, 1, "line")
                if span is self._band["spans"][-1]:
                    right = self._right
            label = self._first_fitting_label([*span["wordings"], ""], right - left - 2)
            hint = "" if len(label) > LONGEST_SIGN else self._band_hint(span, left - free_left)
            if hint:
                yield Text(left - PADDING_PX, y, space.text_px, hint, anchor="end")
            elif label:
                yield Text(left + 2, y, space.text_px, label)
            free_left = left + space.measure(label) + 2 * GAP_PX

    def _band_hint(self, span: BandSpan, width: float) -> str:
        """A span's label for the room to its left, or "" if none fits."""
        indexes = "–".join(dict.fromkeys([str(span["first"]), str(span["last"])]))
        labels = [f"{indexes}: {text}" for text in span["wordings"] if len(text) > LONGEST_SIGN]
        hints = [BAND_HINT.format(label=label) for label in labels]
        return self._first_fitting_label([*hints, ""], width)

    def _notes(
        self, listed_lines: list[LogLine], unlisted: str, legend: str, top: float
    ) -> list[Text]:
        sentences = [unlisted and f"{unlisted}.", self._omission_note(listed_lines)]
        omissions = " ".join([*sentences, *self._conflict_notes()])
        losses = lost_wordings(self._view)[:1]
        return self._space.notes([*losses, omissions.strip(), self._retry_note(), legend], top)

    def _retry_note(self) -> str:
        """Which cells hold retries, unless there is a list, whose notes say that."""
        retries = [line for line in self._lines if line.is_retry]
        if not retries or not self.has_commands:
            return ""
        names = [f"#{line.index} of term {_term_text(line.entry)}" for line in retries]
        return f"{join_with_and(names)} {'is a retry' if len(names) == 1 else 'are retries'}."

    def _conflict_notes(self) -> Iterator[str]:
        """Where the conflicts begin that reach beyond the left edge."""
        names_by_note: dict[str, list[ServerId]] = {}
        for server in self._view.servers.values():
            if note := self._hidden_loss_note(server):
                names_by_note.setdefault(note, []).append(server.id)
        for note, names in names_by_note.items():
            yield f"{server_ranges(names)}: {note}."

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
        # Passing marks are always explained, so that the height does not change with each entry.
        if self._source in DASH_LEGENDS:
            parts.append(DASH_LEGENDS[self._source])
        if self._source is LogSource.REPORTED:
            # No line may end between a mark and its meaning.
            parts += [
                text.replace(" ", "\N{NO-BREAK SPACE}", 1) for text in (DOT_LEGEND, UNSYNCED_LEGEND)
            ]
        parts += [legend for outline, legend in OUTLINE_LEGENDS.items() if outline in outlines]
        if any(lacks_majority(self._view, leader) for leader in self._view.leaders):
            parts.append(HOLLOW_LEGEND)
        return " · ".join(parts)

    # ---- rows

    def _hidden_loss_note(self, server: ServerView) -> str:
        """Name the first entry that a server will lose, if it is left of the columns."""
        index = first_loss(self._view, server)
        if index is None or index >= self.indexes.start:
            return ""
        return LOSS_FROM.format(note=loss_note(self._view, server), index=index)

    def row_notes(self, server: ServerView) -> list[str]:
        """The wordings of the note after a log's last entry."""
        if loss := loss_note(self._view, server):
            long_note = self._hidden_loss_note(server)
            return [long_note, loss] if long_note else [loss]
        last = server.log.last_index
        if self.has_commands or self.indexes.stop - 1 - last < LAGGING_COLUMNS:
            return []
        return [end_text(self._view, server), LOG_END.format(index=last) if last else EMPTY_LOG]

    def _name_shapes(self, server: ServerView, y: float) -> Iterator[Shape]:
        size = self._space.text_px
        yield Text(MARGIN_PX, y, size, strong=server.id)
        small = CORNER_SCALE * size
        if server.alive and server.role is Role.LEADER:
            has_majority = not lacks_majority(self._view, server)
            deep = term_deep(server.current_term)
            yield Disc(self._mark_x, y, LEADER_RADIUS_EM * size, deep, is_filled=has_majority)
            colour = ON_DEEP if has_majority else "ink"
            yield Text(self._mark_x, y, small, strong="L", colour=colour, anchor="middle")
        if condition := self._condition(server):
            yield Text(self._left - PADDING_PX, y, small, condition, colour="bad", anchor="end")

    def _condition(self, server: ServerView) -> str:
        if not server.alive:
            return HALTED if server.halted else DOWN
        if server.paused:
            return PAUSED_NOTE
        return self._partition_labels.get(server.id, "")

    def _row_shapes(self, server: ServerView, top: float) -> Iterator[Shape]:
        log = server.log
        first = self.indexes.start
        snapshot_px = self._edge_after(log.base_index) - self._left
        if log.base_index and snapshot_px:
            yield from self._snapshot_shapes(server, top, snapshot_px)
        snapshot_reaches_columns = snapshot_px > 0 and log.base_index >= max(first - 1, 1)
        if not snapshot_reaches_columns and (log.last_index < first or not self.indexes):
            yield self._end_label(server, top)
            return
        for line, hover in zip(self._lines, self._hovers, strict=True):
            if server.id in line.holders:
                box = self._cell_box(server, line, top, hover)
                yield box
                yield from self._cell_contents(line, box)
                yield from self._corner_marks(server, line.index, box)
        yield from self._texts_after_log(server, top + self._row_px / 2)
        # A bar right after a snapshot that ends earlier would seem to mark that snapshot's end.
        has_bar_at_edge = snapshot_reaches_columns or not snapshot_px
        is_at_edge = has_bar_at_edge and server.commit_index == first - 1
        is_in_view = is_at_edge or server.commit_index in self.indexes
        if server.alive and server.commit_index and is_in_view:
            left = self._edge_after(server.commit_index) - BAR_PX
            hover = f"{server.id}'s {self._bar_name} is {server.commit_index:,}"
            yield Box(left, top + 1, BAR_PX, self._row_px - 2, "soft", hover=hover)

    def _texts_after_log(self, server: ServerView, y: float) -> Iterator[Text]:
        last = server.log.last_index
        size = self._space.text_px
        x = self._edge_after(last) + PADDING_PX
        if self.indexes and last >= self.indexes.stop:
            yield Text(x, y, size, CONTINUATION.format(index=last), colour="soft")
        elif note := self._first_fitting_label([*self.row_notes(server), ""], self._right - x):
            yield Text(x, y, size, note, colour="bad" if loss_note(self._view, server) else "soft")

    def _snapshot_shapes(self, server: ServerView, top: float, width: float) -> Iterator[Shape]:
        index = server.log.base_index
        hover = f"{server.id}'s snapshot replaces the entries up to index {index:,}"
        fill = term_tint(server.log.base_term)
        yield Box(self._left + 1, top + 1, width - 2, self._row_px - 2, fill, hover=hover)
        end = SNAPSHOT_END.format(index=f"{index:,}")
        labels = [f"{SNAPSHOT} {end}", end, str(index), "…"]
        label = self._first_fitting_label(labels, width - 2 * PADDING_PX)
        y = top + self._row_px / 2
        yield Text(self._left + width / 2, y, self._space.text_px, label, anchor="middle")

    def _end_label(self, server: ServerView, top: float) -> Text:
        """The text for a row whose log has no entries in the columns shown."""
        last = server.log.last_index
        labels = [f"◂ {LOG_END.format(index=last)}" if last else EMPTY_LOG]
        if last < self._held_indexes.stop - 1:
            labels.insert(0, f"◂ {end_text(self._view, server)}")
        left = self._edges[0]
        label = self._first_fitting_label([*labels, f"◂ {last}"], self._right - left)
        return Text(left, top + self._row_px / 2, self._space.text_px, label, colour="soft")

    def _first_fitting_label(self, labels: list[str], width: float) -> str:
        return next((label for label in labels if self._space.measure(label) <= width), labels[-1])

    def _cell_box(self, server: ServerView, line: LogLine, top: float, hover: str) -> Box:
        left = self._edge_after(line.index - 1) + 1
        width = self._edge_after(line.index) - left - 1
        outline = _outline(server, line)
        is_faint = outline and line.fate not in RED_FATES
        fill = term_tint(line.entry.term, FAINT_PERCENT) if is_faint else term_tint(line.entry.term)
        return Box(left, top + 1, width, self._row_px - 2, fill, outline, f"{server.id}, {hover}")

    def _corner_marks(self, server: ServerView, index: Index, box: Box) -> Iterator[Shape]:
        """A dot if the leader counts this copy, or a star if it is not synced."""
        right = box.left + box.width
        if index == self._band["deciding"] and server.id in self._band["counted_voters"]:
            yield Disc(right - 2, box.top + 2, DOT_RADIUS_PX, "ink", is_filled=True)
        elif self._source is LogSource.REPORTED and index > server.synced_index:
            yield Box(right - 3, box.top - 1, 5, 7, "paper")  # This hides the border behind it.
            yield Text(right - 0.4, box.top + STAR_PX / 2 - 1, STAR_PX, "*", anchor="middle")

    def _cell_contents(self, line: LogLine, box: Box) -> Iterator[Shape]:
        size = self._space.text_px
        term = _term_text(line.entry)
        x = box.left + (box.width - 1) / 2
        y = box.top + box.height / 2
        centred = partial(Text, anchor="middle", is_struck=line.fate in STRUCK_FATES)
        upper_text, lower_text = self._cell_text(line) if self.has_commands else ("", "")
        if not upper_text:
            colour = "bad" if line.fate in RED_FATES else "ink"
            yield Text(x, y, size, term, colour=colour, anchor="middle")
            return
        if self._is_roomy:
            tab_px = self._space.measure(term) + GAP_PX
            yield Box(box.left, box.top, tab_px, box.height, term_tint(line.entry.term))
            yield Text(box.left + tab_px / 2, y, size, term, anchor="middle")
            start, end = cell_text(line.entry.command)
            parts = (start + end, "") if is_bookkeeping(line.entry) else (start, end)
            yield centred(x + tab_px / 2, y, size, *parts, colour=command_colour(line))
            return
        corner_px = CORNER_SCALE * self._space.measure(term) + PADDING_PX
        yield Box(box.left, box.top, corner_px, size + 1, term_tint(line.entry.term))
        yield Text(box.left + PADDING_PX / 2, box.top + 0.55 * size, CORNER_SCALE * size, term)
        upper_x = x + (corner_px - 1) / 2
        shift = 0.55 * size if lower_text else 0
        if _is_below_term(upper_text, lower_text):
            yield centred(x, y + shift, size, upper_text, lower_text, colour=command_colour(line))
            return
        yield centred(upper_x, y - shift, size, upper_text, colour=command_colour(line))
        if lower_text and is_bookkeeping(line.entry):
            yield centred(x, y + shift, size, lower_text, colour="soft")
        elif lower_text:
            yield centred(x, y + shift, size, strong=lower_text)

    # ---- the list

    def _list_above_notes(self, legend: str, top: float) -> PictureList:
        """The list that fits between `top` and the notes, leaving room for those on omissions."""
        command_list = self._list_within(legend, top, "")
        if command_list.omission:
            return self._list_within(legend, top, LONGEST_OMISSION)
        return command_list

    def _list_within(self, legend: str, top: float, unlisted: str) -> PictureList:
        space = self._space
        lines = self._listable_lines
        # To reserve room for the notes on omissions, assume that only one line will be listed.
        notes_px = space.line_px * len(self._notes(lines[:1], unlisted, legend, 0))
        room = space.lines_beside(top + GAP_PX + PADDING_PX + notes_px)
        command_list = PictureList(lines, space, VALUE_LINES)
        if self._chosen_indexes:
            if space.height_px is not None:
                command_list.keep_first(room)
        elif len(lines) > room or command_list.row_count > room:
            # Not all commands fit, so cut long values: one command gets at most half of the rows.
            command_list = PictureList(lines, space, min(max(room // 2 - 1, 1), VALUE_LINES))
            command_list.keep_newest(self._newest_index, room)
        return command_list


def _term_text(entry: Entry) -> str:
    return str(entry.term or "?")


def _is_below_term(key_text: str, value_text: str) -> bool:
    """Whether key and value share the lower line. "1 x=" above "1" would read as "1x=1"."""
    return key_text.endswith("=") and 0 < len(value_text) <= SHORT_VALUE


def _indexes_text(indexes: range) -> str:
    if indexes[0] == indexes[-1]:
        return f"index {indexes[0]:,}"
    return f"indexes {indexes[0]:,}–{indexes[-1]:,}"


def _outline(server: ServerView, line: LogLine) -> str:
    """The border of a cell; none if it is simply committed. A crashed server is shown as it was."""
    if line.fate in STRUCK_FATES:
        return line.fate.value
    return "uncommitted" if line.index > server.known_committed else ""


def _hover(line: LogLine) -> str:
    """A cell's tooltip, without the name of its server."""
    start, value = line_text(line.entry.command)
    command = start + clip(value, LONGEST_HOVER)
    command += checksum_suffix(line.entry.command, command)
    term = line.entry.term or "unknown"
    return f"index {line.index:,}, term {term}\n{command}\n{line.note}".rstrip()

"""The shapes of the list of commands below a picture of the logs."""

from collections.abc import Iterator
from functools import cache, partial
from itertools import accumulate, zip_longest
from math import ceil

from raftcore.texts.commands import line_text
from raftcore.vocabulary.basic_types import Index
from widgets.palette import term_tint
from widgets.view_data.shapes import MARGIN_PX, Box, Shape, Space, Text
from widgets.views.log.constants import LONGEST_BOLD_VALUE, NOTE_SHARE, RED_FATES, STRUCK_FATES
from widgets.views.log.line_choice import LineChoice, is_write
from widgets.views.log.log_lines import LogLine, among_lines

PADDING_PX = 3
"""The space between a text and the edge of its cell."""
GAP_PX = 6
"""The space between two texts, and above the list."""
NOTES_EM = 50
"""Where the notes end in a wide picture, so that they stay near their commands."""
SHORTEST_COMMAND_PX = 60


class PictureList:
    """Lists some of the `candidates`. A value takes at most `value_rows` rows after its key.

    Attributes:
        lines: The lines that are listed, in order. At first, these are all candidates.
    """

    def __init__(self, candidates: list[LogLine], space: Space, value_rows: int) -> None:
        self.lines = candidates
        self._space = space
        self._value_rows = value_rows
        self._whole_rows = cache(self._count_rows)
        self._cut_rows: dict[LogLine, int] = {}
        """The rows of the lines that get fewer than they need."""
        self._choice = LineChoice(candidates, self._whole_rows)
        latest_term = max((line.entry.term for line in candidates), default=0)
        last_index = candidates[-1].index if candidates else 0
        self._index_right = MARGIN_PX + space.measure(str(last_index))
        self._chip_px = space.measure(f"term {latest_term}") + 2 * PADDING_PX
        self._left = self._index_right + PADDING_PX + self._chip_px + GAP_PX
        self._right = space.width_px - MARGIN_PX

    @property
    def row_count(self) -> int:
        return sum(map(self._rows_of, self.lines))

    @property
    def omission(self) -> str:
        """What the list has to say about the entries that it leaves out, or ""."""
        return self._choice.omission(self.lines)

    def keep_first(self, max_rows: int) -> None:
        """Keep the first index, and as many after it as fit."""
        ends = accumulate(map(self._rows_of, self.lines))
        excess = [line.index for line, end in zip(self.lines, ends, strict=True) if end > max_rows]
        if excess:
            stop = max(excess[0], self.lines[0].index + 1)
            self._keep({line: self._rows_of(line) for line in self.lines if line.index < stop})

    def keep_newest(self, newest: Index, max_rows: int) -> None:
        """Keep the newest index, the unusual entries, and as many others as fit."""
        self._keep(self._choice.rows_by_line(newest, max_rows))

    def _keep(self, rows_by_line: dict[LogLine, int]) -> None:
        shown_rows = {among_lines(line, rows_by_line): rows for line, rows in rows_by_line.items()}
        self.lines = sorted(shown_rows, key=lambda line: (line.index, -line.entry.term))
        self._cut_rows = {
            line: rows for line, rows in shown_rows.items() if rows < self._whole_rows(line)
        }

    def _rows_of(self, line: LogLine) -> int:
        return self._cut_rows.get(line) or self._whole_rows(line)

    def _count_rows(self, line: LogLine) -> int:
        return ceil(self._whole_texts(line, 0)[-1].y / self._space.line_px)

    # ---- shapes

    def shapes(self, top: float) -> Iterator[Shape]:
        size = self._space.text_px
        line_px = self._space.line_px
        chip_left = self._index_right + PADDING_PX
        for line, next_line in zip_longest(self.lines, self.lines[1:]):
            y = top + line_px / 2
            term = line.entry.term
            yield Text(self._index_right, y, size, str(line.index), colour="soft", anchor="end")
            yield Box(chip_left, top + 1, self._chip_px, line_px - 2, term_tint(term))
            yield Text(
                chip_left + self._chip_px / 2, y, size, f"term {term or '?'}", anchor="middle"
            )
            texts_of = self._cut_texts if line in self._cut_rows else self._whole_texts
            yield from texts_of(line, top)
            top += self._rows_of(line) * line_px
            if next_line and next_line.index > line.index + 1:
                yield Box(MARGIN_PX, top - 0.5, self._space.inner_px, 1, "line")

    def _whole_texts(self, line: LogLine, top: float) -> list[Text]:
        texts = self._command_texts(line, top)
        return texts + self._note_texts(self._note_beside(line, texts[-1]), texts[-1], line)

    def _cut_texts(self, line: LogLine, top: float) -> list[Text]:
        """The beginning of a command, and a short note in the last row."""
        space = self._space
        rows = self._cut_rows[line]
        width = self._right - self._left
        wordings = [line.note, *line.short_notes]
        note = next(
            (text for text in wordings if space.measure(text) <= NOTE_SHARE * width), wordings[-1]
        )
        note = "".join(space.cut(note, width - SHORTEST_COMMAND_PX, 1))
        command = "".join(line_text(line.entry.command))
        command_rows = space.cut(command, width - space.measure(note) - GAP_PX - 1, rows)
        styled = partial(Text, colour=command_colour(line), is_struck=line.fate in STRUCK_FATES)
        texts = [
            styled(self._left, top + (row + 0.5) * space.line_px, space.text_px, words)
            for row, words in enumerate(command_rows)
        ]
        return texts + self._note_texts(note, texts[-1], line)

    def _command_texts(self, line: LogLine, top: float) -> list[Text]:
        space = self._space
        width = self._right - self._left
        y = top + space.line_px / 2
        start, value = line_text(line.entry.command)
        is_struck = line.fate in STRUCK_FATES
        styled = partial(Text, colour=command_colour(line), is_struck=is_struck)
        is_short = len(value) <= LONGEST_BOLD_VALUE and space.measure(start, value) <= width
        if is_short and not is_struck:
            return [styled(self._left, y, space.text_px, start, value)]
        max_rows = len(space.wrap(start, width)) + self._value_rows
        return [
            styled(self._left, y + row * space.line_px, space.text_px, words)
            for row, words in enumerate(space.cut(start + value, width, max_rows))
        ]

    def _note_beside(self, line: LogLine, command: Text) -> str:
        """The longest wording that fits beside the command, or else the whole note."""
        for note in (line.note, *line.short_notes):
            if self._right_of(command, note) <= self._right:
                return note
        return line.note

    def _right_of(self, command: Text, note: str) -> float:
        return command.x + self._space.measure(command.words + note, command.strong) + GAP_PX

    def _note_texts(self, note: str, command: Text, line: LogLine) -> list[Text]:
        """A note, which takes the next row if it does not fit beside the command."""
        space = self._space
        colour = "bad" if line.fate in RED_FATES else "soft"
        needed_right = self._right_of(command, note)
        right = min(max(needed_right, NOTES_EM * space.text_px), self._right)
        y = command.y if needed_right <= self._right else command.y + space.line_px
        return [
            Text(right, y + row * space.line_px, space.text_px, words, colour=colour, anchor="end")
            for row, words in enumerate(space.wrap(note, self._right - self._left))
        ]


def command_colour(line: LogLine) -> str:
    return "ink" if is_write(line) else "soft"

"""The list of commands below a picture of the logs: which lines it has, and their shapes.

At the newest entry, the list prefers conflicts and writes, so it may have gaps, and says what each
one skips, unless the newest conflict needs that row.
views/log/line_choice.js chooses the lab's lines in the same order.
"""

from collections.abc import Iterable, Iterator
from functools import partial
from itertools import groupby, pairwise, zip_longest
from math import ceil, inf

from raftcore.explain.fates import Fate
from raftcore.vocabulary.basic_types import Index
from widgets.palette import term_tint
from widgets.text.commands import line_text
from widgets.view_data.shapes import MARGIN_PX, Box, Shape, Space, Text
from widgets.views.log.constants import (
    LONGEST_BOLD_VALUE,
    ONE_NO_OP,
    ONE_UNLISTED,
    SEVERAL_NO_OPS,
    SEVERAL_UNLISTED,
    STRUCK_FATES,
)
from widgets.views.log.log_lines import LogLine, request_id
from widgets.views.log.logs import is_bookkeeping

PADDING_PX = 3
"""The space between a text and the edge of its cell."""
GAP_PX = 6
"""The space between two texts, and above the list."""
NOTES_EM = 50
"""Where the notes end in a wide picture, so that they stay near their commands."""
RED_FATES = (Fate.WILL_BE_OVERWRITTEN, Fate.LOST)


class PictureList:
    """Lists some of the `candidates`. A value takes at most `value_rows` rows after its key.

    Attributes:
        lines: The lines that are listed, in order. At first, these are all candidates.
    """

    def __init__(self, candidates: list[LogLine], space: Space, value_rows: int) -> None:
        self.lines = candidates
        self._candidates = candidates
        self._lines_by_index = {
            index: list(lines) for index, lines in groupby(candidates, lambda line: line.index)
        }
        self._space = space
        self._value_rows = value_rows
        self._max_rows = inf
        self._row_counts: dict[tuple[LogLine, str], int] = {}
        latest_term = max((line.entry.term for line in candidates), default=0)
        self._index_right = MARGIN_PX + space.measure(str(max(self._lines_by_index, default=0)))
        self._chip_px = space.measure(f"term {latest_term}") + 2 * PADDING_PX
        self._left = self._index_right + PADDING_PX + self._chip_px + GAP_PX
        self._right = space.width_px - MARGIN_PX

    # ---- choosing lines

    def keep_first(self, max_rows: int) -> None:
        """Keep the first index, and as many after it as fit."""
        self._max_rows = max_rows
        self.lines, *later_groups = self._lines_by_index.values()
        self._add_groups(later_groups)

    def keep_newest(self, newest: Index, max_rows: int) -> None:
        """Keep the newest index. Then add conflicts, writes and other lines, while they fit."""
        self._max_rows = max_rows
        groups = list(self._lines_by_index.values())
        earlier_groups = [lines for lines in reversed(groups) if lines[0].index <= newest]
        later_groups = groups[len(earlier_groups) :]
        conflicts = [line for lines in groups if len(lines) > 1 for line in lines]
        self.lines = (earlier_groups or later_groups)[0]
        self._add(self.lines)  # This adds their retries.
        for line in filter(_is_write, reversed(conflicts)):
            if not self._add([line], reserves_gaps=line.index != conflicts[-1].index):
                break
        self._add_groups(lines for lines in earlier_groups if any(map(_is_write, lines)))
        self._add_groups(earlier_groups)
        self._add_groups(later_groups)
        self._close_gaps()

    def _add_groups(self, groups: Iterable[list[LogLine]]) -> None:
        for lines in groups:
            if not self._add(lines):
                break

    def _close_gaps(self) -> None:
        """Fill each gap of one index, since its line may need no more room than the gap's text."""
        indexes = {line.index for line in self.lines}
        for index, lines in reversed(self._lines_by_index.items()):
            if index - 1 in indexes and index + 1 in indexes:
                self._add(lines)

    def _add(self, new_lines: list[LogLine], *, reserves_gaps: bool = True) -> bool:
        """Add lines with their retries if all of them fit, and return whether they did."""
        retries = filter(None, map(self._retry_of, new_lines))
        distinct_lines = dict.fromkeys([*self.lines, *new_lines, *retries])
        lines = sorted(distinct_lines, key=lambda line: (line.index, -line.entry.term))
        gap_count = sum(later.index > line.index + 1 for line, later in pairwise(lines))
        fits = self._free_rows(lines) >= (gap_count if reserves_gaps else 0)
        if fits:
            self.lines = lines
        return fits

    def _free_rows(self, lines: list[LogLine]) -> float:
        """How many rows these lines leave for the texts on their gaps."""
        return self._max_rows - sum(self._rows_of(line, "") for line in lines)

    def _retry_of(self, line: LogLine) -> LogLine | None:
        """The line in which a client has repeated a write that will be overwritten."""
        request = request_id(line.entry)
        if not request or line.fate is not Fate.WILL_BE_OVERWRITTEN:
            return None
        for other in self._candidates:
            if request_id(other.entry) == request and other.fate is not Fate.WILL_BE_OVERWRITTEN:
                return other
        return None

    def with_gaps(self, lines: list[LogLine]) -> Iterator[tuple[LogLine, str]]:
        """Each line, with the text on the gap that follows it, or ""."""
        free_rows = self._free_rows(lines)
        for line, next_line in zip_longest(lines, lines[1:]):
            gap = range(line.index + 1, (next_line or line).index)
            if gap and free_rows > 0:
                free_rows -= 1
                yield line, self._gap_text(gap)
            else:
                yield line, ""

    def _gap_text(self, gap: range) -> str:
        has_only_no_ops = all(map(self._is_no_op, gap))
        if len(gap) == 1:
            template = ONE_NO_OP if has_only_no_ops else ONE_UNLISTED
            return template.format(index=gap[0])
        template = SEVERAL_NO_OPS if has_only_no_ops else SEVERAL_UNLISTED
        return template.format(first=gap[0], last=gap[-1])

    def _is_no_op(self, index: Index) -> bool:
        return {line.entry.command for line in self._lines_by_index.get(index, ())} == {None}

    def row_count(self, lines: list[LogLine]) -> int:
        return sum(self._rows_of(line, gap_text) for line, gap_text in self.with_gaps(lines))

    def _rows_of(self, line: LogLine, gap_text: str) -> int:
        if (line, gap_text) not in self._row_counts:
            last_text = self._texts(line, gap_text, 0)[-1]
            self._row_counts[line, gap_text] = ceil(last_text.y / self._space.line_px)
        return self._row_counts[line, gap_text]

    # ---- shapes

    def shapes(self, top: float) -> Iterator[Shape]:
        size = self._space.text_px
        line_px = self._space.line_px
        chip_left = self._index_right + PADDING_PX
        for line, gap_text in self.with_gaps(self.lines):
            y = top + line_px / 2
            term = line.entry.term
            yield Text(self._index_right, y, size, str(line.index), colour="soft", anchor="end")
            yield Box(chip_left, top + 1, self._chip_px, line_px - 2, term_tint(term))
            yield Text(
                chip_left + self._chip_px / 2, y, size, f"term {term or '?'}", anchor="middle"
            )
            yield from self._texts(line, gap_text, top)
            top += self._rows_of(line, gap_text) * line_px

    def _texts(self, line: LogLine, gap_text: str, top: float) -> list[Text]:
        """A command and its note. A gap's text is about other entries, so it has its own row."""
        texts = self._command_texts(line, top)
        is_lost = line.fate in RED_FATES
        note = self._note_beside(line, texts[-1])
        texts += self._note_texts(note, texts[-1], "bad" if is_lost else "soft")
        if gap_text:
            y = texts[-1].y + self._space.line_px
            texts.append(Text(MARGIN_PX, y, self._space.text_px, gap_text, colour="soft"))
        return texts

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

    def _note_texts(self, note: str, command: Text, colour: str) -> list[Text]:
        """A note, which takes the next row if it does not fit beside the command."""
        space = self._space
        needed_right = self._right_of(command, note)
        right = min(max(needed_right, NOTES_EM * space.text_px), self._right)
        y = command.y if needed_right <= self._right else command.y + space.line_px
        return [
            Text(right, y + row * space.line_px, space.text_px, words, colour=colour, anchor="end")
            for row, words in enumerate(space.wrap(note, self._right - self._left))
        ]


def command_colour(line: LogLine) -> str:
    return "ink" if _is_write(line) else "soft"


def _is_write(line: LogLine) -> bool:
    return not is_bookkeeping(line.entry)

"""Chooses the lines of the list below a picture of the logs, as line_choice.js does for the lab.

The list takes the unusual entries first, and then prefers writes, so it may have gaps. To make room
for an unusual entry, it cuts long commands rather than listing fewer, except the newest index's.
"""

from collections.abc import Callable, Iterator
from itertools import accumulate, groupby

from raftcore.explain.fates import Fate
from raftcore.vocabulary.basic_types import Index
from widgets.views.log.constants import (
    ONE_NO_OP,
    ONE_UNLISTED,
    ONE_UNUSUAL,
    RED_FATES,
    SEVERAL_NO_OPS,
    SEVERAL_UNLISTED,
    UNLISTED_BETWEEN,
    UNUSUAL_KINDS,
)
from widgets.views.log.log_lines import LogLine, request_id
from widgets.views.log.logs import is_bookkeeping


class LineChoice:
    """Chooses among `candidates`, which are in order. `rows_of` counts a whole line's rows."""

    def __init__(self, candidates: list[LogLine], rows_of: Callable[[LogLine], int]) -> None:
        self._candidates = candidates
        self._rows_of = rows_of
        self._lines_by_index = {
            index: list(lines) for index, lines in groupby(candidates, lambda line: line.index)
        }
        writes_first = sorted(candidates, key=is_write)[::-1]  # and of those, the newest first
        self._unusual = [
            line for kind in UNUSUAL_KINDS for line in writes_first if self._kind(line) == kind
        ]

    def _kind(self, line: LogLine) -> str:
        """A key of UNUSUAL_KINDS, or ""."""
        if line.fate in RED_FATES:
            return str(line.fate)
        if line.is_retry or line.fate is Fate.SKIPPED:
            return "repeat"
        return "conflict" if is_write(line) and len(self._lines_by_index[line.index]) > 1 else ""

    def rows_by_line(self, anchor: Index, max_rows: int) -> dict[LogLine, int]:
        """The lines of the last index up to `anchor` and others that fit, with their rows."""
        earlier_indexes = [index for index in self._lines_by_index if index <= anchor]
        anchor = max(earlier_indexes, default=self._candidates[0].index)
        anchor_lines = self._lines_by_index[anchor][::-1]
        chosen_lines = dict.fromkeys(anchor_lines)
        anchor_rows = sum(map(self._rows_of, anchor_lines))
        if anchor_rows > max_rows:
            return {line: self._rows_of(line) for line in chosen_lines}
        for group in self._unusual_groups():
            if len({*chosen_lines, *group}) - len(anchor_lines) + anchor_rows <= max_rows:
                chosen_lines |= dict.fromkeys(group)
        fit_whole = sum(map(self._rows_of, chosen_lines)) <= max_rows

        usual = self._usual_order(anchor)
        ends = accumulate(map(self._rows_of, usual[:max_rows]))
        # Conflicting commands may differ only at their ends, so no ordinary line cuts them.
        kept_whole = [
            line
            for line in chosen_lines
            if line.index == anchor or (fit_whole and len(self._lines_by_index[line.index]) > 1)
        ]
        most_lines = max_rows - sum(map(self._rows_of, kept_whole)) + len(kept_whole)
        wanted_count = min(sum(end <= max_rows for end in ends), most_lines)
        for line in usual:
            if line in self._unusual:
                continue
            has_enough = len(chosen_lines) >= wanted_count
            if has_enough and sum(map(self._rows_of, {*chosen_lines, line})) > max_rows:
                break
            chosen_lines[line] = None
        return self._shared_rows(list(dict.fromkeys([*kept_whole, *chosen_lines])), max_rows)

    def _unusual_groups(self) -> Iterator[list[LogLine]]:
        """Lines that are listed together or not at all. The entries that retries name come last."""
        for line in self._unusual:
            yield [line, *self._retries_of(line)[:1]]
        originals = {line.original for line in self._unusual}
        for line in reversed(self._candidates):
            if line.entry in originals and line not in self._unusual:
                yield [line]

    def _retries_of(self, line: LogLine) -> list[LogLine]:
        """Without its retry, a write that will be overwritten would seem to be lost."""
        request = request_id(line.entry)
        if not request or line.fate is not Fate.WILL_BE_OVERWRITTEN:
            return []
        return [
            other
            for other in self._candidates
            if request_id(other.entry) == request and other.fate is not Fate.WILL_BE_OVERWRITTEN
        ]

    def _usual_order(self, anchor: Index) -> list[LogLine]:
        """The order that fills the list. A run of no-ops and sessions gives way to writes."""
        writes = {line.index for line in self._candidates if is_write(line)} | {anchor}
        earlier = [index for index in reversed(self._lines_by_index) if index <= anchor]
        preferred = [
            index for index in earlier if index in writes or {index - 1, index + 1} <= writes
        ]
        indexes = dict.fromkeys([*preferred, *earlier, *self._lines_by_index])
        # Of conflicting entries, the older one has the note, so it comes first.
        return [line for index in indexes for line in reversed(self._lines_by_index[index])]

    def _shared_rows(self, lines: list[LogLine], max_rows: int) -> dict[LogLine, int]:
        """Each line gets a row, and the first ones get the rest."""
        spare_rows = max_rows - len(lines)
        rows_by_line = {}
        for line in lines:
            rows_by_line[line] = min(self._rows_of(line), 1 + spare_rows)
            spare_rows -= rows_by_line[line] - 1
        return rows_by_line

    def omission(self, lines: list[LogLine]) -> str:
        """What these lines leave out: the most important unusual entries, or else their gaps."""
        places = {(line.index, line.holders) for line in lines}
        omitted_lines = [line for line in self._unusual if (line.index, line.holders) not in places]
        kinds = [self._kind(it) for it in omitted_lines for _ in (it.index, *it.equal_indexes)]
        if kinds:
            count = kinds.count(kinds[0])
            words = ONE_UNUSUAL if count == 1 else UNUSUAL_KINDS
            return f"{count} {words[kinds[0]]}"
        listed = {index for line in lines for index in (line.index, *line.equal_indexes)}
        skipped = sorted(set(range(min(listed, default=0), max(listed, default=0))) - listed)
        if not skipped:
            return ""
        gap = range(skipped[0], skipped[-1] + 1)
        if len(gap) > len(skipped):
            return UNLISTED_BETWEEN.format(count=len(skipped))
        return self._gap_text(gap)

    def _gap_text(self, gap: range) -> str:
        has_only_no_ops = all(map(self._is_no_op, gap))
        if len(gap) == 1:
            template = ONE_NO_OP if has_only_no_ops else ONE_UNLISTED
            return template.format(index=gap[0])
        template = SEVERAL_NO_OPS if has_only_no_ops else SEVERAL_UNLISTED
        return template.format(first=gap[0], last=gap[-1])

    def _is_no_op(self, index: Index) -> bool:
        return {line.entry.command for line in self._lines_by_index.get(index, ())} == {None}


def is_write(line: LogLine) -> bool:
    return not is_bookkeeping(line.entry)

"""Fits the texts of a commit plot in pictures and figures, as plot_labels.js does in the lab.

Lengths are in pixels, for text of 11 pixels, and y grows downwards.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from fractions import Fraction
from itertools import batched, pairwise

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId
from widgets.view_data.shapes import Space
from widgets.views.commit_plot.commit_lanes import LanePeriod, end_of
from widgets.views.commit_plot.constants import (
    AFTER_BAR,
    ALL_SERVERS,
    AT_LEAST,
    BEFORE_BAR,
    CLEARANCE_PX,
    CUT_LEGEND,
    FOR_DURATION,
    KINDS,
    LABEL_AFTER,
    LABEL_BEFORE,
    LEADER_LEGEND,
    MARKS,
    MAX_RANGE_END,
    MIN_BAR_PX,
    NO_INDEX,
    OTHER_SERVERS,
    OTHERS_LEGEND,
    PADDING_PX,
    RESTART_LEGEND,
    SWATCH_PX,
    TENTHS_FROM_MS,
    WHOLE_SECONDS_FROM_MS,
)

ROW_PX = 12
DIGIT_PX = 8
NAMES_PX = 64

text_px = Space(width_px=0, text_px=11, lines=1).measure


class LabelRow(Struct):
    """A row of a label at the end of the lines. Without a number, it continues the row above."""

    number: str
    names: str
    y: float = 0.0


class PlacedBar(Struct):
    """A lane's bar with the label that fits, or "". The label begins at `label_x`."""

    period: LanePeriod
    left: float
    right: float
    label: str = ""
    label_x: float = 0.0

    @property
    def contains_label(self) -> bool:
        return self.left <= self.label_x < self.right

    @property
    def name(self) -> str:
        return self.period["labels"][-1]

    @property
    def has_words(self) -> bool:
        return self.label not in ("", MARKS.get(self.period["kind"]))


def commit_labels(
    commits: Mapping[ServerId, Index],
    server_count: int,
    y: Callable[[Index], float],
    limits: tuple[float, float],
) -> list[LabelRow]:
    """The labels at the ends of the lines, between the top and the bottom in `limits`.

    Lines that are less than a row apart form a bundle. Its label reaches at most halfway to the
    next bundle, so that it never stands beside another line.
    """
    bundles: list[list[Index]] = []
    for index in sorted(set(commits.values()), reverse=True):
        if bundles and y(index) - y(bundles[-1][-1]) < ROW_PX:
            bundles[-1].append(index)
        else:
            bundles.append([index])
    borders = [(y(upper[-1]) + y(lower[0])) / 2 for upper, lower in pairwise(bundles)]
    rooms = pairwise([limits[0], *borders, limits[1]])
    placed_rows = []
    for bundle, (top, bottom) in zip(bundles, rooms, strict=False):
        labels = [_label_rows(index, commits, server_count) for index in bundle]
        rows = _fitting_rows(labels, (bottom - top) / ROW_PX) or [LabelRow(range_text(bundle), "")]
        first_y = min(y(bundle[0]), bottom - (len(rows) - 0.5) * ROW_PX)
        for place, row in enumerate(rows):
            placed_rows.append(LabelRow(row.number, row.names, first_y + place * ROW_PX))
    unnamed_rows = [row for row in placed_rows if not row.names]
    has_room_for_name = len(unnamed_rows) == 1 and unnamed_rows[0].number.isdigit()
    if has_room_for_name and len(placed_rows) > 1:
        unnamed_rows[0].names = OTHER_SERVERS
    return placed_rows


def _fitting_rows(labels: list[list[LabelRow]], max_rows: float) -> list[LabelRow]:
    """The labels' rows. The longest lose their names until all fit; no rows if they never do."""
    for limit in range(max(map(len, labels)), 0, -1):
        rows = []
        for label in labels:
            rows += label if len(label) <= limit else [LabelRow(label[0].number, "")]
        if len(rows) <= max_rows:
            return rows
    return []


def _label_rows(index: Index, commits: Mapping[ServerId, Index], count: int) -> list[LabelRow]:
    names = [name for name in commits if commits[name] == index]
    if len(names) == count > 1:
        return [LabelRow(str(index), ALL_SERVERS)]
    per_row = 2 if any(len(name) > len("S9") for name in names) else 3
    return [
        LabelRow("" if number else str(index), " ".join(row))
        for number, row in enumerate(batched(names, per_row, strict=False))
    ]


def labels_px(highest_index: float) -> int:
    """The width of the labels at the ends of the lines, with the gap before them."""
    return DIGIT_PX * len(f"{highest_index:.0f}") + NAMES_PX


def range_text(indexes: Collection[Index]) -> str:
    """The commit indexes of some running servers; "down" if there are none.

    >>> range_text([4, 4]), range_text([7, 4, 5]), range_text([998, 1_002])
    ('4', '4–7', '≥998')
    """
    if not indexes:
        return NO_INDEX
    low, high = min(indexes), max(indexes)
    if low == high:
        return str(low)
    return f"{low}–{high}" if high <= MAX_RANGE_END else AT_LEAST.format(index=low)


def lane_name(servers: list[ServerId]) -> str:
    return f"{' '.join(servers)}:" if len(servers) > 1 else servers[0]


def place_bars(
    bars: list[LanePeriod], x: Callable[[float], float], width: float, now_ms: float
) -> list[PlacedBar]:
    """A lane's bars with their labels. `x` gives a moment's place, from 0 to `width`."""
    placed_bars: list[PlacedBar] = []
    for bar in bars:
        left = min(x(bar["begin_ms"]), width - MIN_BAR_PX)
        right = max(x(end_of(bar)), left + MIN_BAR_PX)
        if placed_bars:  # The previous bar may have been widened, and must stay visible.
            left = min(max(left, placed_bars[-1].right), right - MIN_BAR_PX)
        labels = _timed_labels(bar, now_ms) if bar["is_timed"] and left > 0 else bar["labels"]
        room = right - left - 2 * PADDING_PX
        label = next((label for label in labels if text_px(label) <= room), "")
        placed_bars.append(PlacedBar(bar, left, right, label, left + PADDING_PX))
    _label_short_bars(placed_bars, width)
    return placed_bars


def _timed_labels(bar: LanePeriod, now_ms: float) -> list[str]:
    duration = duration_text(min(end_of(bar), now_ms) - bar["begin_ms"])
    endings = f" {FOR_DURATION.format(duration=duration)}", f" {duration}", ""
    return [label + ending for label in bar["labels"] for ending in endings]


def _label_short_bars(bars: list[PlacedBar], width: float) -> None:
    """Point at a bar without a label from where the lane is empty, or else mark it."""
    limits = [*(bar.left for bar in bars[1:]), width]
    free_x = 0.0
    for bar, limit in zip(bars, limits, strict=False):
        if not bar.label:
            _label_short_bar(bar, free_x, limit - CLEARANCE_PX)
        free_x = max(bar.right, bar.label_x + text_px(bar.label)) + CLEARANCE_PX


def _label_short_bar(bar: PlacedBar, free_x: float, limit: float) -> None:
    label = bar.name
    label_before = LABEL_BEFORE.format(words=BEFORE_BAR.get(label, label))
    label_after = LABEL_AFTER.format(words=AFTER_BAR.get(label, label))
    before_x = bar.left - text_px(label_before) - PADDING_PX
    mark = MARKS.get(bar.period["kind"])
    # A sliver's label would seem to belong to the bar that it follows.
    is_sliver = bar.right < free_x
    if before_x >= free_x:
        bar.label = label_before
        bar.label_x = before_x
    elif not is_sliver and bar.right + PADDING_PX + text_px(label_after) <= limit:
        bar.label = label_after
        bar.label_x = bar.right + PADDING_PX
    elif mark and text_px(mark) + PADDING_PX <= bar.right - bar.left:
        bar.label = mark
        bar.label_x = (bar.left + bar.right - text_px(mark)) / 2


def place_key(bars: list[PlacedBar], width: float) -> Iterator[tuple[int, PlacedBar]]:
    """The key: a sample of each kind of bar that no label names, with the number of its row."""
    visible_names = {bar.name for bar in bars if bar.has_words}
    offset = SWATCH_PX + 2 * PADDING_PX
    row = 0
    left = 0.0
    for kind in sorted({bar.period["kind"] for bar in bars if bar.name not in visible_names}):
        first, *others = [bar for bar in bars if bar.period["kind"] == kind and not bar.has_words]
        label = first.name if all(bar.name == first.name for bar in others) else KINDS[kind]
        period = first.period.copy()
        if kind != "leads":
            period["term"] = None
        if left and left + offset + text_px(label) > width:
            row += 1
            left = 0.0
        yield row, PlacedBar(period, left, left + SWATCH_PX, label, left + offset)
        left += offset + text_px(label) + SWATCH_PX


def tick_text(at_ms: int) -> str:
    """A round moment on the time axis."""
    return f"{at_ms / 1000:.12g} s"


def end_text(at_ms: float) -> str:
    """The moment at the end of the time axis."""
    decimals = 2 if at_ms < 1_000 else 1
    return _seconds_text(at_ms, decimals)


def _seconds_text(time_ms: float, decimals: int) -> str:
    """A half is rounded up, as in the browser."""
    scale = 10**decimals
    seconds = int(Fraction(time_ms / 1000) * scale + Fraction(1, 2)) / scale
    return f"{seconds:.{decimals}f} s"


def duration_text(duration_ms: float) -> str:
    """A duration with about two digits.

    >>> duration_text(42), duration_text(2_140), duration_text(58_200)
    ('42 ms', '2.1 s', '58 s')
    """
    if duration_ms < TENTHS_FROM_MS:
        return f"{duration_ms:.0f} ms"
    decimals = 1 if duration_ms < WHOLE_SECONDS_FROM_MS else 0
    return _seconds_text(duration_ms, decimals)


def legends(skipped_ms: float, *, has_restarts: bool) -> list[str]:
    """What the colours, // and the rings mean, in wordings from longest to shortest."""
    notes = [CUT_LEGEND.format(duration=duration_text(skipped_ms))] if skipped_ms else []
    if has_restarts:
        notes.append(RESTART_LEGEND)
    colours = [LEADER_LEGEND] if notes else [LEADER_LEGEND, OTHERS_LEGEND]
    wordings = colours + notes, notes or colours[:1], notes[:1]
    return [" · ".join(parts) for parts in wordings]

"""The shapes of a picture of logs or stores, in pixels from its top left corner.

views/shapes_svg.py and figures/shapes_panel.py only paint them. Python can't measure text, so
widths are estimated for a wide font. In other fonts, texts are narrower than estimated.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import accumulate
from typing import Literal, TypeAlias

from msgspec import Struct

from raftcore.statemachine.display_text import cut_end

Colour: TypeAlias = str
"""A CSS colour, "none", or the theme's "ink", "soft", "bad", "line", "shade" or "paper"."""

Anchor: TypeAlias = Literal["start", "middle", "end"]

MARGIN_PX = 5
"""The space to the left and right of a picture's content."""

VALUE_LINES = 3
"""The most lines for one value. A longer value is cut at its end."""

TOOLTIP_SHARE = 0.75
"""A tooltip has larger type, so its lines are wrapped at this share of the picture's width."""

# An em is the size of the font, so these lengths scale with the text.
LINE_EM = 1.45
BOLD_FACTOR = 1.16
USUAL_EM = 0.64
UNKNOWN_EM = 1.05
WIDTHS_EM = {
    **dict.fromkeys("abdeghnopquvxy0123456789$_{}?*`LFPSETY", USUAL_EM),
    **dict.fromkeys(" ijlI.,:;'/\\|J·", 0.34),
    **dict.fromkeys("ftr!()[]-", 0.42),
    **dict.fromkeys('cksz"–', 0.57),
    **dict.fromkeys("ABCDGHKNOQRUVXZ&", 0.79),
    **dict.fromkeys("w+=<>#~^M×", 0.87),
}
"""Upper limits for the widths of characters in DejaVu Sans, which is wider than most fonts."""

# A word ends after a space or a slash, or after one of : _ - that follows a letter or a digit.
# For example, "user:1 a/b" is split into "user:", "1 ", "a/" and "b".
_WORDS = re.compile(r".*?(?:[ /]|(?<=\w)[:_-])|.+")
# A note is a sentence, or a part of a legend.
_NOTE_END = re.compile(r"(?<=\.) | · ")


class Outline(Struct, frozen=True):
    """The look of a box's border."""

    colour: Colour
    width_px: float
    is_dashed: bool = False


OUTLINES = {
    "uncommitted": Outline("soft", 1, is_dashed=True),
    "will be overwritten": Outline("bad", 1.5, is_dashed=True),
    "lost": Outline("bad", 1.5),
    "skipped": Outline("soft", 1),
}


class Box(Struct, frozen=True):
    """A rectangle. `outline` is a key of OUTLINES, or "". `hover` is a plain-text tooltip."""

    left: float
    top: float
    width: float
    height: float
    fill: Colour
    outline: str = ""
    hover: str = ""


class Disc(Struct, frozen=True):
    """A circle around (x, y), filled or hollow."""

    x: float
    y: float
    radius: float
    colour: Colour
    is_filled: bool


class Text(Struct, frozen=True):
    """One line: `words`, followed by `strong` in bold. y is the middle of the line.

    Any further parts are in `rest`, alternately plain and bold.
    A line of notes that leaves some out has all of them in `hover`, a plain-text tooltip.
    """

    x: float
    y: float
    size: float
    words: str = ""
    strong: str = ""
    colour: Colour = "ink"
    anchor: Anchor = "start"
    is_struck: bool = False
    hover: str = ""
    rest: tuple[str, ...] = ()

    @property
    def parts(self) -> list[tuple[str, bool]]:
        """Each part of the line that is not empty, and whether it is bold."""
        parts = (self.words, self.strong, *self.rest)
        return [(part, place % 2 == 1) for place, part in enumerate(parts) if part]


Shape: TypeAlias = Box | Disc | Text


class Picture(Struct, frozen=True):
    """Shapes below a title. Boxes are painted first, then discs, then texts."""

    title: str
    width: float
    height: float
    shapes: list[Shape]

    @property
    def boxes(self) -> list[Box]:
        return [shape for shape in self.shapes if isinstance(shape, Box)]

    @property
    def discs(self) -> list[Disc]:
        return [shape for shape in self.shapes if isinstance(shape, Disc)]

    @property
    def texts(self) -> list[Text]:
        return [shape for shape in self.shapes if isinstance(shape, Text)]


class Space(Struct, frozen=True):
    """The room for a picture, and the size of its text.

    Attributes:
        lines: The most lines of commands or of keys, unless a height is given.
        height_px: The maximum height of the picture, or None.
        has_brief_notes: Whether the notes get only one line.
    """

    width_px: float
    text_px: float
    lines: int
    height_px: float | None = None
    has_brief_notes: bool = False

    @property
    def line_px(self) -> int:
        return round(LINE_EM * self.text_px)

    @property
    def inner_px(self) -> float:
        """The width between the margins."""
        return self.width_px - 2 * MARGIN_PX

    def lines_beside(self, used_px: float) -> int:
        """How many lines fit, if the rest of the picture is this high."""
        if self.height_px is None:
            return self.lines
        return int((self.height_px - used_px) // self.line_px)

    def measure(self, words: str, strong: str = "") -> float:
        """An upper limit for the width of `words` followed by `strong` in bold, in pixels."""
        return self.text_px * (_width_em(words) + BOLD_FACTOR * _width_em(strong))

    def wrap(self, text: str, width_px: float, *, is_bold: bool = False) -> list[str]:
        """The whole text in lines, which end after a space or one of / : _ - if possible."""
        width_em = width_px / self.text_px / (BOLD_FACTOR if is_bold else 1)
        return list(_wrap_lines(text, width_em))

    def cut(self, text: str, width_px: float, count: int, *, is_bold: bool = False) -> list[str]:
        """At most `count` lines. If the text needs more, the last is full and ends with "…"."""
        lines = self.wrap(text, width_px, is_bold=is_bold)
        if len(lines) <= count:
            return lines
        free_em = width_px / self.text_px / (BOLD_FACTOR if is_bold else 1) - _width_em("…")
        # Fill the last line character by character, with as much as fits before the ellipsis.
        remainder = "".join(lines[count - 1 : count + 1])
        ends_em = accumulate(map(_width_em, remainder))
        length = sum(end <= free_em for end in ends_em)
        return [*lines[: count - 1], cut_end(remainder, length) + "…"]

    def notes(self, paragraphs: list[str], top: float) -> list[Text]:
        """Remarks below a picture, with a text for each line."""
        lines = [line for paragraph in paragraphs for line in self.wrap(paragraph, self.inner_px)]
        if self.has_brief_notes and len(lines) > 1:
            text = " ".join(filter(None, paragraphs))
            words = self._first_notes(text)
            hover = "\n".join(self.wrap(text, TOOLTIP_SHARE * self.inner_px))
            y = top + self.line_px / 2
            return [Text(MARGIN_PX, y, self.text_px, words, colour="soft", hover=hover)]
        return [
            Text(MARGIN_PX, top + (row + 0.5) * self.line_px, self.text_px, line, colour="soft")
            for row, line in enumerate(lines)
        ]

    def _first_notes(self, text: str) -> str:
        """As many whole notes as fit in one line, or else the beginning of the first."""
        beginnings = [f"{text[: end.start()]} …" for end in _NOTE_END.finditer(text)]
        for words in (text, *reversed(beginnings)):
            if self.measure(words) <= self.inner_px:
                return words
        return self.wrap(text, self.inner_px - self.measure("…"))[0] + "…"


@lru_cache(maxsize=4_096)  # every update shows mostly the same texts
def _width_em(text: str) -> float:
    return sum(WIDTHS_EM.get(character, UNKNOWN_EM) for character in text)


@lru_cache(maxsize=512)
def _wrap_lines(text: str, width_em: float) -> tuple[str, ...]:
    lines: list[str] = []
    for piece in _pieces(text, width_em):
        if lines and _width_em(lines[-1] + piece) <= width_em:
            lines[-1] += piece
        else:
            lines.append(piece)
    return tuple(lines)


def _pieces(text: str, width_em: float) -> Iterator[str]:
    """The words of a text, and the characters of each word that is longer than a line."""
    for word in _WORDS.findall(text):
        if _width_em(word) <= width_em:
            yield word
        else:
            yield from word

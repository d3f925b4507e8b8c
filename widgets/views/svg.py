"""The shapes of static pictures, which notebooks show without a kernel.

Shapes have the colours of `palette.LIGHT`, which a dark theme replaces; text is escaped.
"""

import re
from base64 import b64encode
from collections.abc import Iterable, Sequence
from html import escape
from textwrap import wrap

from widgets.palette import DARK, LIGHT

INK = LIGHT.ink
SOFT = LIGHT.soft
QUIET = LIGHT.quiet
LINE = LIGHT.line
SHADE = LIGHT.shade
PANEL = LIGHT.panel
DESK = LIGHT.desk
BAD = LIGHT.bad
ALARM = LIGHT.alarm
IN_THE_DARK = dict(zip(LIGHT.all_colours(), DARK.all_colours(), strict=True))
"""The dark theme's replacement for each colour of the light theme."""

TITLE_PX = 26
"""The height of a card's title."""
PADDING_PX = 10
"""The room between a card's edge and its title."""
GAP_PX = 8
"""The room between the cards on a desk, and around them."""
RADIUS_PX = 10
FONT = "system-ui, Segoe UI, Roboto, sans-serif"
LINE_LENGTH = 110
IMAGE_STYLE = (
    ".rl-static {max-width: 100%} "
    "[data-jp-theme-light=false] .rl-static, .vscode-dark .rl-static {color-scheme: dark}"
)

_NOT_XML = re.compile(r"[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""Characters that XML can't contain, not even escaped (XML 1.0, section 2.2).

The messages of a user's code may have them.
"""

_SIZE = re.compile(r'width="([^"]+)" height="([^"]+)"')

Point = tuple[float, float]


def picture(width: float, height: float, *shapes: str, fill: str = PANEL) -> str:
    """An SVG with a rounded background. Characters that XML can't contain become U+FFFD."""
    size = f'width="{width:g}" height="{height:g}" viewBox="0 0 {width:g} {height:g}"'
    background = box(0, 0, width, height, rx=RADIUS_PX, fill=fill)
    content = background + _NOT_XML.sub("\ufffd", "".join(shapes))
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" {size} '
        f'font-family="{FONT}">{_dark_style(content)}{content}</svg>'
    )


def _dark_style(content: str) -> str:
    """A style that gives these shapes the dark theme's colours, if the reader has that theme."""
    rules = "".join(
        f'[{paint}="{light}"]{{{paint}:{IN_THE_DARK[light]}}}'
        for paint, light in dict.fromkeys(re.findall(r' (fill|stroke)="(#\w+)"', content))
        if light in IN_THE_DARK
    )
    return f"<style>@media (prefers-color-scheme: dark) {{{rules}}}</style>"


def card(title: str, width: float, height: float, *shapes: str, note: str = "") -> str:
    """A picture with a title, and a grey note beside it.

    The shapes have `width` by `height` pixels below the title, so the card is `TITLE_PX` higher.
    """
    heading = f'<tspan font-weight="700">{escape(title)}</tspan>'
    if note:
        heading += f' <tspan dx="4" font-size="11" fill="{SOFT}">{escape(note)}</tspan>'
    return picture(
        width,
        TITLE_PX + height,
        f'<text x="{PADDING_PX}" y="18" font-size="12" fill="{INK}">{heading}</text>',
        moved(0, TITLE_PX, *shapes),
    )


def desk(*rows: Sequence[str]) -> str:
    """Rows of pictures as cards on a desk. Empty strings and empty rows are left out.

    The cards of a row are equally high, and the last one reaches to the desk's right edge.
    """
    filled_rows = [[svg for svg in row if svg] for row in rows if any(row)]
    width = max(sum(size_of(svg)[0] + GAP_PX for svg in row) for row in filled_rows)
    shapes = []
    top: float = GAP_PX
    for row in filled_rows:
        height = max(size_of(svg)[1] for svg in row)
        left: float = GAP_PX
        for place, svg in enumerate(row, 1):
            card_width = width - left if place == len(row) else size_of(svg)[0]
            edge = box(-1, -1, card_width + 2, height + 2, rx=RADIUS_PX + 1, fill=LINE)
            panel = box(0, 0, card_width, height, rx=RADIUS_PX, fill=PANEL)
            shapes.append(moved(left, top, edge, panel, svg))
            left += card_width + GAP_PX
        top += height + GAP_PX
    return picture(width + GAP_PX, top, *shapes, fill=DESK)


def moved(x: float, y: float, *shapes: str) -> str:
    return f'<g transform="translate({x:g},{y:g})">{"".join(shapes)}</g>'


def size_of(svg: str) -> Point:
    """The width and the height of a `picture`."""
    match = _SIZE.search(svg)
    assert match
    return float(match[1]), float(match[2])


def column(*pictures: str) -> str:
    """These pictures from top to bottom. Empty strings are left out."""
    width = height = 0.0
    groups = []
    for svg in filter(None, pictures):
        groups.append(moved(0, height, svg))
        svg_width, svg_height = size_of(svg)
        width = max(width, svg_width)
        height += svg_height
    return picture(width, height, *groups)


def html_image(svg: str, description: str) -> str:
    """The SVG as HTML.

    A browser draws an image in the `color-scheme` of its element. JupyterLab's themes do not set
    that property, so IMAGE_STYLE does.

    The image loads lazily. It is hidden while a kernel runs, and the browser would otherwise keep
    every version of it in memory.
    """
    source = f"data:image/svg+xml;base64,{b64encode(svg.encode()).decode()}"
    return (
        f'<img class="rl-static" loading="lazy" alt="{escape(description)}" src="{source}">\n'
        f"<style>{IMAGE_STYLE}</style>"
    )


class StaticPicture:
    """A picture that a notebook can show. `data` is the SVG."""

    def __init__(self, data: str) -> None:
        self.data = data

    def _repr_html_(self) -> str:
        return html_image(self.data, "")

    def _repr_svg_(self) -> str:
        return self.data


def output_data(svg: str, description: str) -> dict[str, str]:
    """The MIME bundle of a cell output that shows this SVG."""
    return {
        "text/html": html_image(svg, description),
        "image/svg+xml": svg,
        "text/plain": description,
    }


def text(
    x: float,
    y: float,
    words: str,
    *,
    size: int = 12,
    fill: str = INK,
    bold: bool = False,
    anchor: str = "middle",
) -> str:
    weight = ' font-weight="700"' if bold else ""
    return (
        f'<text x="{x:.1f}" y="{y:.1f}" font-size="{size}" fill="{fill}" '
        f'text-anchor="{anchor}"{weight}>{escape(words)}</text>'
    )


def circle(x: float, y: float, r: float, **paint: object) -> str:
    return f'<circle cx="{x:.1f}" cy="{y:.1f}" r="{r:g}"{attributes(paint)}/>'


def box(x: float, y: float, width: float, height: float, **paint: object) -> str:
    return (
        f'<rect x="{x:.1f}" y="{y:.1f}" width="{width:g}" height="{height:g}"{attributes(paint)}/>'
    )


def stroke(start: Point, end: Point, **paint: object) -> str:
    return (
        f'<line x1="{start[0]:.1f}" y1="{start[1]:.1f}" x2="{end[0]:.1f}" '
        f'y2="{end[1]:.1f}"{attributes(paint)}/>'
    )


def attributes(paint: dict[str, object]) -> str:
    """SVG attributes, each after a space. A name such as stroke_width becomes stroke-width."""
    return "".join(
        f' {name.replace("_", "-")}="{escape(str(value))}"' for name, value in paint.items()
    )


def text_svg(lines: Iterable[str]) -> str:
    """Lines of text, wrapped; the first one is bold."""
    rows = []
    for number, line in enumerate(lines):
        is_bold = number == 0
        parts = wrap(line, LINE_LENGTH) or [""]  # An empty line still takes a row.
        rows += [(is_bold, part) for part in parts]
    texts = [
        text(PADDING_PX, 18 + 18 * row, part, size=13, bold=bold, anchor="start")
        for row, (bold, part) in enumerate(rows)
    ]
    return picture(820, 10 + 18 * len(rows), *texts)

"""The static picture of the key-value stores."""

from raftcore.trace.view import ClusterView
from widgets.models.store_layout import Mark, StoreLayout, StoreText
from widgets.models.store_rows import remarks
from widgets.models.stores import StoreKeys
from widgets.views.svg import BAD, INK, LINE, SOFT, picture, stroke, text

WIDTH = 410
MARGIN_PX = 8
CHARACTER_PX = 8
LINE_PX = 19
MAX_LINES = 10
LONGEST_REMARK = 64
INKS: dict[Mark, str] = {"soft": SOFT, "stale": SOFT, "diverged": BAD}


def stores_svg(view: ClusterView) -> str:
    """The most important keys, with their values and the servers that have them."""
    keys = StoreKeys()
    keys.follow(view)
    layout = StoreLayout(keys, (WIDTH - 2 * MARGIN_PX) // CHARACTER_PX, MAX_LINES)
    y = 14
    drawn = [text(MARGIN_PX, y, "kvStore", bold=True, anchor="start")]
    drawn += [_text(heading, y) for heading in layout.headings]
    for lines in layout.blocks.values():
        drawn.append(stroke((MARGIN_PX, y + 5), (WIDTH - MARGIN_PX, y + 5), stroke=LINE))
        for line in lines:
            y += LINE_PX
            drawn += [_text(one, y) for one in line]
    remark = next((it for it in remarks(keys) if len(it) <= LONGEST_REMARK), "")
    for note in filter(None, (keys.rest_text(list(layout.blocks)), remark)):
        y += LINE_PX
        drawn.append(text(MARGIN_PX, y, note, size=11, fill=SOFT, anchor="start"))
    return picture(WIDTH, y + 8, *drawn)


def _text(one: StoreText, y: int) -> str:
    column = (one.left + one.right) / 2 if one.server else one.left
    return text(
        MARGIN_PX + CHARACTER_PX * column,
        y,
        one.text,
        fill=INKS.get(one.mark, INK),
        bold=one.mark == "strong",
        anchor="middle" if one.server else "start",
    )

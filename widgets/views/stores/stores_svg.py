"""The static picture of the key-value stores. Its rows have the heights of those of the logs."""

from raftcore.trace.view import ClusterView
from widgets.models.stores import StoreKeys, most_advanced
from widgets.text.commands import value_text
from widgets.text.format import fit
from widgets.views.log.log_svg import CHARACTER_PX, HEAD_PX, ROW_PX, rows_height
from widgets.views.svg import SOFT, box, faded, picture, text

NAME_PX, WIDTH = 60, 410
EQUAL, DIFFERENT = "#f1f3f5", "#e69f0044"


def stores_svg(view: ClusterView) -> str:
    """Each server's values of the most important keys."""
    keys, latest = StoreKeys(), most_advanced(view).kv_store
    keys.follow(view)
    widths = keys.fit((WIDTH - NAME_PX) // CHARACTER_PX)
    rows = {HEAD_PX + ROW_PX * row: server for row, server in enumerate(view.servers.values())}
    rest = keys.rest_text(list(widths)) if widths else "no keys yet"
    drawn = [
        text(4, 14, "kvStore", bold=True, anchor="start"),
        text(NAME_PX, rows_height(view) - 3, rest, size=11, fill=SOFT, anchor="start"),
    ]
    for y, server in rows.items():
        name = server.id if server.alive else f"{server.id} crashed"
        drawn.append(faded(server, text(4, y + 20, name, bold=True, anchor="start")))
    x = NAME_PX
    for key, characters in widths.items():
        width = CHARACTER_PX * characters
        drawn.append(
            text(x + width / 2, 14, fit(keys.heading(key), characters), size=11, bold=True)
        )
        for y, value in ((y, it.kv_store.get(key)) for y, it in rows.items() if it.alive):
            fill = EQUAL if value == latest.get(key) else DIFFERENT
            drawn.append(box(x + 1, y + 1, width - 2, 29, rx=4, fill=fill))
            drawn.append(
                text(x + width / 2, y + 20, fit(value_text(value), characters - 1), size=11)
            )
        x += width
    return picture(WIDTH, rows_height(view), *drawn)

"""The static picture of the key-value stores. Its rows have the heights of those of the logs."""

from raftcore.trace.view import ClusterView
from widgets.models.stores import Condition, StoreKeys
from widgets.text.format import fit
from widgets.views.log.log_svg import CHARACTER_PX, HEAD_PX, ROW_PX, rows_height
from widgets.views.svg import BAD, INK, SOFT, box, faded, picture, text

NAME_PX = 60
WIDTH = 410
PLAIN = "#f1f3f5"
FILLS: dict[Condition, str] = {"stale": "#e69f0044", "diverged": f"{BAD}55"}
INKS: dict[Condition, str] = {"behind": SOFT, "crashed": SOFT, "diverged": BAD}


def stores_svg(view: ClusterView) -> str:
    """Each server's standing, and its values of the most important keys."""
    keys = StoreKeys()
    keys.follow(view)
    widths = keys.fit((WIDTH - NAME_PX) // CHARACTER_PX)
    rows = {HEAD_PX + ROW_PX * row: server for row, server in enumerate(view.servers.values())}
    rest = keys.rest_text(list(widths)) if widths else "no keys yet"
    remarks = "; ".join(filter(None, (keys.trouble_text(), rest)))
    drawn = [
        text(4, 14, "kvStore", bold=True, anchor="start"),
        text(NAME_PX, rows_height(view) - 3, remarks, size=11, fill=SOFT, anchor="start"),
    ]
    for y, server in rows.items():
        standing = keys.standings[server.id]
        name_y = y + (13 if standing.text else 20)
        drawn.append(faded(server, text(4, name_y, server.id, bold=True, anchor="start")))
        if standing.text:
            ink = INKS.get(standing.condition, INK)
            drawn.append(text(4, y + 26, standing.text, size=10, fill=ink, anchor="start"))
    x = NAME_PX
    for key, characters in widths.items():
        width = CHARACTER_PX * characters
        heading = keys.short_heading(key, characters, widths)
        drawn.append(text(x + width / 2, 14, heading, size=11, bold=True))
        labels = keys.labels(key)
        for y, server in rows.items():
            if not server.alive:
                continue
            condition = keys.condition_of(server, key)
            label = fit(labels[server.encoded_store.get(key)], characters - 1, labels.values())
            ink = SOFT if condition == "behind" else INK
            drawn.append(box(x + 1, y + 1, width - 2, 29, rx=4, fill=FILLS.get(condition, PLAIN)))
            drawn.append(text(x + width / 2, y + 20, label, size=11, fill=ink))
        x += width
    return picture(WIDTH, rows_height(view), *drawn)

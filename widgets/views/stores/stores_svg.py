"""The static picture of the key-value stores. Its rows have the heights of those of the logs."""

from heapq import nsmallest
from itertools import islice

from raftcore.trace.view import ClusterView, ServerView
from widgets.text.format import clip
from widgets.views.log.log_svg import HEAD_PX, ROW_PX, rows_height
from widgets.views.svg import SOFT, box, faded, picture, text

MAX_KEYS, MAX_KEYS_READ = 4, 1_000
NAME_PX, COLUMN_PX, WIDTH = 30, 72, 410


def stores_svg(view: ClusterView) -> str:
    """Each server's values of the first keys."""
    servers = list(view.servers.values())
    # a large store must not be read whole
    some = {key for server in servers for key in islice(server.kv_store, MAX_KEYS_READ)}
    more = max(len(some), *(len(server.kv_store) for server in servers)) - MAX_KEYS
    keys = {
        key: NAME_PX + COLUMN_PX * column for column, key in enumerate(nsmallest(MAX_KEYS, some))
    }
    drawn = [
        text(x + COLUMN_PX / 2, HEAD_PX - 6, clip(key, 9), bold=True) for key, x in keys.items()
    ]
    if more > 0 or not keys:
        words = f"+ {more:,} more" if keys else "no keys yet"
        drawn.append(
            text(
                NAME_PX + COLUMN_PX * len(keys),
                HEAD_PX - 6,
                words,
                size=11,
                fill=SOFT,
                anchor="start",
            )
        )
    for row, server in enumerate(servers):
        y = HEAD_PX + ROW_PX * row
        drawn.append(faded(server, text(4, y + 23, server.id, bold=True, anchor="start")))
        drawn += [
            value(server.kv_store.get(key), view.latest_leader, key, x, y)
            for key, x in keys.items()
            if server.alive
        ]
    return picture(WIDTH, rows_height(view), *drawn)


def value(held: str | None, leader: ServerView | None, key: str, x: float, y: float) -> str:
    """A cell, dashed if it differs from the leader's."""
    differs = leader is not None and held != leader.kv_store.get(key)
    paint: dict[str, object] = (
        {"fill": "none", "stroke": SOFT, "stroke_dasharray": "3 3"}
        if differs
        else {"fill": "#f1f3f5"}
    )
    cell = box(x + 2, y + 1, COLUMN_PX - 4, 33, rx=6, **paint)
    return cell + text(x + COLUMN_PX / 2, y + 23, clip("–" if held is None else held, 9))

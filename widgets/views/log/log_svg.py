"""The static picture of the logs."""

from raftcore.trace.view import ClusterView, ServerView
from widgets.palette import term_colours
from widgets.text.commands import command_text
from widgets.views.ring.servers import role_name
from widgets.views.svg import INK, SOFT, box, faded, picture, text

COLUMNS = 10
HEAD_PX, ROW_PX = 20, 40


def log_svg(view: ClusterView, columns: int = COLUMNS) -> str:
    """The last columns of every log."""
    end = max(server.log.last_index for server in view.servers.values())
    first = max(1, end - columns + 1)
    heads = [
        text(105 + 62 * place, 14, str(first + place), size=11, fill=SOFT)
        for place in range(min(columns, end))
    ]
    if view.is_opaque:
        heads.append(text(4, 14, "applied", size=11, fill=SOFT, anchor="start"))
    rows = [
        log_row(server, first, columns, HEAD_PX + ROW_PX * place)
        for place, server in enumerate(view.servers.values())
    ]
    return picture(80 + 62 * columns, rows_height(view), *heads, *rows)


def rows_height(view: ClusterView) -> int:
    """The height of a picture with a row for each server, in pixels."""
    return HEAD_PX + ROW_PX * len(view.servers) + 4


def log_row(server: ServerView, first: int, columns: int, y: float) -> str:
    letter = "–" if role_name(server) == "non-leader" else server.role.value[0].upper()
    role = letter if server.alive else "crashed"
    drawn = [text(4, y + 16, server.id, bold=True, anchor="start")]
    drawn += [
        text(4, y + 29, f"{role} · t{server.current_term}", size=11, fill=SOFT, anchor="start")
    ]
    held_from = max(first, server.log.base_index + 1)  # earlier entries are compacted
    for index, entry in enumerate(server.log.window(held_from, first + columns - 1), held_from):
        x, solid = 76 + 62 * (index - first), index <= server.known_committed
        fill, ink = term_colours(entry.term)
        edge: dict[str, object] = (
            {"stroke": INK}
            if solid
            else {"stroke": SOFT, "stroke_dasharray": "4 3", "fill_opacity": 0.45}
        )
        drawn.append(box(x + 1, y + 1, 56, 33, rx=6, fill=fill, stroke_width=2, **edge))
        drawn += [
            text(
                x + 29,
                y + 15,
                str(entry.term or "?"),
                size=11,
                bold=True,
                fill=ink if solid else INK,
            )
        ]
        drawn += [
            text(
                x + 29, y + 28, command_text(entry.command, 8), size=11, fill=ink if solid else INK
            )
        ]
    if server.alive and first - 1 <= server.commit_index < first + columns:
        drawn.append(box(72 + 62 * (server.commit_index - first + 1), y - 1, 4, 37, fill=INK))
    return faded(server, *drawn)

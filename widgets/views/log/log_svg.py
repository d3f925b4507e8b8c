"""The static picture of the logs."""

from collections.abc import Iterator

from raftcore.checks.fates import Fate
from raftcore.trace.view import ClusterView, ServerView
from widgets.models.log_layout import Cell, fit_columns, row_cells
from widgets.models.logs import (
    LogSource,
    log_source,
    marked_fates,
    overwritten_from,
    with_saved_logs,
)
from widgets.palette import term_colour, term_tint
from widgets.text.labels import role_name
from widgets.views.svg import BAD, INK, LINE, SOFT, box, faded, picture, text

HEAD_PX = 20
ROW_PX = 40
NAME_PX = 76
CHARACTER_PX = 7


def log_svg(view: ClusterView, width: int = 700) -> str:
    """The most important entries of every log, in `width` pixels."""
    view = with_saved_logs(view)
    title = "Applied" if log_source(view) is LogSource.APPLIED else "Logs"
    columns = fit_columns(view, (width - NAME_PX - 4) // CHARACTER_PX)
    overwritten = overwritten_from(view)
    fates = marked_fates(view, [column.first for column in columns if not column.is_fold])
    drawn = [text(4, 14, title, bold=True, anchor="start")]
    drawn += [
        text(_x(it.left + it.width / 2), 14, it.heading, size=11, fill=SOFT) for it in columns
    ]
    for row, server in enumerate(view.servers.values()):
        y = HEAD_PX + ROW_PX * row
        shapes = list(_name(server, y))
        for cell in row_cells(server, columns):
            fate = fates.get((server.id, cell.last)) if cell.is_entry else None
            if server.id in overwritten and cell.last >= overwritten[server.id]:
                fate = Fate.WILL_BE_OVERWRITTEN
            shapes += _cell(cell, server, y, fate)
        drawn.append(faded(server, *shapes))
    return picture(width, rows_height(view), *drawn)


def rows_height(view: ClusterView) -> int:
    """The height of a picture with a row for each server, in pixels."""
    return HEAD_PX + ROW_PX * len(view.servers) + 4


def _x(characters: float) -> float:
    return NAME_PX + CHARACTER_PX * characters


def _name(server: ServerView, y: float) -> Iterator[str]:
    if server.role is None:
        role = "down"
    elif role_name(server.role, server.known) == "non-leader":
        role = "–"
    else:
        role = server.role.value[0].upper()
    yield text(4, y + 16, server.id, bold=True, anchor="start")
    yield text(4, y + 29, f"{role} · t{server.current_term}", size=11, fill=SOFT, anchor="start")


def _cell(cell: Cell, server: ServerView, y: float, fate: Fate | None) -> Iterator[str]:
    """The shapes of an entry or a fold: background, border, text and the commit index's mark."""
    x = _x(cell.column.left)
    width = CHARACTER_PX * cell.column.width
    is_committed = cell.last <= server.known_committed
    if not cell.stripes:
        yield box(x + 1, y + 1, width - 2, 33, rx=4, fill=LINE)
    elif not cell.is_entry or (is_committed and fate is not Fate.SKIPPED):
        for left, right, term in cell.stripes:
            yield box(_x(left), y + 1, _x(right) - _x(left), 33, rx=4, fill=term_tint(term))
    if cell.stripes and (border := _border(cell, fate, is_committed=is_committed)):
        yield box(x + 2, y + 1, width - 4, 33, rx=4, fill="none", stroke_width=1.5, **border)
    yield from _labels(cell, y)
    if cell.is_entry and fate in (Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED):
        yield box(x + 6, y + (24 if cell.lines[1] else 18), width - 12, 1, fill=INK)
    if server.alive and cell.last == server.commit_index:
        yield box(x + width - 3, y + 1, 3, 33, fill=INK)


def _border(cell: Cell, fate: Fate | None, *, is_committed: bool) -> dict[str, str]:
    """The attributes of a cell's border; none for an ordinary committed entry."""
    _, _, term = cell.stripes[-1]
    colour = BAD if fate is Fate.WILL_BE_OVERWRITTEN else term_colour(term)
    if fate is Fate.SAFE:
        return {"stroke": colour}
    if not is_committed:
        return {"stroke": colour, "stroke_dasharray": "4 3"}
    return {"stroke": SOFT} if fate is Fate.SKIPPED else {}


def _labels(cell: Cell, y: float) -> Iterator[str]:
    middle = _x(cell.column.left + cell.column.width / 2)
    key, value = cell.lines
    if cell.is_entry:
        [(left, _, term)] = cell.stripes
        number = str(term or "?")
        if not (key or value):
            yield text(middle, y + 22, number, size=13, bold=True)
            return
        yield text(_x(left) + 3, y + 12, number, size=11, fill=SOFT, anchor="start")
    yield text(middle, y + (15 if value else 24), key, size=11)
    yield text(middle, y + 28, value, size=11)

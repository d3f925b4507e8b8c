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
from widgets.palette import term_colours
from widgets.text.labels import role_name
from widgets.views.svg import BAD, GOOD, INK, LINE, SOFT, box, faded, picture, text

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
        role = "crashed"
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
    is_solid = is_committed and cell.is_entry and fate is not Fate.SKIPPED
    ink = INK
    for left, right, term in cell.stripes:
        fill, term_ink = term_colours(term)
        ink = term_ink if is_solid else INK
        opacity = 1 if is_solid else 0.35
        yield box(_x(left), y + 1, _x(right) - _x(left), 33, rx=4, fill=fill, fill_opacity=opacity)
        if cell.is_entry:
            yield text(x + 4, y + 11, str(term or "?"), size=9, fill=ink, anchor="start")
    if not cell.stripes:
        yield box(x + 1, y + 1, width - 2, 33, rx=4, fill=LINE)
    elif fate is Fate.SAFE:
        yield box(x + 2, y + 1, width - 4, 33, rx=4, fill="none", stroke=GOOD, stroke_width=2)
    elif not is_committed:
        edge = BAD if fate is Fate.WILL_BE_OVERWRITTEN else SOFT
        yield box(
            x + 2, y + 1, width - 4, 33, rx=4, fill="none", stroke=edge, stroke_dasharray="4 3"
        )
    key, value = cell.lines
    if cell.is_entry and fate in (Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED):
        yield box(x + 6, y + (24 if value else 18), width - 12, 1, fill=INK)  # struck through
    yield text(x + width / 2, y + (15 if value else 22), key, size=11, fill=ink)
    yield text(x + width / 2, y + 28, value, size=11, fill=ink)
    if server.alive and cell.last == server.commit_index:
        yield box(x + width - 3, y - 1, 4, 37, fill=INK)

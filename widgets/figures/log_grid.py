"""The logs of all servers at one moment."""

import pandas as pd
from msgspec import Struct

from raftcore.arguments.public import public_function
from raftcore.facts.logs import holds
from raftcore.texts.commands import command_text
from raftcore.texts.format import LONGEST
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from widgets.figures.canvas import Figure
from widgets.figures.panels import cell_table, static_figure
from widgets.figures.shapes_panel import ShapesPanel
from widgets.play.frame_source import without_fates
from widgets.view_data.choices import chosen_indexes
from widgets.view_data.shapes import Picture, Space
from widgets.views.log.log_picture import LogPictureLayout
from widgets.views.log.logs import with_saved_logs

# The number of lines of text that the panel has room for.
LINES = 10
COMPACT_LINES = 4


@public_function
def log_grid(
    run: Run, at_ms: float | None = None, *, indexes: range | None = None, fates: bool = True
) -> Figure:
    """Plot each server's log at one moment.

    The figure has a column for each index, and says which indexes it leaves out. If the whole log
    fits, the cells show the commands. Otherwise they show only their terms, and a list below has
    the commands. Hover over a cell for its command.

    A cell has the colour of its term. It is filled if the server knows that the entry is committed,
    and pale and dashed if not. A bar marks the commit index. A leader has an L, which is hollow if
    it can't commit. A row says if its server is down, paused or cut off.

    The band below the indexes says what is committed, and what the leader still needs.
    A dot marks a copy that it counts, and a star an entry that is not synced.

    An entry that is lost or will be overwritten has a red border, and its command is struck
    through, as is one that was skipped as a repeat.

    Args:
        run: A cluster or a recording.
        at_ms: The moment, in simulated milliseconds. By default, the end of the run.
        indexes: The indexes to show, such as `range(20, 31)`. By default, the newest that fit.
        fates: Whether to say what will become of entries, and what they need. Pass False for the
            picture of an exam problem.

    Raises:
        ConfigError: The run, the time or `indexes` is invalid.
    """
    return static_figure(Logs(chosen_indexes(indexes), fates=fates), run, at_ms)


class LogCell(Struct, frozen=True):
    """An entry in one server's log.

    Attributes:
        committed: Whether this server knows it to be committed; None while it is crashed.
    """

    server: ServerId
    index: Index
    term: Term
    command: str
    committed: bool | None


class Logs(ShapesPanel):
    """A row for each server, and a column for each index. If `compact`, it lists fewer commands."""

    name = "logs"

    def __init__(
        self, indexes: range | None = None, *, compact: bool = False, fates: bool = True
    ) -> None:
        super().__init__(COMPACT_LINES if compact else LINES)
        self._requested_indexes = indexes
        self._shows_fates = fates
        self._visible_indexes = range(0)

    def picture(self, view: ClusterView, space: Space) -> Picture:
        if not self._shows_fates:
            view = without_fates(view)
        layout = LogPictureLayout(
            view, space, self._requested_indexes, explains_pending=self._shows_fates
        )
        self._visible_indexes = layout.indexes
        return layout.picture

    def table(self, view: ClusterView) -> pd.DataFrame:
        types = {
            "server": "str",
            "index": "Int64",
            "term": "Int64",
            "command": "str",
            "committed": "boolean",
        }
        return cell_table(view, _cells(with_saved_logs(view), self._visible_indexes), types)


def _cells(view: ClusterView, indexes: range) -> list[LogCell]:
    cells = []
    for server in view.servers.values():
        for index in indexes:
            if holds(server.log, index):
                entry = server.log[index]
                command = command_text(entry.command, LONGEST)
                committed = index <= server.commit_index if server.alive else None
                cells.append(LogCell(server.id, index, entry.term, command, committed))
    return cells

"""How long a view that is not part of a lab lives, and how it refers to its run."""

from collections.abc import Callable
from typing import Protocol
from weakref import ref

from raftcore.trace.run import Run
from widgets.jupyter import cell_outputs
from widgets.play.player import Player


class Replaceable(Protocol):
    """What this module needs of a `View`."""

    cells: set[str | None]

    def release(self) -> None: ...

    def close(self) -> None: ...


def replace_earlier_views(view: Replaceable, player: Player) -> None:
    """Release the views that this one replaces.

    In a notebook, those come from an earlier execution of this cell. Elsewhere, they are the
    standalone views of any other run.
    """
    cell, execution = cell_outputs.current_execution()
    # `register_output(output, place, owner)` closes the outputs that another owner has at that
    # place.
    if not cell_outputs.has_kernel():
        cell_outputs.register_output(_StandaloneView(view), "alone", player)
    elif cell is not None:
        cell_outputs.register_output(_ViewInCell(view, cell), ("alone", cell), execution)


class _StandaloneView:
    """Releases a view when a view of another run is created. The view keeps its last frame."""

    def __init__(self, view: Replaceable) -> None:
        self._view = view

    def close(self) -> None:
        self._view.release()


class _ViewInCell:
    """Removes a view when its cell runs again.

    If another cell or browser tab may show the view too, it is only released: it stops following
    its run, and keeps its last frame.
    """

    def __init__(self, view: Replaceable, cell: str) -> None:
        self._view = view
        self._cell = cell
        self._page = cell_outputs.current_page()

    def close(self) -> None:
        is_only_in_this_cell = self._view.cells <= {self._cell}
        is_same_page = cell_outputs.current_page() == self._page
        if is_only_in_this_cell and is_same_page:
            self._view.close()
        else:
            self._view.release()


def reference_to(run: Run) -> Callable[[], Run | None]:
    """A weak reference to the run, or a strong one if its class does not support that."""
    try:
        return ref(run)
    except TypeError:
        return lambda: run

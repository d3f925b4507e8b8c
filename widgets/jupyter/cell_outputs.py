"""Finds out which notebook cell is running, and closes its widgets when it runs again.

An output is registered at a *place*, such as a cell, for an *owner*, such as one execution of that
cell. A new owner closes what the previous one left at that place.
"""

from collections import Counter
from collections.abc import Callable
from inspect import currentframe
from traceback import walk_stack
from typing import Any, Protocol
from uuid import uuid4

from IPython.core.getipython import get_ipython
from ipywidgets import interactive

from widgets.jupyter import front_ends


class Closable(Protocol):
    """A widget, or a proxy that closes one."""

    def close(self) -> None: ...


BETWEEN_CELLS = -1

_KERNEL_ID = uuid4().hex[:8]

_execution_count = 0

_outputs: dict[object, tuple[object, list[Closable]]] = {}
"""For each place, its latest owner and that owner's outputs."""

_interact_ids: dict[str, str] = {}
"""The id that each `interact` has as a cell, by the id of its model."""

_interact_counts: Counter[str | None] = Counter()
"""How many of those ids each execution has given out."""


def register_output(output: Closable, place: object, owner: object) -> None:
    """Add an output at this place, after closing those of a previous owner."""
    latest_owner, outputs = _outputs.get(place, (owner, []))
    if latest_owner != owner:
        for old_output in tuple(outputs):
            old_output.close()
        outputs = []
    _outputs[place] = (owner, [*outputs, output])


def unregister_output(output: Closable) -> None:
    for place, (owner, outputs) in list(_outputs.items()):
        remaining_outputs = [other for other in outputs if other is not output]
        if remaining_outputs:
            _outputs[place] = (owner, remaining_outputs)
        else:
            del _outputs[place]


def all_outputs() -> list[Closable]:
    return [output for _, outputs in list(_outputs.values()) for output in outputs]


def call_before_cells(callback: Callable[[object], None]) -> None:
    """Register a callback for the start of each cell, unless it is registered already."""
    _register_once("pre_run_cell", callback)


def call_after_cells(callback: Callable[[object], None]) -> None:
    """Register a callback for the result of each cell, unless it is registered already."""
    _register_once("post_run_cell", callback)


def _register_once(event: str, callback: Callable[[object], None]) -> None:
    shell = get_ipython()
    if shell is not None and callback not in shell.events.callbacks[event]:
        shell.events.register(event, callback)


def has_kernel() -> bool:
    """Whether this code runs in a notebook's kernel."""
    return _kernel() is not None


def current_execution() -> tuple[str | None, str | None]:
    """The ids of the running cell and of this execution; None if the front end does not send them.

    The output of `interact` counts as a cell, since each call replaces it too. Its id is its
    position in the real cell, so it stays the same when that cell runs again.
    """
    message = _current_message()
    cell = front_ends.cell_id(message)
    execution = message.get("header", {}).get("msg_id")
    model_id = _current_interact()
    if model_id is None:
        return cell, execution
    if model_id not in _interact_ids:
        _interact_counts[execution] += 1
        _interact_ids[model_id] = f"{cell or model_id}/{_interact_counts[execution]}"
    return _interact_ids[model_id], execution


def is_in_vs_code() -> bool:
    """Whether the notebook is open in VS Code."""
    message = _current_message()
    return front_ends.is_from_vs_code(message if front_ends.cell_id(message) else _import_message)


def _current_interact() -> str | None:
    """The id of the `interact` whose function is running, if there is one."""
    for frame, _ in walk_stack(currentframe()):
        if frame.f_code is interactive.update.__code__:
            return str(frame.f_locals["self"].model_id)
    return None


def is_cell_running() -> bool:
    """Whether the kernel is running a cell, even if another thread asks."""
    shell = get_ipython()
    # This counts nested cells too, such as those of `%run`.
    return shell is not None and shell.display_trap._nested_level > 0  # noqa: SLF001


def is_output_captured() -> bool:
    """Whether a cell is collecting what all threads display, as `%%capture` does."""
    shell = get_ipython()
    return shell is not None and hasattr(shell.display_pub, "outputs")


def execution_count() -> int:
    """A number that grows with each cell that starts while no other is running.

    Unlike IPython's own count, it stays the same if a subshell's console runs a line meanwhile.
    """
    return _execution_count


def running_cell() -> int:
    """A number that identifies this execution of the running cell, or BETWEEN_CELLS."""
    count = execution_count()
    return count if is_cell_running() else BETWEEN_CELLS


def execution_css_class() -> str:
    """A CSS class for the latest execution. No other execution in any kernel has the same."""
    return f"rl-execution-{_KERNEL_ID}-{execution_count()}"


def _count_execution(_info: object) -> None:
    global _execution_count  # noqa: PLW0603
    if not is_cell_running():
        _execution_count += 1


def current_page() -> str | None:
    """The id of the page that the execution comes from.

    A page is a notebook that is open in a browser. It gets a new id whenever it is reloaded.
    """
    page: str | None = _current_message().get("header", {}).get("session")
    return page


def _current_message() -> Any:
    kernel = _kernel()
    try:
        return kernel.get_parent() if kernel is not None else {}
    except AttributeError:  # JupyterLite's kernel raises this before its first request
        return {}


def _kernel() -> Any:
    return getattr(get_ipython(), "kernel", None)


_import_message = _current_message()
"""The request that imported the lab. Unlike a callback's request, it reveals the front end."""

call_before_cells(_count_execution)

"""Lets a widget handle the browser's messages while a cell runs, without disturbing that cell.

JupyterLab sends these messages to a *subshell*: a second thread of the kernel, which runs no cells.
Other front ends send them to the main shell, where they wait until the cell has ended.
"""

import threading
from typing import Any

from IPython.core.getipython import get_ipython
from ipywidgets import Widget

from widgets.jupyter.output_routing import keep_output_in_cells


def handle_beside_cells(widget: Widget) -> None:
    """Handle this widget's messages in the subshell that the browser names, if it names one."""
    # A comm fires IPython's hooks for cells around each message. With them, matplotlib closes the
    # figure that a cell is drawing.
    widget.comm.handle_msg = widget._handle_msg  # noqa: SLF001  see docs/develop/internals.md
    # ipykernel 7.4 treats each message as a reply, and redirects it to the shell for which the
    # comm last sent something. That is often the main shell.
    widget.comm._reply_subshell_for = _choose_shell  # noqa: SLF001  likewise
    keep_output_in_cells(widget.model_id)


def is_in_subshell() -> bool:
    """Whether the message that is being handled has arrived in a subshell."""
    return threading.current_thread() is not threading.main_thread()


def _choose_shell(_data: object, subshell_id: str | None) -> str | None:
    """The subshell that a message names, or None for the main shell if it does not exist.

    JupyterLab 4.4.0 can name a subshell of another kernel, and ipykernel would drop that message.
    """
    shell: Any = get_ipython()
    subshell_ids = shell.kernel.shell_channel_thread.manager.list_subshell()
    return subshell_id if subshell_id in subshell_ids else None

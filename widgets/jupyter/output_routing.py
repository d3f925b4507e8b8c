"""Keeps the browser's messages from diverting the output of a cell's threads and child processes.

Each output names a request as its *parent*, and appears below that request's cell. ipykernel
keeps one parent for each shell, and a global one for all other threads. Each request replaces both,
so after a page's first message, those threads would write to no cell at all. For the messages of
the lab's widgets, we therefore set only the shell's parent.

docs/develop/internals.md lists the private names that this needs.
"""

import sys
from contextvars import ContextVar
from typing import Any

from IPython.core.getipython import get_ipython

_comm_ids: set[str] = set()
"""The comms of the lab's widgets. Closed ones stay, since their messages may be on the way."""


def keep_output_in_cells(comm_id: str) -> None:
    """Don't let this comm's messages become the global parent. Only ipykernel is affected."""
    kernel: Any = getattr(get_ipython(), "kernel", None)
    if isinstance(getattr(kernel, "_shell_parent", None), ContextVar):
        if not _comm_ids:
            _wrap_set_parent(kernel)
        _comm_ids.add(comm_id)


def _wrap_set_parent(kernel: Any) -> None:
    set_all_parents = kernel.set_parent

    def set_parent(ident: object, parent: dict[str, Any], channel: str = "shell") -> None:
        if parent.get("content", {}).get("comm_id") in _comm_ids:
            _set_parent_of_shell(kernel, ident, parent)
        else:
            set_all_parents(ident, parent, channel)

    kernel.set_parent = set_parent


def _set_parent_of_shell(kernel: Any, ident: object, parent: dict[str, Any]) -> None:
    """Set the context variables that `kernel.set_parent` sets, but not their global fallbacks."""
    shell = kernel.shell
    _set_variable(kernel, "_shell_parent_ident", ident)
    _set_variable(kernel, "_shell_parent", parent)
    _set_variable(shell, "_parent_header", parent)
    for publisher in (shell.displayhook, shell.display_pub, sys.stdout, sys.stderr):
        _set_variable(publisher, "_parent_header", parent["header"])


def _set_variable(owner: object, name: str, value: object) -> None:
    # A cell may have replaced a publisher with one that has no parent, as `%%capture` does.
    variable = getattr(owner, name, None)
    if isinstance(variable, ContextVar):
        variable.set(value)

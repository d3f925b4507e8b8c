"""What widgets need of a notebook's kernel: comms, and the few names that they import from IPython.

This module must be imported before any widget.
"""

import json
import logging
import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from itertools import count
from types import ModuleType
from typing import Any
from zipimport import zipimporter

import comm

Changes = dict[str, dict[str, Any] | None]
"""For each model's id: the attributes that have changed, or None once it is closed."""

STDLIB = next(path for path in sys.path if path.endswith(".zip"))

_numbers = count()
_unsent: Changes = {}
_post: Callable[[str], None] | None = None


class PageComm(comm.base_comm.BaseComm):
    """Its id is the same in each start of Python, so that a recording fits the live widgets."""

    def __init__(self, comm_id: str | None = None, **options: Any) -> None:
        super().__init__(comm_id=comm_id or str(next(_numbers)), **options)

    def publish_msg(self, msg_type: str, data: Any = None, **_: Any) -> None:
        is_closed = msg_type == "comm_close"
        earlier = _unsent.get(self.comm_id) or {}
        _unsent[self.comm_id] = None if is_closed else earlier | data["state"]
        _send()


def take_changes() -> Changes:
    """Those that were neither sent nor taken before."""
    changes = dict(_unsent)
    _unsent.clear()
    return changes


def connect(post: Callable[[str], None]) -> None:
    """Call this with all changes up to now, as JSON, and from now on with each."""
    global _post  # noqa: PLW0603  there is one page
    _post = post
    _send()


def _send() -> None:
    if _post:
        _post(json.dumps(take_changes()))


def receive(model: str, command: str) -> None:
    """Pass a command in JSON to its widget, unless that has been closed meanwhile."""
    if receiver := comm.get_comm_manager().comms.get(model):
        data = {"method": "custom", "content": json.loads(command)}
        receiver.handle_msg({"content": {"data": data}, "buffers": []})


def report_errors(report: Callable[[str], None]) -> None:
    """Call this with each traceback that is logged: ipywidgets and asyncio only log exceptions."""

    class Reporter(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            report(self.format(record))

    logging.getLogger().addHandler(Reporter())


def complete_library(download: Callable[[str], None]) -> None:
    """Let any module of the standard library be imported.

    The page starts with those that the lab imports. The first time that another one is needed,
    `download` replaces their archive, at the given path, by one of the whole library.
    """
    library = zipimporter(STDLIB)

    class Finder:
        is_complete = False

        def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
            if self.is_complete or name not in sys.stdlib_module_names:
                return None
            download(STDLIB)
            self.is_complete = True
            library.invalidate_caches()
            return library.find_spec(name)

    sys.meta_path.append(Finder())


def _needs_notebook(*_: object, **__: object) -> None:
    raise RuntimeError("this needs a notebook")


def _replace_ipython() -> None:
    """IPython would double the download. Without a shell, widgets call only `get_ipython`."""
    unused = ("display", "clear_output", "DisplayHandle", "InteractiveShell", "Sidecar")
    for name in (
        *("IPython", "IPython.display", "IPython.core", "IPython.core.getipython"),
        *("IPython.core.interactiveshell", "sidecar"),
    ):
        sys.modules[name] = module = ModuleType(name)
        vars(module).update(dict.fromkeys(unused, _needs_notebook), get_ipython=lambda: None)


_replace_ipython()
comm.create_comm = PageComm

"""Finds out whether the kernel is too busy to read the browser's messages.

The kernel reads them in an event loop, and each subshell has its own. Any callback can block such
a loop, and nothing announces that. So each loop is given a *probe*: a call that does nothing but
show that the loop has got round to it.
"""

import asyncio
import time
from contextlib import suppress

from widgets.jupyter import cell_outputs

MAX_PROBE_WAIT_S = 0.5
"""A loop whose probe has waited for longer than this is blocked."""

_waiting_since: dict[asyncio.AbstractEventLoop, float | None] = {}
"""For each watched loop, when its probe was sent; None if no probe is waiting."""


def is_busy() -> bool:
    """Whether a cell is running, or a callback has been running for a while."""
    cutoff = time.monotonic() - MAX_PROBE_WAIT_S
    send_times = tuple(_waiting_since.values())
    is_blocked = any(sent_at is not None and sent_at < cutoff for sent_at in send_times)
    return is_blocked or cell_outputs.is_cell_running()


def watch_current_loop() -> None:
    """Include the kernel's loop that runs this code in all later probes."""
    if cell_outputs.has_kernel():
        with suppress(RuntimeError):  # a user's thread has no loop
            _waiting_since.setdefault(asyncio.get_running_loop(), None)


def probe_loops() -> None:
    """Send a probe to each loop that has none, and forget those whose subshell has ended."""
    for loop, sent_at in _waiting_since.copy().items():
        if not loop.is_running():
            _waiting_since.pop(loop, None)
        elif sent_at is None:
            _waiting_since[loop] = time.monotonic()
            with suppress(RuntimeError):  # the loop has just been closed
                loop.call_soon_threadsafe(_receive_probe, loop)


def _receive_probe(loop: asyncio.AbstractEventLoop) -> None:
    _waiting_since[loop] = None

"""Waits for other threads, tasks and processes, but not for ever."""

import asyncio
import socket
import time
from collections.abc import Coroutine
from typing import Any
from urllib.parse import urlsplit

LIMIT_S = 60
"""Far more than anything takes on a busy machine: only a failing test waits this long."""


def wait_until(holds) -> None:
    until = time.monotonic() + LIMIT_S
    while not holds():
        assert time.monotonic() < until, f"the condition did not become true within {LIMIT_S} s"
        time.sleep(0.01)


def wait_until_listening(url: str) -> None:
    """Jupyter prints its address before it listens."""

    def is_listening() -> bool:
        with socket.socket() as connection:
            return connection.connect_ex(("127.0.0.1", urlsplit(url).port)) == 0

    wait_until(is_listening)


def run_async(play: Coroutine[Any, Any, None], limit_s: float = LIMIT_S) -> None:
    asyncio.run(asyncio.wait_for(play, limit_s))

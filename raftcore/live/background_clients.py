"""Clients for callers that don't wait for the answer, such as a lab.

They run in a thread with its own event loop.
"""

import asyncio
from pathlib import Path
from threading import Thread

from raftcore.live.client import LiveClient, execute
from raftcore.live.wire import ServerAction
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import ClientId

LEADER_LIMIT_MS = 2_000.0
"""How long an action waits for the election of a leader. Meanwhile a lab is blocked."""


class BackgroundClients:
    """The clients of the cluster in this data directory.

    Each is created with its first command; the recording has the answers.
    """

    def __init__(self, data: Path) -> None:
        self._data = data
        self._clients: dict[ClientId, LiveClient] = {}
        self._running: set[asyncio.Task[None]] = set()
        self._loop = asyncio.new_event_loop()
        self._thread = Thread(target=self._loop.run_forever, name="raft-clients", daemon=True)
        self._thread.start()

    def submit(self, action: Submit) -> None:
        """Let a client send a command. If it waits for an answer, the command waits too."""
        self._loop.call_soon_threadsafe(self._start, action)

    def act(self, action: ServerAction, force: bool = False) -> None:
        """Send an action to a server, and wait until it is accepted. Raises ControlError."""
        asking = asyncio.run_coroutine_threadsafe(self._act(action, force), self._loop)
        try:
            asking.result()
        finally:  # after an interrupt, it must not be sent later
            asking.cancel()

    def close(self) -> None:
        """Give up the commands without an answer, and end the thread."""
        asyncio.run_coroutine_threadsafe(self._close(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _start(self, action: Submit) -> None:
        if action.client not in self._clients:
            self._clients[action.client] = LiveClient(self._data, name=action.client)
        task = self._loop.create_task(self._run(action))
        self._running.add(task)
        task.add_done_callback(self._running.discard)

    async def _run(self, action: Submit) -> None:
        await execute(self._clients[action.client], action.command, action.through)

    async def _act(self, action: ServerAction, force: bool) -> None:
        async with LiveClient(self._data, limit_ms=LEADER_LIMIT_MS) as client:
            await client.act(action, force=force)

    async def _close(self) -> None:
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)
        for client in self._clients.values():
            client.close()
        await asyncio.sleep(0)  # asyncio closes a socket in its next turn

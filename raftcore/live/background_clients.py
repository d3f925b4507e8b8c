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

    A client is created for its first command. Answers appear only in the recording.
    """

    def __init__(self, data: Path) -> None:
        self._data = data
        self._clients: dict[ClientId, LiveClient] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._loop = asyncio.new_event_loop()
        self._thread = Thread(target=self._loop.run_forever, name="raft-clients", daemon=True)
        self._thread.start()

    def submit(self, action: Submit) -> None:
        """Have a client send a command, as soon as its previous one has been answered."""
        self._loop.call_soon_threadsafe(self._start, action)

    def act(self, action: ServerAction, force: bool = False) -> None:
        """Send an action to a server, and wait until it is accepted. Raises ControlError."""
        future = asyncio.run_coroutine_threadsafe(self._act(action, force), self._loop)
        try:
            future.result()
        finally:  # after an interrupt, the action must not be sent later
            future.cancel()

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
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run(self, action: Submit) -> None:
        await execute(self._clients[action.client], action.command, action.through)

    async def _act(self, action: ServerAction, force: bool) -> None:
        async with LiveClient(self._data, limit_ms=LEADER_LIMIT_MS) as client:
            await client.act(action, force=force)

    async def _close(self) -> None:
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        for client in self._clients.values():
            client.close()
        await asyncio.sleep(0)  # asyncio closes a socket in its next turn

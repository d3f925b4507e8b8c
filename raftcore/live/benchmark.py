"""Measures a live cluster: commands per second, their latency, and how many share a disk sync."""

import asyncio
from contextlib import AsyncExitStack
from itertools import chain
from pathlib import Path
from statistics import quantiles

from msgspec import Struct

from raftcore.live.client import LiveClient, execute
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed


class Measurement(Struct, frozen=True):
    """The result. Latencies are milliseconds; half of the commands took at most `median_ms`.

    A client submits nothing while it waits, so a stall of the cluster delays only one command of
    each client. The percentiles can miss it, and `slowest_ms` shows it. A command without an answer
    counts with the time until its client gave up.

    per_second: answered commands. commands_per_sync: answered commands, at the server that has
    synced most often. unanswered: commands without an answer.
    """

    commands: int
    seconds: float
    per_second: float
    median_ms: float
    p99_ms: float
    slowest_ms: float
    commands_per_sync: float
    unanswered: int

    def __str__(self) -> str:
        lost = f"; {self.unanswered} had no answer" if self.unanswered else ""
        return (
            f"{self.commands:,} commands in {self.seconds:.1f} s: {self.per_second:,.0f} a "
            f"second; median {self.median_ms:.2f} ms, 99 % within {self.p99_ms:.2f} ms, slowest "
            f"{self.slowest_ms:.2f} ms; {self.commands_per_sync:.1f} commands per sync{lost}"
        )


async def measure(
    data: Path, clients: int, seconds: float, limit_ms: float | None = None
) -> Measurement:
    """Let some clients set keys, one command at a time each.

    limit_ms: how long each waits for an answer.
    """
    loop = asyncio.get_running_loop()

    async def write(client: LiveClient, key: str) -> list[Completed]:
        answers = [await execute(client, Set(key, "x" * 16))]
        while loop.time() < until_s:
            answers.append(await execute(client, Set(key, "x" * 16)))
        return answers

    async with AsyncExitStack() as stack:
        writers = {
            f"bench-{number}": await stack.enter_async_context(LiveClient(data, limit_ms))
            for number in range(clients)
        }
        # opens connections and sessions
        await asyncio.gather(*(execute(client, Set(key, "")) for key, client in writers.items()))
        synced_before = await syncs(data)
        began_s = loop.time()
        until_s = began_s + seconds
        answers = [
            *chain.from_iterable(
                await asyncio.gather(*(write(client, key) for key, client in writers.items()))
            )
        ]
        took_s = loop.time() - began_s
    latencies_ms = [answer.latency_ms for answer in answers]
    cuts = quantiles(latencies_ms * 2, n=100)  # it needs at least two values
    most_syncs = max(
        (after - synced_before.get(server, 0) for server, after in (await syncs(data)).items()),
        default=0,
    )
    unanswered = sum(answer.ok is None for answer in answers)
    answered = len(answers) - unanswered
    return Measurement(
        len(answers),
        took_s,
        answered / took_s,
        cuts[49],
        cuts[98],
        max(latencies_ms),
        answered / max(most_syncs, 1),
        unanswered,
    )


async def syncs(data: Path) -> dict[ServerId, int]:
    """How often each server that answers has synced its disk."""
    async with LiveClient(data) as client:
        return {
            server: status.syncs for server, status in (await client.status()).items() if status
        }

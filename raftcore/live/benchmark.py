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
    """The result of a benchmark.

    A client submits nothing while it waits, so a stall of the cluster delays only one command of
    each client. The percentiles can miss it, and `slowest_ms` shows it. A command without an answer
    counts with the time until its client gave up.

    Attributes:
        per_second: The number of answered commands per second.
        commands_per_sync: The answered commands per sync, at the server that synced most often.
        unanswered: The number of commands without an answer.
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
        unanswered_text = f"; {self.unanswered} had no answer" if self.unanswered else ""
        return (
            f"{self.commands:,} commands in {self.seconds:.1f} s: {self.per_second:,.0f} a "
            f"second; median {self.median_ms:.2f} ms, 99 % within {self.p99_ms:.2f} ms, slowest "
            f"{self.slowest_ms:.2f} ms; {self.commands_per_sync:.1f} commands per sync"
            f"{unanswered_text}"
        )


async def measure(
    data: Path, clients: int, seconds: float, limit_ms: float | None = None
) -> Measurement:
    """Have this many clients set keys for this long, each with one command at a time.

    `limit_ms` is how long a client waits for an answer.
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
        # Open the connections and sessions before the measurement begins.
        await asyncio.gather(*(execute(client, Set(key, "")) for key, client in writers.items()))
        syncs_before = await syncs(data)
        start_s = loop.time()
        until_s = start_s + seconds
        answers_by_client = await asyncio.gather(
            *(write(client, key) for key, client in writers.items())
        )
        answers = list(chain.from_iterable(answers_by_client))
        duration_s = loop.time() - start_s
    latencies_ms = [answer.latency_ms for answer in answers]
    # `quantiles` needs at least two values, so each latency is listed twice.
    percentiles = quantiles(latencies_ms * 2, n=100)
    syncs_after = await syncs(data)
    most_syncs = max(
        (count - syncs_before.get(server, 0) for server, count in syncs_after.items()), default=0
    )
    unanswered = sum(answer.ok is None for answer in answers)
    answer_count = len(answers) - unanswered
    return Measurement(
        commands=len(answers),
        seconds=duration_s,
        per_second=answer_count / duration_s,
        median_ms=percentiles[49],
        p99_ms=percentiles[98],
        slowest_ms=max(latencies_ms),
        commands_per_sync=answer_count / max(most_syncs, 1),
        unanswered=unanswered,
    )


async def syncs(data: Path) -> dict[ServerId, int]:
    """How often each server that answers has synced its disk."""
    async with LiveClient(data) as client:
        return {
            server: status.syncs for server, status in (await client.status()).items() if status
        }

"""Eight clients write and read while servers and links fail. LIVE_SECONDS=60 does it for longer."""

import asyncio
import os
import time
from pathlib import Path
from random import Random

import pytest
from helpers.histories import read_edn
from helpers.waiting import run_async

from raftcore.checks.linearizability import Verdict, check
from raftcore.live import LiveClient, LiveCluster
from raftcore.live.client import execute

SECONDS = float(os.environ.get("LIVE_SECONDS", "2"))
CLIENTS = 8
KEYS = 20


async def use(cluster: LiveCluster, random: Random, until_s: float) -> tuple[str, int]:
    """Execute random commands, and return the name of the client and their number."""
    answers = []
    async with LiveClient(cluster.data) as client:
        while time.monotonic() < until_s:
            key, value = f"k{random.randrange(KEYS)}", str(random.randrange(5))
            commands = (
                f"SET {key} {value}",
                f"GET {key}",
                f"CAS {key} {value} 7",
                f"APPEND {key} {value}",
                f"DELETE {key}",
            )
            answers.append(await execute(client, random.choice(commands)))
    assert any(answer.ok for answer in answers)
    return client.id, len(answers)


def disturb(cluster: LiveCluster, random: Random, until_s: float) -> None:
    """Kill, pause or isolate one server after the other."""
    while time.monotonic() < until_s:
        server = random.choice(cluster.server_ids)
        begin, end = random.choice(
            [
                (cluster.crash, cluster.start),
                (cluster.pause, cluster.resume),
                (cluster.isolate, lambda _server: cluster.heal()),
            ]
        )
        begin(server)
        time.sleep(random.uniform(0, 0.5))
        end(server)
        time.sleep(random.uniform(0, 0.5))


@pytest.mark.slow
def test_clients_see_one_copy_while_servers_fail(cluster: LiveCluster, tmp_path: Path):
    executed: dict[str, int] = {}

    async def play() -> None:
        until_s = time.monotonic() + SECONDS
        clients = [use(cluster, Random(number), until_s) for number in range(CLIENTS)]
        disturbing = asyncio.to_thread(disturb, cluster, Random(1), until_s)
        executed.update((await asyncio.gather(asyncio.gather(*clients), disturbing))[0])

    run_async(play(), limit_s=60 + 2 * SECONDS)
    answered = cluster.recording.operations.query("outcome == 'ok'")
    assert set(answered["answered_by"]) <= set(cluster.recording.leaderships["leader"])
    recorded = cluster.recording.operations.groupby("client", observed=True).size()
    assert recorded[list(executed)].to_dict() == executed
    cluster.recording.to_edn(tmp_path / "history.edn")
    assert check(read_edn(tmp_path / "history.edn")).verdict is Verdict.LINEARIZABLE
    assert cluster.violations == ()

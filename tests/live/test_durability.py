"""What was acknowledged survives the end of all servers at once.

LIVE_ROUNDS=1000 does it more often.
"""

import asyncio
import json
import os
import re
import sys
from pathlib import Path
from random import Random

import pytest
from helpers.samples import ALL_CASES
from helpers.waiting import run_async, wait_until
from msgspec.structs import replace

from raftcore.errors import ControlError
from raftcore.live import LiveClient, LiveCluster
from raftcore.live.cluster_file import DEFAULTS
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Set

ROUNDS = int(os.environ.get("LIVE_ROUNDS", "10" if ALL_CASES else "3"))


class PowerLossCluster(LiveCluster):
    program = (sys.executable, str(Path(__file__).with_name("power_loss_server.py")))


async def write_during_kills(
    cluster: LiveCluster, rounds: int
) -> tuple[dict[str, str], dict[str, str | None]]:
    """What a client was told that it had appended to the value of each round, and these values at
    the end.
    """
    random, written = Random(1), dict[str, str]()
    async with LiveClient(cluster.data, limit_ms=60_000) as client:  # the machine may be busy
        for key in (f"round {number}" for number in range(rounds)):
            written[key] = ""
            kill = asyncio.create_task(kill_all(cluster, random.uniform(0, 0.1)))
            while not kill.done():
                word = f"{len(written[key])} "
                await client.append(key, word)
                written[key] += word
            await kill
        return written, {key: await client.get(key) for key in written}


async def kill_all(cluster: LiveCluster, after_s: float) -> None:
    await asyncio.sleep(after_s)
    await asyncio.to_thread(cluster.kill)
    await asyncio.to_thread(cluster.start)


@pytest.mark.slow
@pytest.mark.parametrize("kind", [LiveCluster, PowerLossCluster], ids=["kill -9", "power failure"])
def test_acknowledged_writes_survive_the_end_of_all_servers(kind: type[LiveCluster]):
    async def play() -> None:
        written, values = await write_during_kills(cluster, ROUNDS)
        assert values == written
        latest = max(cluster.view.servers.values(), key=lambda server: server.last_applied)
        assert dict(latest.encoded_store) == written

    with kind(size=3, config=replace(DEFAULTS, snapshot_every=2)) as cluster:
        run_async(play(), limit_s=30 + 10 * ROUNDS)
    assert cluster.violations == ()


@pytest.mark.slow
def test_a_missing_sync_is_exposed(monkeypatch: pytest.MonkeyPatch):
    """Otherwise the test above would prove nothing about power failures."""

    async def write() -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.set("x", 1)

    monkeypatch.setenv("LIVE_BUG", "1")
    with PowerLossCluster(size=1) as cluster:
        run_async(write())
        cluster.kill()
        with pytest.raises(ControlError, match="S1 has lost its log"):
            cluster.start()


class WithSmallFiles(LiveCluster):
    """The files of its servers may have at most 128 KiB (256 on some systems), as if the disk were
    full then.
    """

    program = ("sh", "-c", 'ulimit -f 256; exec "$0" "$@"', sys.executable, "-m", "raftcore")


@pytest.mark.slow
@pytest.mark.parametrize("value_bytes, file", [(100_000, "S1.trace"), (300_000, "S1/wal.1")])
def test_a_server_with_a_full_disk_stops_and_says_so(value_bytes: int, file: str):
    """A trace has each value several times."""
    with WithSmallFiles(size=1) as cluster:
        cluster.act_now(Submit(0.0, "C1", Set("x", "x" * value_bytes)))
        wait_until(lambda: not cluster.is_running("S1"))
        lines = [
            json.loads(line)
            for line in (cluster.data / "S1.log").read_text(encoding="utf-8").splitlines()
        ]
    stops = [line["message"] for line in lines if line["level"] == "error"]
    assert len(stops) == 1
    assert stops[0].startswith("S1 stops: the disk is full: ")
    assert re.search(f"bytes for {cluster.data}/{file} .*not fit", stops[0])


FAILING = """
import errno, sys
from raftcore.cli.main import main
from raftcore.live.os_disk import OsDisk

append = OsDisk.append

def fail(disk, name, data):
    if (disk._folder.parent / "fail").exists():
        raise OSError(errno.EIO, "Input/output error")
    append(disk, name, data)

OsDisk.append = fail
sys.exit(main())
"""


class WithFailingDisks(LiveCluster):
    """Servers that can write nothing more once there is a file `fail`."""

    program = (sys.executable, "-c", FAILING)


@pytest.mark.slow
def test_a_server_that_cannot_write_a_membership_change_stops():
    """It would count itself for an entry that it does not have.

    The event loop ignores such errors in a connection's methods.
    """
    with WithFailingDisks(size=2, voters=1) as cluster:
        wait_until(lambda: cluster.leader == "S1")
        (Path(cluster.data) / "fail").touch()
        cluster.change_membership({"S1", "S2"})
        wait_until(lambda: not cluster.is_running("S1"))

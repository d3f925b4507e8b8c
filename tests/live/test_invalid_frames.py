"""Whatever arrives at a server ends at most its own connection.

LIVE_FRAMES=100000 tests more of it.
"""

import json
import os
import socket
from collections.abc import Callable, Iterator
from random import Random

import pytest
from helpers.waiting import run_async, wait_until

from raftcore.live import Client, LiveCluster
from raftcore.live.cluster_file import open_cluster
from raftcore.live.incoming import MAX_CONNECTIONS
from raftcore.live.link_faults import HEALTHY
from raftcore.live.wire import (
    TO_CLIENT,
    VERSION,
    FrameReader,
    Hello,
    LinkRequest,
    Parcel,
    Refused,
    StatusRequest,
    decode,
    encode_frame,
)
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import ClientRequest


@pytest.fixture(scope="module")
def cluster() -> Iterator[LiveCluster]:
    """A cluster without a trace: these clients record nothing."""
    with LiveCluster(size=2, trace=False) as started:
        yield started


FRAMES = int(os.environ.get("LIVE_FRAMES", "300"))
REQUEST = encode_frame(Parcel(1, ClientRequest("C9", 1, Set("x", "1"))))


def hello(cluster: LiveCluster, **changes: object) -> bytes:
    file = open_cluster(cluster.data).cluster
    fields = {
        "version": VERSION,
        "cluster_id": file.cluster_id,
        "source": "",
        "target": "S1",
        "lease_settings": file.lease_settings,
    }
    return encode_frame(Hello(**fields | changes))


def connection(cluster: LiveCluster) -> socket.socket:
    opened = socket.socket(socket.AF_UNIX)
    opened.connect(str(cluster.data / "S1.sock"))  # waits while too many others do
    opened.settimeout(10)
    return opened


def complaints(cluster: LiveCluster) -> list[str]:
    lines = map(json.loads, (cluster.data / "S1.log").read_text(encoding="utf-8").splitlines())
    return [line["message"] for line in lines if line["level"] == "warning"]


def status(cluster: LiveCluster) -> None:
    """Returns when S1 answers, after everything that it received before."""
    with connection(cluster) as asked:
        asked.sendall(hello(cluster) + encode_frame(StatusRequest()))
        assert asked.recv(4)


INVALID: dict[str, Callable[[LiveCluster, Random], bytes]] = {
    "noise": lambda _cluster, random: b"\0\0\0\x40" + random.randbytes(64),
    "noise after a Hello": lambda cluster, random: (
        hello(cluster) + b"\0\0\0\x40" + random.randbytes(64)
    ),
    "noise from a server": lambda cluster, random: (
        hello(cluster, source="S2") + b"\0\0\0\x40" + random.randbytes(64)
    ),
    "an oversized frame": lambda cluster, random: (
        hello(cluster) + (2**32 - 1 - random.randrange(2**31)).to_bytes(4, "big")
    ),
    "half a frame": lambda cluster, random: (
        hello(cluster) + REQUEST[: random.randrange(1, len(REQUEST))]
    ),
    "a message for clients": lambda cluster, _random: hello(cluster) + encode_frame(Refused("no")),
    "an empty key": lambda cluster, _random: (
        hello(cluster) + encode_frame(Parcel(1, ClientRequest("C9", 1, Set("", "1"))))
    ),
    "a link to nobody": lambda cluster, _random: (
        hello(cluster) + encode_frame(LinkRequest("S9", HEALTHY))
    ),
    "another version": lambda cluster, _random: hello(cluster, version=VERSION + 1),
    "another cluster": lambda cluster, _random: hello(cluster, cluster_id="?"),
}


@pytest.mark.slow
def test_each_invalid_frame_is_refused_and_logged_once(cluster: LiveCluster):
    random = Random(1)
    before = len(complaints(cluster))
    kinds = list(INVALID)
    for number in range(FRAMES):
        with connection(cluster) as sender:
            sender.sendall(INVALID[kinds[number % len(kinds)]](cluster, random))
    wait_until(lambda: len(complaints(cluster)) >= before + FRAMES)
    status(cluster)
    assert len(complaints(cluster)) == before + FRAMES


def test_changed_requests_do_no_harm(cluster: LiveCluster):
    """Some are valid, and are executed."""
    random = Random(1)
    for _ in range(FRAMES):
        request = bytearray(REQUEST)
        for _ in range(random.randint(1, 3)):
            request[random.randrange(4, len(request))] = random.randrange(256)
        with connection(cluster) as sender:
            sender.sendall(hello(cluster) + request)
    status(cluster)

    async def write() -> None:
        async with Client(cluster.data) as client:
            assert (await client.set("x", "1")).ok

    run_async(write())
    assert all(map(cluster.is_running, cluster.server_ids))


@pytest.mark.parametrize(
    "changes, reason",
    [
        ({"target": "S2"}, "this is S1, and not S2"),
        ({"source": "S9"}, "no other server S9"),
        (
            {"source": "S2", "lease_settings": "election_timeout_ms=(10.0, 20.0)"},
            "and another server with other values; stop all servers before",
        ),
    ],
)
def test_the_other_side_learns_why(cluster: LiveCluster, changes: dict[str, str], reason: str):
    with connection(cluster) as sender:
        sender.sendall(hello(cluster, **changes))
        [body] = FrameReader().feed(sender.recv(10_000))
        assert reason in decode(TO_CLIENT, body).reason


def test_connections_of_clients_are_limited(cluster: LiveCluster):
    """Servers can still reach each other."""
    opened = [connection(cluster) for _ in range(MAX_CONNECTIONS)]
    try:
        for one in opened:
            one.sendall(hello(cluster))  # otherwise, the first may end before the last begins
        for source, reason in (
            ("", f"this server has {MAX_CONNECTIONS} connections already"),
            ("S2", "is no message that belongs here"),
        ):
            with connection(cluster) as late:
                late.sendall(hello(cluster, source=source) + encode_frame(Refused("?")))
                [body] = FrameReader().feed(late.recv(10_000))
                assert reason in decode(TO_CLIENT, body).reason
    finally:
        for one in opened:
            one.close()
    wait_until(lambda: cluster.is_running("S1"))
    status(cluster)

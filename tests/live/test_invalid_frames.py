"""Whatever arrives at a server ends at most its own connection.

LIVE_FRAMES=100000 tests more of it.
"""

import json
import os
import re
import resource
import socket
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from random import Random

import pytest
from helpers.waiting import run_async, wait_until

from raftcore.live import LiveClient, LiveCluster
from raftcore.live.cluster_file import open_cluster
from raftcore.live.incoming import MAX_CONNECTIONS, MAX_NAMES
from raftcore.live.link_faults import HEALTHY
from raftcore.live.wire import (
    MAX_FRAME_BYTES,
    TO_CLIENT,
    VERSION,
    FrameReader,
    Hello,
    LinkRequest,
    Parcel,
    Refused,
    StatusRequest,
    WatchRequest,
    decode,
    encode_frame,
)
from raftcore.vocabulary.actions import ChangeMembership, TransferLeadership
from raftcore.vocabulary.commands import Append, Call, Get, ReadMode, Set
from raftcore.vocabulary.messages import ClientRequest, RequestVoteReply


@pytest.fixture(scope="module")
def cluster() -> Iterator[LiveCluster]:
    """A cluster without a trace: these clients record nothing."""
    with LiveCluster(size=2, trace=False) as started:
        yield started


FRAMES = int(os.environ.get("LIVE_FRAMES", "300"))
LONG_NAME = "S" * 1_000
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
    # While too many others wait, Linux waits too, and macOS refuses.
    wait_until(lambda: opened.connect_ex(str(cluster.data / "S1.sock")) == 0)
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
    "a custom command": lambda cluster, _random: (
        hello(cluster) + encode_frame(Parcel(1, ClientRequest("C9", 1, Call("INCR"))))
    ),
    "an empty key": lambda cluster, _random: (
        hello(cluster) + encode_frame(Parcel(1, ClientRequest("C9", 1, Set("", "1"))))
    ),
    "a link to nobody": lambda cluster, _random: (
        hello(cluster) + encode_frame(LinkRequest("S9", HEALTHY))
    ),
    "a long name of a voter": lambda cluster, _random: (
        hello(cluster) + encode_frame(ChangeMembership(0.0, (LONG_NAME,)))
    ),
    "a long name of a successor": lambda cluster, _random: (
        hello(cluster) + encode_frame(TransferLeadership(0.0, "T" + LONG_NAME))
    ),
    "a long key to watch": lambda cluster, _random: (
        hello(cluster) + encode_frame(WatchRequest("k" * 257))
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
        async with LiveClient(cluster.data) as client:
            assert await client.set("x", 1)

    run_async(write())
    assert all(map(cluster.is_running, cluster.server_ids))


@pytest.mark.parametrize(
    "changes, reason",
    [
        ({"target": "S2"}, "S1, not S2"),
        ({"source": "S9"}, "no other server S9"),
        (
            {"source": "S2", "lease_settings": "election_timeout_ms=(10.0, 20.0)"},
            "different values",
        ),
    ],
)
def test_the_other_side_learns_why(cluster: LiveCluster, changes: dict[str, str], reason: str):
    with connection(cluster) as sender:
        sender.sendall(hello(cluster, **changes))
        [body] = FrameReader().feed(sender.recv(10_000))
        assert reason in decode(TO_CLIENT, body).reason


@pytest.mark.skipif(
    0 <= resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 2 * MAX_CONNECTIONS,
    reason=f"needs more open files: ulimit -n {2 * MAX_CONNECTIONS}",
)
def test_connections_of_clients_are_limited(cluster: LiveCluster):
    """Servers can still reach each other."""
    opened = [connection(cluster) for _ in range(MAX_CONNECTIONS)]
    try:
        for one in opened:
            one.sendall(hello(cluster))  # otherwise, the first may end before the last begins
        for source, reason in (
            ("", f"{MAX_CONNECTIONS} connections"),
            ("S2", "not a valid message"),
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


def refusal(cluster: LiveCluster, data: bytes) -> str:
    reader = FrameReader()
    with connection(cluster) as sender:
        sender.sendall(data)
        while received := sender.recv(1 << 20):
            for body in reader.feed(received):
                if isinstance(message := decode(TO_CLIENT, body), Refused):
                    return message.reason
    return ""


def test_a_name_that_fills_a_frame_is_not_repeated(cluster: LiveCluster):
    name = "S" * (MAX_FRAME_BYTES - 100)
    for data in (
        hello(cluster) + encode_frame(ChangeMembership(0.0, (name,))),
        hello(cluster) + encode_frame(TransferLeadership(0.0, name)),
        hello(cluster, target=name, lease_settings=""),
        hello(cluster, source=name, lease_settings=""),
    ):
        reason = refusal(cluster, data)
        assert re.match("'SSS.*server name", reason)
        assert len(reason) < 200


def test_a_server_can_not_vote_in_the_name_of_another(cluster: LiveCluster):
    vote = encode_frame(Parcel(1, RequestVoteReply(1, "S1", True)))
    reason = refusal(cluster, hello(cluster, source="S2") + vote)
    assert re.search("claims.*'S1'", reason)


@pytest.mark.slow
def test_the_watched_keys_of_a_connection_are_limited(cluster: LiveCluster):
    watches = (encode_frame(WatchRequest(f"k{number}")) for number in range(MAX_NAMES + 1))
    refusal(cluster, hello(cluster) + b"".join(watches))
    assert re.search("10,000 clients", complaints(cluster)[-1])


@pytest.mark.slow
@pytest.mark.skipif(not Path("/proc/self/status").exists(), reason="needs Linux")
@pytest.mark.parametrize(
    "command, connections, requests, half_closed",
    [
        (Get("long", ReadMode.STALE), 1, 500, False),
        (Get("long", ReadMode.STALE), 40, 12, False),
        (Get("long", ReadMode.STALE), 40, 12, True),
        (Append("long", "x"), 1, 500, False),
    ],
)
def test_short_requests_of_clients_that_do_not_read_take_little_memory(
    command: Get | Append, connections: int, requests: int, half_closed: bool
):
    """Each is about a value of a megabyte."""

    async def write(key: str, value: str) -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.set(key, value)

    with LiveCluster(size=1, trace=False) as cluster, ExitStack() as opened:
        run_async(write("long", "x" * 1_000_000))
        for number in range(connections):
            request = encode_frame(Parcel(1, ClientRequest(f"C-{number}", 1, command)))
            sender = opened.enter_context(connection(cluster))
            sender.sendall(hello(cluster) + request * requests)
            status(cluster)
            if half_closed:
                with suppress(OSError):  # the server may have ended it
                    sender.shutdown(socket.SHUT_WR)
        run_async(write("x", "1"))
        process = Path(f"/proc/{cluster._processes['S1'].pid}/status").read_text(encoding="utf-8")
        peak_kb = int(process.partition("VmHWM:")[2].split()[0])
        assert peak_kb < 250_000

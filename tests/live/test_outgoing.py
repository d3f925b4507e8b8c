"""Connections to a server that refuses them, as one of another cluster does, or that answers with
something else.
"""

import asyncio
import json
import logging
import re
from pathlib import Path

import pytest
from helpers.waiting import run_async

from raftcore.live import LiveCluster
from raftcore.live.addresses import UnixAddress
from raftcore.live.cluster_file import open_cluster
from raftcore.live.outgoing import Outgoing
from raftcore.live.wire import REFUSED, VERSION, Hello, StatusRequest, decode


def test_a_refused_side_waits_longer_each_time_and_both_log_it_once(
    cluster: LiveCluster, caplog: pytest.LogCaptureFixture
):
    """They would otherwise fill their disks with log messages."""

    async def connect() -> None:
        ended = asyncio.Event()
        hello = Hello(VERSION, "another cluster", "S2", "S1")
        link = Outgoing(
            open_cluster(cluster.data).address("S1"),
            hello,
            lambda body: link.log_unreachable(decode(REFUSED, body).reason),
            end=ended.set,
        )
        pauses_s = []
        for _ in range(4):
            link._retry_at_s = 0.0  # the pause is over
            link.send(StatusRequest())
            await ended.wait()
            ended.clear()
            pauses_s.append(link._retry_at_s - asyncio.get_running_loop().time())
        assert pauses_s == pytest.approx([0.02, 0.04, 0.08, 0.16], abs=0.01)

    with caplog.at_level(logging.WARNING, "raftcore.live"):
        run_async(connect())
    assert caplog.messages == ["no connection to S1: S1 belongs to another cluster"]
    lines = [
        json.loads(line)["message"]
        for line in (cluster.data / "S1.log").read_text(encoding="utf-8").splitlines()
    ]
    assert lines.count("refused a new connection: S1 belongs to another cluster") == 1


def test_an_invalid_answer_ends_only_its_connection(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
):
    """A live server stops after an error that its event loop reports."""

    async def connect() -> None:
        def answer(_reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(b"\0\0\0\1x")
            writer.close()

        errors, ended = list[object](), asyncio.Event()
        asyncio.get_running_loop().set_exception_handler(
            lambda _loop, context: errors.append(context)
        )
        listener = await asyncio.start_unix_server(answer, tmp_path / "S1.sock")
        async with listener:
            hello = Hello(VERSION, "a cluster", "S2", "S1")
            Outgoing(
                UnixAddress(tmp_path / "S1.sock"),
                hello,
                lambda body: decode(REFUSED, body),
                end=ended.set,
            ).send(StatusRequest())
            await ended.wait()
        assert errors == []

    with caplog.at_level(logging.WARNING, "raftcore.live"):
        run_async(connect())
    [message] = caplog.messages
    assert re.match("no connection to S1: .* 1 bytes .*not a valid message", message)

"""The data directory: which changes of its configuration are refused, and what survives a power
failure.
"""

import asyncio
import os
import shutil
from pathlib import Path

import msgspec
import numpy as np
import pytest
from helpers.waiting import wait_until

from raftcore.errors import ConfigError, ControlError, FileError
from raftcore.live import LiveCluster
from raftcore.live.cluster_file import LONGEST_HEAD_BYTES, create_cluster, open_cluster
from raftcore.live.os_disk import OsDisk
from raftcore.live.server_process import ServerProcess
from raftcore.live.wire import MAX_FRAME_BYTES, Parcel, encode_frame
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.messages import AppendEntries, Entry


def test_session_timeout_and_first_voters_can_not_change(tmp_path: Path):
    """Servers that replay their logs with a shorter timeout would drop a command that a client sent
    after a pause.

    Two new voters and one that was down would elect a leader without the latest writes.
    """
    data = create_cluster(tmp_path / "data", 5, voters=3)
    file = data.path / "cluster.json"
    contents = msgspec.json.decode(file.read_bytes())
    contents["config"] |= {"heartbeat_ms": 20.0}
    file.write_bytes(msgspec.json.encode(contents))
    assert open_cluster(data.path).cluster.config.heartbeat_ms == 20
    del contents["servers"]["S1"]
    file.write_bytes(msgspec.json.encode(contents))
    assert open_cluster(data.path).cluster.first_voters == ("S1", "S2", "S3")
    file.write_bytes(msgspec.json.encode(contents | {"voters": 4}))
    with pytest.raises(FileError, match=r"keep voters=3.*raft-lab live members"):
        open_cluster(data.path)
    contents["config"] |= {"session_timeout_ms": 200.0}
    file.write_bytes(msgspec.json.encode(contents))
    with pytest.raises(FileError, match=r"must keep session_timeout_ms=60000.0"):
        open_cluster(data.path)


@pytest.mark.parametrize(
    "config",
    [
        Config(max_entries_per_message=5_000),
        Config(max_bytes_per_message=5 << 20),
        Config(snapshot_chunk_bytes=MAX_FRAME_BYTES),
    ],
)
def test_messages_that_no_server_accepts_are_refused(tmp_path: Path, config: Config):
    with pytest.raises(ConfigError, match="at most 4,194,304"):
        create_cluster(tmp_path / "data", 1, config)
    assert not list(tmp_path.iterdir())


def test_entries_without_values_are_as_short_as_assumed():
    entry = Entry(1 << 63, Set("k" * 256, ""), "C" * 64, 1 << 63, 1 << 63, 1e300)
    heads = [
        len(
            encode_frame(
                Parcel(1 << 63, AppendEntries(1 << 63, "S1", 1, 1, (entry,) * count, 1, 1))
            )
        )
        for count in (0, 1)
    ]
    assert max(heads) < LONGEST_HEAD_BYTES


def test_new_directories_survive_a_power_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """A directory is lost with everything in it if its own name was not synced."""
    synced: list[int] = []
    monkeypatch.setattr(os, "fsync", lambda file: synced.append(os.fstat(file).st_ino))
    data = create_cluster(tmp_path / "new" / "data", 1)
    assert {place.stat().st_ino for place in (tmp_path, tmp_path / "new", data.path)} <= {*synced}
    synced.clear()
    OsDisk(data.path / "S1", "S1").close()
    assert synced == [data.path.stat().st_ino]


def test_a_directory_that_others_may_enter_is_refused(tmp_path: Path, subtests: pytest.Subtests):
    """They could use the cluster."""
    data = create_cluster(tmp_path / "data", 1)
    for mode in (0o710, 0o701):
        with subtests.test(mode=oct(mode)):
            data.path.chmod(mode)
            with pytest.raises(
                ConfigError,
                match=(r"other users.*chmod 700"),
            ):
                open_cluster(data.path)


@pytest.mark.slow
def test_a_server_that_has_lost_its_log_does_not_start(tmp_path: Path):
    """ZooKeeper had this bug (ZOOKEEPER-261): a server with an empty disk elected a leader without
    the acknowledged writes.
    """
    with LiveCluster(size=1, data=tmp_path / "data", trace=False) as cluster:
        cluster.stop()  # before it has saved anything, or after its first vote
        cluster.start()
        wait_until(lambda: [*(tmp_path / "data" / "S1").glob("wal.*")])
        cluster.stop()
        for log in (tmp_path / "data" / "S1").glob("wal.*"):
            log.unlink()
        (tmp_path / "data" / "S1" / "wal.1").touch()
        with pytest.raises(
            ControlError,
            match=r"S1 .*log empty.*must not vote",
        ):
            cluster.start()
        shutil.rmtree(tmp_path / "data" / "S1")
        with pytest.raises(
            ControlError,
            match=r"S1 .*lost its log.*must not vote",
        ):
            cluster.start()


@pytest.mark.slow
def test_a_server_does_not_start_from_the_log_files_of_another_cluster(tmp_path: Path):
    with (
        LiveCluster(size=1, data=tmp_path / "ours", trace=False) as ours,
        LiveCluster(size=1, data=tmp_path / "theirs", trace=False) as theirs,
    ):
        wait_until(lambda: not [*tmp_path.glob("*/S1.new")])
        ours.stop()
        theirs.stop()
        for file in (theirs.data / "S1").glob("wal.*"):
            shutil.copy(file, ours.data / "S1")
        own, other = (open_cluster(data.data).cluster.cluster_id for data in (ours, theirs))
        with pytest.raises(
            ControlError,
            match=f"S1 of cluster {other}.* not .*S1 of cluster {own}",
        ):
            ours.start()


def test_a_new_server_may_restart_after_its_first_write_has_failed(tmp_path: Path):
    """It has acknowledged nothing, so its empty log is not a lost one."""

    async def start_and_stop() -> None:
        server = ServerProcess(data, "S1")
        await server.start()
        server.stop()
        await server.run()

    data = create_cluster(tmp_path / "data", 2)  # S1 alone can't begin a term
    asyncio.run(start_and_stop())
    (data.path / "S1" / "wal.1").touch()
    asyncio.run(start_and_stop())
    asyncio.run(start_and_stop())


def test_a_new_cluster_does_not_continue_an_old_log(tmp_path: Path, subtests: pytest.Subtests):
    tmp_path.chmod(0o700)
    for name in ("S2", "clients.trace"):
        with subtests.test(name):
            (tmp_path / name).mkdir()
            with pytest.raises(ConfigError, match=f"{name} .*earlier cluster"):
                create_cluster(tmp_path, 3)
            (tmp_path / name).rmdir()
    assert create_cluster(tmp_path, np.int64(3), voters=np.int64(2)) == open_cluster(tmp_path)


@pytest.mark.parametrize("text", [b"{", b"[" * 100_000, b"\xff", b'{"version": 2}', b"[]"])
def test_a_damaged_cluster_file_is_named(tmp_path: Path, text: bytes):
    data = create_cluster(tmp_path / "data", 1)
    (data.path / "cluster.json").write_bytes(text)
    with pytest.raises(FileError, match=r"cluster.json"):
        open_cluster(data.path)


def test_a_cluster_that_was_moved_too_deep_is_refused(tmp_path: Path):
    """No socket could be opened there, and clients would say that no server runs."""
    data, deep = create_cluster(tmp_path / "data", 1), tmp_path / ("x" * 100)
    data.path.rename(deep)
    with pytest.raises(ConfigError, match=r"too long.*Unix socket"):
        open_cluster(deep)


def test_impossible_clusters_are_refused(tmp_path: Path):
    with pytest.raises(ConfigError, match="same address"):
        create_cluster(tmp_path / "data", 2, addresses=["127.0.0.1:1", "127.0.0.1:1"])
    with pytest.raises(ConfigError, match="can't have 0 servers"):
        LiveCluster(size=0, data=tmp_path / "data")


def test_a_tilde_is_the_home_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    create_cluster("~/one", 1, Config())
    open_cluster("~/one")
    LiveCluster(1, data="~/two").close()
    assert sorted(path.relative_to(tmp_path).as_posix() for path in tmp_path.glob("*/*")) == [
        "home/one",
        "home/two",
    ]

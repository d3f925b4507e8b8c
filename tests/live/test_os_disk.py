"""Files of the operating system as a server's disk, with the write-ahead log on them."""

import resource
from contextlib import closing
from pathlib import Path
from threading import Timer

import pytest
from helpers.waiting import LIMIT_S

from raftcore.errors import ControlError, CorruptLogError, DiskFullError
from raftcore.live import os_disk
from raftcore.live.os_disk import OsDisk
from raftcore.storage.wal import WriteAheadLog
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import HardState, LogSuffix


def sync(disk: OsDisk | WriteAheadLog) -> bool:
    results: list[bool] = []
    disk.sync(results.append)
    return results == [True]


def test_a_log_is_recovered_from_files(tmp_path: Path):
    entries = tuple(Entry(1, Set("x", str(number))) for number in range(100))
    with closing(OsDisk(tmp_path / "S1", "S1")) as disk:
        wal = WriteAheadLog(disk)
        wal.append(HardState(1, "S1"))
        wal.append(LogSuffix(1, entries))
        assert sync(wal)
    with closing(OsDisk(tmp_path / "S1", "S1")) as disk:
        wal = WriteAheadLog(disk)
        found = wal.recover()
        assert (found.hard_state, tuple(found.entries)) == (HardState(1, "S1"), entries)
        assert sync(wal)
        assert disk.names() == ["wal.1"]


def test_recovery_erases_a_torn_record_and_rewrites_the_last_one_in_place(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    with closing(OsDisk(tmp_path, "S1")) as disk:
        wal = WriteAheadLog(disk)
        wal.append(HardState(1, "S1"))
        intact = disk.read("wal.1")
        disk.append("wal.1", b"torn")
    file = tmp_path / "wal.1"
    with closing(OsDisk(tmp_path, "S1")) as disk:
        synced: list[bytes] = []
        monkeypatch.setattr(os_disk, "sync_file", lambda _: synced.append(file.read_bytes()))
        wal = WriteAheadLog(disk)
        wal.recover()
        assert sync(wal)
        assert synced == [intact + bytes(4), intact, intact]  # the last sync is the directory's
        wal.append(HardState(2))
    with closing(OsDisk(tmp_path, "S1")) as disk:
        assert WriteAheadLog(disk).recover().hard_state == HardState(2)
        assert disk.names() == ["wal.1"]


def test_a_sync_covers_written_files_and_the_directory_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    with closing(OsDisk(tmp_path, "S1")) as disk:
        synced: list[int] = []
        monkeypatch.setattr(os_disk, "sync_file", synced.append)
        disk.append("a", b"1")
        disk.append("a", b"2")
        disk.append("b", b"3")
        assert sync(disk)
        assert sorted(synced) == sorted([*disk._files.values(), disk._directory])
        synced.clear()
        disk.append("b", b"4")
        assert sync(disk)
        assert synced == [disk._files["b"]]
        synced.clear()
        disk.remove("a")
        assert sync(disk)
        assert synced == [disk._directory]


def test_no_sync_succeeds_after_a_failed_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """The operating system reports a lost page only once."""

    def fail(_file: int) -> None:
        raise OSError

    with closing(OsDisk(tmp_path, "S1")) as disk:
        with monkeypatch.context() as faulty:
            faulty.setattr(os_disk, "sync_file", fail)
            disk.append("a", b"1")
            assert not sync(disk)
        assert not sync(disk)


def test_a_full_disk_writes_nothing(tmp_path: Path):
    """A limit for the size of files stops a write in its middle, as a full disk does."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    with closing(OsDisk(tmp_path, "S1")) as disk:
        disk.append("a", b"12345678")
        resource.setrlimit(resource.RLIMIT_FSIZE, (10, limits[1]))
        try:
            with pytest.raises(DiskFullError, match=r"3 more bytes for .*/a do not fit"):
                disk.append("a", b"abc")
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)
        assert disk.read("a") == b"12345678"


def test_a_changed_byte_is_noticed(tmp_path: Path):
    with closing(OsDisk(tmp_path, "S1")) as disk:
        wal = WriteAheadLog(disk)
        wal.append(HardState(1, "S1"))
        assert sync(wal)
    file = tmp_path / "wal.1"
    content = bytearray(file.read_bytes())
    content[-1] ^= 1
    file.write_bytes(content)
    with (
        closing(OsDisk(tmp_path, "S1")) as disk,
        pytest.raises(CorruptLogError, match=r"damaged at byte 18 of wal.1"),
    ):
        WriteAheadLog(disk).recover()


def test_a_directory_belongs_to_one_process(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(os_disk, "LOCK_LIMIT_S", LIMIT_S)
    first = OsDisk(tmp_path, "S1")
    Timer(0.1, first.close).start()
    OsDisk(tmp_path, "S1").close()  # it waits for a process that is about to end

    monkeypatch.setattr(os_disk, "LOCK_LIMIT_S", 0.0)
    with (
        closing(OsDisk(tmp_path, "S1")),
        pytest.raises(ControlError, match="another process is using"),
    ):
        OsDisk(tmp_path, "S1")
    OsDisk(tmp_path, "S1").close()

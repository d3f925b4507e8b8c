"""Each file of a log names its owner, and no other server starts from it."""

import pytest
from helpers.crash_states import CrashStateDisk

from raftcore.errors import CorruptLogError
from raftcore.storage.wal import WriteAheadLog
from raftcore.vocabulary.persistent_state import Checkpoint, HardState

OWNER = "S1 of cluster a"


def log_of(owner: str, files: dict[str, bytes]) -> tuple[WriteAheadLog, CrashStateDisk]:
    disk = CrashStateDisk(files)
    disk.owner = owner
    return WriteAheadLog(disk), disk


def files_of(owner: str) -> dict[str, bytes]:
    """wal.1 with term 1, and wal.2 with term 2."""
    log, disk = log_of(owner, {})
    log.append(HardState(1))
    log.compact(Checkpoint(HardState(2), None, ()))
    return disk.written


@pytest.mark.parametrize("name", ["wal.1", "wal.2"])
@pytest.mark.parametrize("other", ["S2 of cluster a", "S1 of cluster b", "S10 of cluster a", ""])
def test_a_file_of_another_owner_is_refused_and_left_as_it_is(other: str, name: str) -> None:
    files = {"wal.1": files_of(OWNER)["wal.1"], name: files_of(other)[name]}
    log, disk = log_of(OWNER, files)
    found = other or "an unnamed server"
    with pytest.raises(CorruptLogError, match=f"{name}.* log of {found}.* not .*{OWNER}"):
        log.recover()
    assert disk.written == files


def test_a_power_failure_may_end_a_new_file_anywhere_in_its_header() -> None:
    files = files_of(OWNER)
    for length in range(len(files["wal.2"]) + 1):
        log, _ = log_of(OWNER, files | {"wal.2": files["wal.2"][:length]})
        assert log.recover().hard_state == HardState(2 if length == len(files["wal.2"]) else 1)


def test_every_flipped_bit_of_a_header_is_refused() -> None:
    content = files_of(OWNER)["wal.1"]
    for bit in range(8 * (16 + len(OWNER))):
        flipped = bytearray(content)
        flipped[bit // 8] ^= 1 << bit % 8
        with pytest.raises(CorruptLogError, match="header should be"):
            log_of(OWNER, {"wal.1": bytes(flipped)})[0].recover()

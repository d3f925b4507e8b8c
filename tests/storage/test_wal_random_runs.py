"""The write-ahead log in random runs with crashes: no synced record is lost."""

from contextlib import suppress
from random import Random

import pytest
from helpers.seeds import seeds
from helpers.wal_harness import SYNC_MS, WalHarness, files, wal_harness_with_seed

from raftcore.errors import CorruptLogError, DiskFullError
from raftcore.storage.wal_format import Recovered
from raftcore.vocabulary.disk_state import DiskState

# ---- power failures (`test_wal_crash_points.py` tries all of them in short runs)


def check_kept(writer: WalHarness) -> Recovered:
    """Everything that was synced is recovered, and nothing that was never written."""
    possible = writer.states[writer.synced_state :]
    recovered = writer.recover()
    assert recovered in possible
    return recovered


# ---- random runs

STEPS = [
    "vote",
    "write",
    "write",
    "write",
    "sync",
    "sync",
    "wait",
    "wait",
    "compact",
    "crash",
    "kill",
]


def play(writer: WalHarness, steps: int) -> None:
    """Random steps.

    After a power failure all synced records must be there; after a process crash, all records.
    """
    for _ in range(steps):
        step = writer.random.choice(STEPS)
        if step == "crash":
            writer.disk.crash(writer.random)
            check_kept(writer)
        elif step == "kill":
            possible = writer.states[writer.synced_state :]
            writer.disk.process_crash()
            assert writer.recover() == possible[-1]
            # until a sync keeps what was read, a power failure may go back to what was promised
            # before
            writer.states = possible
        else:
            writer.step(step)


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(50, weekly=200))
def test_synced_records_are_always_recovered(seed: int) -> None:
    play(wal_harness_with_seed(seed), steps=150)


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(50, weekly=200))
def test_failed_sync_or_full_disk_loses_no_synced_record(seed: int) -> None:
    writer = wal_harness_with_seed(seed)
    random, faults = Random(seed + 1), 0
    for _ in range(200):
        fault = DiskState(
            sync_ms=random.choice([0, 1, 7]),
            sync_fails=random.random() < 0.3,
            capacity_bytes=random.choice([None, 900]),
        )
        writer.disk.set_state(fault if random.random() < 0.3 else DiskState(sync_ms=SYNC_MS))
        full = False
        try:
            writer.step(writer.random.choice(STEPS[:-2]))
        except DiskFullError:
            full = True
        if writer.failed or full:
            faults += 1
            writer.disk.set_state(DiskState(sync_ms=SYNC_MS))
            writer.disk.crash(random)
            check_kept(writer)
    assert faults


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(50, weekly=200))
def test_lost_writes_are_found_unless_they_are_the_latest(seed: int) -> None:
    writer = wal_harness_with_seed(seed)
    play(writer, steps=writer.random.randrange(50))
    kept = writer.synced_state
    for _ in range(writer.random.randrange(30)):
        writer.disk.set_state(DiskState(sync_ms=SYNC_MS, loses_writes=writer.random.random() < 0.3))
        writer.step(writer.random.choice(STEPS[:-2]))
    possible = writer.states[kept:]
    writer.disk.crash(writer.random)
    with suppress(CorruptLogError):
        assert writer.recover() in possible


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(50, weekly=200))
def test_flipped_bit_is_found_or_harmless(seed: int) -> None:
    writer = wal_harness_with_seed(seed)
    writer.step("vote", "sync", "wait", "wait")
    play(writer, steps=60)
    possible = writer.states[writer.synced_state :]
    writer.disk.crash(writer.random)
    flipped = writer.disk.flip_bit(writer.random)
    before = files(writer.disk)
    try:
        assert writer.recover() in possible, flipped
    except CorruptLogError:
        assert files(writer.disk) == before

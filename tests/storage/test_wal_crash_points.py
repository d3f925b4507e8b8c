"""The write-ahead log with a power failure between any two disk operations, for every legal
outcome.
"""

from random import Random

import pytest
from helpers.crash_states import CrashStateDisk, Files
from helpers.wal_harness import Clock, disk_on, ignore_sync, wal_harness_with_seed

from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import Recovered


class CrashPoints:
    """A log whose power may fail before each operation of its disk. seen: the disk contents that
    result, and what is recovered from them.
    """

    def __init__(self, seed: int) -> None:
        self.disk = CrashStateDisk({}, self.check)
        self.writer = wal_harness_with_seed(seed)
        self.writer.wal = WriteAheadLog(self.disk)
        self.seen: dict[frozenset[tuple[str, bytes]], Recovered] = {}

    def play(self, steps: str) -> None:
        for step in steps.split():
            match step:
                case "done":
                    self.disk.finish_sync()
                case "kill":
                    self.kill()
                case _:
                    self.writer.step(step)
            self.check()

    def kill(self) -> None:
        """The process crashes alone and starts again.

        What the disk had promised is promised still; what it has read, not yet.
        """
        self.disk.process_crash()
        self.writer.wal = WriteAheadLog(self.disk)
        assert self.writer.wal.recover() == self.writer.states[-1]

    def check(self) -> None:
        """Whatever the power failure leaves: no less is recovered than was promised, and nothing
        that never was.
        """
        writer = self.writer
        possible = writer.states[writer.synced_state :]
        for left in self.disk.crash_states():
            key = frozenset(left.items())
            if key not in self.seen:
                self.seen[key] = WriteAheadLog(CrashStateDisk(left)).recover()
            assert self.seen[key] in possible


PLAYS = {
    "records in one sector": "vote sync done write vote write sync done",
    "records over several sectors": "vote sync done big sync vote done big write",
    "syncs that overlap": "vote sync write sync vote done done vote",
    "compaction": "vote write sync done write compact write sync done vote sync done",
    "compaction while a sync is under way": "vote write sync compact done write sync done",
    "two compactions in one sync": "vote write sync done compact vote compact sync done vote",
    "a new server begins with a checkpoint": "compact vote sync done write",
    "a crash of the process": "vote sync done write vote kill sync done vote sync done",
    "crashes of the process while recovery is not synced": (
        "vote write sync done vote kill kill vote sync done"
    ),
    "many crashes of the process in recovery": (
        "vote write sync done big kill kill kill kill sync done vote sync done"
    ),
    "crashes of the process after compaction": (
        "vote write sync done compact kill kill kill sync done vote"
    ),
    "a crash of the process in compaction": (
        "vote write sync done vote compact write kill sync done write"
    ),
    "a crash of the process before old files are removed": (
        "vote sync done compact sync kill sync done vote"
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("steps", PLAYS.values(), ids=list(PLAYS))
def test_power_failure_at_any_point_loses_no_synced_record(steps: str) -> None:
    for seed in range(3):
        CrashPoints(seed).play(steps)


@pytest.mark.slow
@pytest.mark.parametrize("steps", PLAYS.values(), ids=list(PLAYS))
def test_power_failure_during_recovery_recovers_the_same(steps: str) -> None:
    points = CrashPoints(0)
    points.play(steps)
    recovered = dict(points.seen)
    for left, expected in points.seen.items():
        check_recovery(dict(left), expected, recovered)


def check_recovery(
    left: Files, expected: Recovered, recovered: dict[frozenset[tuple[str, bytes]], Recovered]
) -> None:
    """Recovery, its sync and the removal of old files, with a power failure before and after each
    operation.

    recovered: what is recovered from contents that were seen before.
    """

    def check() -> None:
        for again in disk.crash_states():
            key = frozenset(again.items())
            if key not in recovered:
                recovered[key] = WriteAheadLog(CrashStateDisk(again)).recover()
            assert recovered[key] == expected

    disk = CrashStateDisk(left, check)
    wal = WriteAheadLog(disk)
    assert wal.recover() == expected
    wal.sync(ignore_sync)
    disk.finish_sync()
    check()
    assert len(disk.names()) <= 1


@pytest.mark.parametrize("seed", range(100))
def test_simulated_disk_has_only_legal_outcomes(seed: int) -> None:
    """It may also truncate a file anywhere, as if the power failed during the write."""
    random = Random(seed)
    clock = Clock()
    simulated, legal = disk_on(clock, sync_ms=1), CrashStateDisk({})
    for number in range(random.randrange(1, 6)):
        name, data = f"f{random.randrange(2)}", bytes([number + 1]) * random.choice([3, 200, 600])
        for disk in (simulated, legal):
            disk.append(name, data)
        if random.random() < 0.3:
            simulated.sync(ignore_sync)
            legal.sync(ignore_sync)
            clock.run_for(1)
            legal.finish_sync()
    simulated.crash(random)
    left = {name: simulated.read(name) for name in simulated.names()}
    assert any(
        left.keys() == outcome.keys() and all(outcome[name].startswith(left[name]) for name in left)
        for outcome in legal.crash_states()
    )


def test_simulated_disk_has_the_extreme_outcomes() -> None:
    left = set()
    for seed in range(2_000):
        disk = disk_on(Clock())
        disk.append("a", b"AAAA")
        disk.append("b", b"BBBB")
        disk.append("b", b"CCCC")
        disk.crash(Random(seed))
        left.add((disk.read("a"), disk.read("b")))
    assert {
        (b"AAAA", b"BBBBCCCC"),
        (b"", b""),
        (b"AAAA", b""),
        (b"", b"BBBBCCCC"),
        (b"AAAA", b"BBBB"),
    } <= left

"""Recordings that are written while the run goes on survive a crash of the process."""

import subprocess
import sys
import warnings
from pathlib import Path
from threading import Event, Semaphore, Thread

import pandas as pd
import pytest
from helpers.paths import ROOT
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.recording import Recording, parquet_file, recording, streaming_file
from raftcore.vocabulary.errors import FileError

ENDLESS = """
import sys
from threading import Event
from raftcore import Cluster
from raftcore.recording import recording, streaming_file

class PrintingStream(streaming_file.RecordingStream):
    def flush(self):
        super().flush()
        print(self._position, flush=True)

cluster = Cluster(size=5, seed=7)
recording.RecordingStream = PrintingStream
cluster.recording.stream_to(sys.argv[1])
while True:
    cluster.client("C1").set("x", str(cluster.now_ms))
    cluster.isolate("S1")
    cluster.run_for(20)
    cluster.heal()
    Event().wait(0.01)
"""


@pytest.fixture
def by_hand(monkeypatch):
    """Nothing is flushed but by the test."""
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 3_600)


def test_a_killed_process_leaves_all_flushed_events(tmp_path):
    path = tmp_path / "run.parquet"
    process = subprocess.Popen([sys.executable, "-c", ENDLESS, path], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    flushed = [process.stdout.readline() for _ in range(4)]
    process.kill()
    process.communicate()
    assert process.returncode == -9
    events = int(flushed[-1])
    assert events > 100
    with pytest.raises(
        FileNotFoundError, match=r"run\.parquet was never finished; Recording\.load\('.*run\.parquet\.part'\) has its events"
    ):
        Recording.load(path)
    left = Recording.load(f"{path}.part")
    assert len(left.trace) >= events
    again = Cluster.from_scenario(left.scenario)
    again.run_to(left.now_ms)
    assert again.trace[: len(left.trace)] == left.trace[:]
    assert left.violations.empty
    left.save(path)
    assert Recording.load(path).trace.to_bytes() == left.trace.to_bytes()


def test_events_are_flushed_regularly(tmp_path, monkeypatch):
    flushed, real = Event(), streaming_file.RecordingStream.flush
    cluster = Cluster(size=3, seed=7)

    def told(self):
        real(self)
        if self._position == len(cluster.trace) > 100:
            flushed.set()

    monkeypatch.setattr(streaming_file.RecordingStream, "flush", told)
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 0.01)
    with cluster.recording.stream_to(tmp_path / "run.parquet"):
        cluster.run_for(1_000)
        assert flushed.wait(20)


def test_a_closed_stream_leaves_a_normal_recording(tmp_path, by_hand, monkeypatch):
    """Where it was begun, also if the working directory has changed since."""
    path = tmp_path / "run.parquet"
    cluster = Cluster(size=3, seed=7)
    monkeypatch.chdir(tmp_path)
    with cluster.recording.stream_to(path.name) as writing:
        monkeypatch.chdir(ROOT)
        for _ in range(3):
            cluster.run_for(300)
            cluster.submit("C1", "SET x 1")
            writing.flush()
        cluster.run_for(300)
    assert list(tmp_path.iterdir()) == [path]
    assert len(pd.read_parquet(path)) == len(cluster.trace)
    loaded = Recording.load(path)
    assert loaded.trace.to_bytes() == cluster.trace.to_bytes()
    assert loaded.scenario == cluster.scenario
    writing.close()
    writing.flush()  # neither does anything once it is closed
    assert list(tmp_path.iterdir()) == [path]


def test_a_flush_with_few_events_after_many_entries_can_be_read(tmp_path, by_hand):
    """Their indexes are impossible in a recording of these events alone."""
    cluster = Cluster(size=1, seed=7)
    for number in range(1_000):
        cluster.submit(f"C{number + 1}", "SET x 1")
    cluster.run_for(1_000)
    writing = cluster.recording.stream_to(tmp_path / "run.parquet")
    cluster.crash("S1")
    cluster.restart("S1")
    writing.flush()
    assert Recording.load(writing.part).trace[:] == cluster.trace[:]
    writing.close()


def broken_off(folder: Path) -> tuple[bytes, list[int], Cluster]:
    """A file that was never closed, after how many bytes each of its frames ends, and its run."""
    cluster = Cluster(size=3, seed=7)
    writing = cluster.recording.stream_to(folder / "run.parquet")
    ends = [writing.part.stat().st_size]
    for _ in range(3):
        cluster.run_for(300)
        cluster.isolate("S1")
        writing.flush()
        ends.append(writing.part.stat().st_size)
    data = writing.part.read_bytes()
    writing.close()
    return data, ends, cluster


def test_an_unfinished_recording_loads_up_to_its_last_complete_frame(tmp_path, by_hand):
    data, ends, cluster = broken_off(tmp_path)
    path = tmp_path / "left.part"
    lengths = []
    for start, end in zip(ends, [*ends[1:], len(data) + 1], strict=True):
        for length in (start, start + 3, (start + end) // 2, end - 1):
            path.write_bytes(data[:length] + bytes(len(lengths) % 2 * 99))  # a power failure may leave zeros
            left = Recording.load(path)
            lengths.append(len(left.trace))
            assert left.trace[:] == cluster.trace[: len(left.trace)]
            assert left.scenario.actions == cluster.scenario.actions[: len(left.scenario.actions)]
    assert lengths == sorted(lengths)
    assert lengths[-1] == len(cluster.trace)
    assert len(set(lengths)) == 4


def test_damage_in_the_middle_is_found(tmp_path, by_hand):
    data, ends, _ = broken_off(tmp_path)
    path = tmp_path / "left.part"
    for place, said in ((ends[0] + 100, "has a wrong checksum"), (ends[1] + 1, "there is no frame at byte")):
        damaged = bytearray(data)
        damaged[place] ^= 1
        path.write_bytes(damaged)
        with pytest.raises(FileError, match=f"left.part is damaged: .*{said}"):
            Recording.load(path)
    path.write_bytes(data[: ends[0] - 1])
    with pytest.raises(FileError, match=r"left\.part is an unfinished recording without any events"):
        Recording.load(path)


def test_every_flipped_bit_in_a_frame_header_is_found(tmp_path, by_hand):
    data, ends, _ = broken_off(tmp_path)
    path = tmp_path / "left.part"
    for start in ends[:2]:
        for bit in range(8 * streaming_file._HEAD.size):
            damaged = bytearray(data)
            damaged[start + bit // 8] ^= 1 << bit % 8
            path.write_bytes(damaged)
            with pytest.raises(FileError, match=rf"left\.part is damaged: there is no frame at byte {start:,}"):
                Recording.load(path)


@pytest.mark.parametrize("length", [0, 3, 8, 19, 23])
def test_an_unfinished_recording_without_events_can_be_removed(length, tmp_path, by_hand):
    part = Path(tmp_path, "run.parquet.part")
    writing = Cluster().recording.stream_to(tmp_path / "run.parquet")
    part.write_bytes(writing.part.read_bytes()[:length])
    with pytest.raises(FileError, match=r"run\.parquet\.part is an unfinished recording without any events; it can be removed"):
        Recording.load(part)
    with pytest.raises(FileError, match=r"an unfinished recording without any events"):
        Cluster().recording.stream_to(tmp_path / "run.parquet")
    writing.close()
    part.write_bytes(b"")
    with pytest.raises(FileError, match="is not a recording of this lab"):  # an empty file with another name
        Recording.load(part.rename(tmp_path / "empty.parquet"))


def test_loading_a_run_warns_of_a_later_unfinished_one(tmp_path, by_hand, recwarn):
    path = tmp_path / "run.parquet"
    Cluster(size=3, seed=1).recording.save(path)
    assert Recording.load(path).scenario.seed == 1
    assert not recwarn.list
    later = Cluster(size=3, seed=2)
    with later.recording.stream_to(path):
        with pytest.warns(UserWarning, match=r"run\.parquet is an earlier run; .* Recording\.load\('.*run\.parquet\.part'\)"):
            assert Recording.load(path).scenario.seed == 1
        assert Recording.load(f"{path}.part").scenario.seed == 2
    recwarn.clear()
    assert Recording.load(path).scenario.seed == 2
    assert not recwarn.list


def test_the_run_waits_while_a_chunk_is_written(tmp_path, by_hand, monkeypatch):
    """A run at full speed would otherwise be ever further ahead of its file: both want the same processor."""
    cluster = Cluster(size=3, seed=7)
    made, gone_on = Event(), Event()

    def to_parquet(table, header, is_part):
        thread = Thread(target=lambda: (cluster.run_for(100), gone_on.set()), daemon=True)
        thread.start()
        made.set()
        assert not gone_on.wait(0.3)
        return real(table, header, is_part)

    real = recording.to_parquet
    with cluster.recording.stream_to(tmp_path / "run.parquet") as writing:
        monkeypatch.setattr(recording, "to_parquet", to_parquet)
        writing.flush()
        assert made.is_set()
        assert gone_on.wait(20)
        monkeypatch.setattr(recording, "to_parquet", real)


@pytest.mark.parametrize("mode", ["default", "error"])
def test_a_failing_writer_warns_and_continues(mode, tmp_path, monkeypatch, caplog):
    failed, failing = Semaphore(0), [True]

    def portion(self, position):
        if failing[0] and position:
            failed.release()
            raise KeyError("our own mistake")
        return real(self, position)

    real = Recording.chunk_since
    monkeypatch.setattr(Recording, "chunk_since", portion)
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 0.01)
    cluster = Cluster(size=3, seed=7)
    with warnings.catch_warnings(record=True) as told:
        warnings.simplefilter(mode)
        writing = cluster.recording.stream_to(tmp_path / "run.parquet")
        for _ in range(3):
            assert failed.acquire(timeout=20)
        assert isinstance(writing.error, KeyError)
        failing[0] = False
        wait_until(lambda: writing.error is None)
    assert [it.category for it in told] == [RuntimeWarning] * (mode == "default")
    assert all(".part can't be written: KeyError('our own mistake')" in str(it.message) for it in told)
    assert [record.exc_info[0] for record in caplog.records] == [KeyError]
    cluster.run_for(500)
    writing.close()
    assert Recording.load(tmp_path / "run.parquet").trace.to_bytes() == cluster.trace.to_bytes()


def test_an_interrupted_flush_leaves_no_incomplete_frame(tmp_path, by_hand):
    class Interrupted:
        """A file that somebody interrupts when half a frame is written."""

        def __init__(self, file):
            self.file, self.halves = file, 0

        def write(self, data):
            self.halves += 1
            if self.halves == 2:
                raise KeyboardInterrupt
            return self.file.write(data[: len(data) // 2])

        def __getattr__(self, name):
            return getattr(self.file, name)

    cluster = Cluster(size=3, seed=7)
    writing = cluster.recording.stream_to(tmp_path / "run.parquet")
    size, file = writing.part.stat().st_size, writing._file
    cluster.run_for(500)
    writing._file = Interrupted(file)
    with pytest.raises(KeyboardInterrupt):
        writing.flush()
    assert writing.part.stat().st_size == size
    writing._file = file
    writing.flush()
    assert Recording.load(writing.part).trace.to_bytes() == cluster.trace.to_bytes()
    writing.close()


def test_an_unfinished_recording_is_not_overwritten(tmp_path):
    path = tmp_path / "run.parquet"
    Path(f"{path}.part").write_bytes(b"precious")
    with pytest.raises(FileError, match=r"run\.parquet\.part already exists: an unfinished recording"):
        Cluster().recording.stream_to(path)
    assert Path(f"{path}.part").read_bytes() == b"precious"


def test_a_full_disk_keeps_the_written_events(tmp_path, by_hand):
    resource = pytest.importorskip("resource", reason="only POSIX limits the size of files")
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    with cluster.recording.stream_to(tmp_path / "run.parquet") as writing:
        before, limits = len(cluster.trace), resource.getrlimit(resource.RLIMIT_FSIZE)
        cluster.run_for(1_000)
        resource.setrlimit(resource.RLIMIT_FSIZE, (writing.part.stat().st_size + 100, limits[1]))
        try:
            with pytest.raises(OSError, match="File too large"):
                writing.flush()
            assert len(Recording.load(writing.part).trace) == before
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)
        writing.flush()  # there is room again
        assert Recording.load(writing.part).trace.to_bytes() == cluster.trace.to_bytes()


def test_a_full_disk_causes_one_warning_and_no_loss(tmp_path, monkeypatch, recwarn):
    refused, real = Semaphore(0), streaming_file.RecordingStream._append
    full = [True]

    def append(self, frame):
        if full[0] and self._position:
            refused.release()
            raise OSError(28, "No space left on device")
        real(self, frame)

    monkeypatch.setattr(streaming_file.RecordingStream, "_append", append)
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 0.01)
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(1_000)
    writing = cluster.recording.stream_to(tmp_path / "run.parquet")
    cluster.run_for(1_000)
    for _ in range(3):
        assert refused.acquire(timeout=20)
    assert writing.error is not None
    full[0] = False
    wait_until(lambda: writing.error is None)
    (told,) = recwarn
    assert told.category is RuntimeWarning
    assert "run.parquet.part can't be written: [Errno 28] No space left on device. The run continues in memory" in str(told.message)
    assert Recording.load(writing.part).trace.to_bytes() == cluster.trace.to_bytes()
    writing.close()


def test_closing_can_be_repeated_after_an_error(tmp_path, by_hand):
    path = tmp_path / "run.parquet"
    cluster = Cluster(size=3, seed=7)
    writing = cluster.recording.stream_to(path)
    cluster.run_for(500)
    path.mkdir()
    with pytest.raises(OSError, match="directory"):
        writing.close()
    writing.flush()
    assert Recording.load(writing.part).trace.to_bytes() == cluster.trace.to_bytes()
    path.rmdir()
    writing.part.unlink()  # as a person may do who clears up
    writing.close()
    assert list(tmp_path.iterdir()) == [path]
    assert Recording.load(path).trace.to_bytes() == cluster.trace.to_bytes()


def test_a_flush_writes_only_new_events(tmp_path, by_hand):
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(30_000)
    with cluster.recording.stream_to(tmp_path / "run.parquet") as writing:
        whole = writing.part.stat().st_size
        for _ in range(3):
            before = writing.part.stat().st_size
            cluster.run_for(50)
            _ = cluster.recording.events  # tables in between take the portions together
            writing.flush()
            assert writing.part.stat().st_size - before < whole / 3


def test_an_open_stream_is_closed_at_the_end_of_the_process(tmp_path):
    program = "import sys; from raftcore import Cluster; c = Cluster(3); c.recording.stream_to(sys.argv[1]); c.run_for(500)"
    subprocess.run([sys.executable, "-c", program, tmp_path / "run.parquet"], cwd=ROOT, check=True)
    cluster = Cluster(3)
    cluster.run_for(500)
    assert Recording.load(tmp_path / "run.parquet").trace.to_bytes() == cluster.trace.to_bytes()


def test_frames_that_compress_too_well_are_padded_or_refused(tmp_path, monkeypatch):
    cluster = Cluster(size=1)
    cluster.client("C1").set("x", "x" * 500_000)
    with cluster.recording.stream_to(tmp_path / "run.parquet") as stream:
        stream.flush()  # a frame without events
        assert Recording.load(stream.part).trace.to_bytes() == cluster.trace.to_bytes()
    with monkeypatch.context() as patch:
        patch.setattr(parquet_file, "UNPACKED_PER_BYTE", 1 << 20)
        stream = cluster.recording.stream_to(tmp_path / "bomb.parquet")
    with stream, pytest.raises(FileError, match="unpacked bytes are too many"):
        Recording.load(stream.part)

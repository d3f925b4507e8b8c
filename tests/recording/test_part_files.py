"""The file of an unfinished recording: which frames it has, that it is loaded only with these, and what happens if it is removed."""

import stat
import subprocess
import sys
from itertools import accumulate
from pathlib import Path

import pytest
from helpers.paths import ROOT

from raftcore import Cluster
from raftcore.recording import InMemorySource, Recording, streaming_file
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import Crash
from raftcore.vocabulary.errors import FileError
from raftcore.vocabulary.events import Acted


@pytest.fixture(autouse=True)
def _by_hand(monkeypatch):
    """Nothing is flushed but by the test."""
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 3_600)


SECTOR_BYTES = 512  # of the smallest real disks; not imported, so that a test fails if the code assumes more


def frames_of(folder: Path, seed: int) -> list[bytes]:
    """Four frames. Each but the first has one action, so that the events fit in any order."""
    cluster = Cluster(size=3, seed=seed)
    with cluster.recording.stream_to(folder / "run.parquet") as stream:
        for server in ("S1", "S2", "S3"):
            cluster.isolate(server)
            stream.flush()
        return [streaming_file.MAGIC + frame for frame in stream.part.read_bytes().split(streaming_file.MAGIC)[1:]]


@pytest.mark.parametrize("order", ["abd", "bcd", "abbcd", "acbd", "abCd", "abcD", "abcdABCD"])
def test_missing_repeated_swapped_and_foreign_frames_are_found(tmp_path, order):
    frames = dict(zip("abcdABCD", [*frames_of(tmp_path, 1), *frames_of(tmp_path, 2)], strict=True))
    path = tmp_path / "left.part"
    path.write_bytes(b"".join(frames[letter] for letter in order))
    with pytest.raises(FileError, match=r"left\.part is damaged: .* not the one that was written there"):
        Recording.load(path)


def test_the_file_of_a_paused_run_does_not_grow(tmp_path):
    cluster = Cluster(size=3, seed=7)
    with cluster.recording.stream_to(tmp_path / "run.parquet") as stream:
        stream.flush()
        size = stream.part.stat().st_size
        stream.flush()
        assert stream.part.stat().st_size == size
        cluster.run_for(1)  # without any event
        stream.flush()
        assert Recording.load(stream.part).now_ms == 1
        for _ in range(2):  # the same events twice
            cluster.heal()
            stream.flush()
        assert Recording.load(stream.part).trace[:] == cluster.trace[:]


def test_a_stream_whose_file_was_removed_says_so_and_leaves_that_of_another(tmp_path):
    path = tmp_path / "run.parquet"
    first = Cluster(seed=1).recording.stream_to(path)
    first.part.unlink()
    with Cluster(seed=2).recording.stream_to(path) as second:
        with pytest.raises(FileNotFoundError, match="removed or replaced") as caught:
            first.flush()
        with pytest.warns(RuntimeWarning, match="only if you close its stream"):
            first._warn_once(caught.value)
        first.close()
        assert Recording.load(second.part).scenario.seed == 2


CELL_RUN_AGAIN = """
import sys
from raftcore import Cluster

Cluster(seed=1).recording.stream_to(sys.argv[1]).part.unlink()
Cluster(seed=2).recording.stream_to(sys.argv[1])
"""


def test_a_stream_that_was_given_up_does_not_replace_a_later_run_at_exit(tmp_path):
    subprocess.run([sys.executable, "-c", CELL_RUN_AGAIN, tmp_path / "run.parquet"], cwd=ROOT, check=True)
    assert Recording.load(tmp_path / "run.parquet").scenario.seed == 2


def test_a_part_file_has_the_permissions_of_the_file_that_it_will_replace(tmp_path):
    path = tmp_path / "run.parquet"
    path.touch(0o600)
    with Cluster().recording.stream_to(path) as stream:
        assert stat.S_IMODE(stream.part.stat().st_mode) == stat.S_IMODE(path.stat().st_mode)


def test_a_recording_whose_name_leaves_no_room_for_the_suffix_is_loaded(tmp_path):
    path = tmp_path / ("a" * 255)
    with pytest.raises(FileNotFoundError):
        Recording.load(path)
    Cluster(seed=3).recording.save(path)
    assert Recording.load(path).scenario.seed == 3


@pytest.mark.parametrize("whole_frames", [1, 3])
@pytest.mark.parametrize("sector", [0, 1, 5])
def test_the_frames_before_a_hole_are_loaded_with_a_warning(tmp_path, whole_frames, sector):
    frames = frames_of(tmp_path, 1)
    data, start = b"".join(frames), list(accumulate(map(len, frames)))[whole_frames - 1]
    end = (start // SECTOR_BYTES + sector + 1) * SECTOR_BYTES
    begin = max(start, end - SECTOR_BYTES)
    path = tmp_path / "left.part"
    path.write_bytes(data[:begin] + bytes(end - begin) + data[end:])
    with pytest.warns(UserWarning, match=r"left\.part has a hole of zeros, .* only up to 0 ms"):
        assert len(Recording.load(path).scenario.actions) == whole_frames - 1


@pytest.mark.parametrize("kept, zeros", [(500, 0), (500, 9_000), (0, 9_000)])
def test_nobody_is_told_to_save_the_events_of_an_incomplete_first_frame(tmp_path, kept, zeros):
    part = tmp_path / "left.part"
    part.write_bytes(frames_of(tmp_path, 1)[0][:kept] + bytes(zeros))
    with pytest.raises(FileError, match="an unfinished recording without any events"):
        Recording.load(part)
    with pytest.raises(FileError, match="an unfinished recording without any events"):
        Cluster().recording.stream_to(tmp_path / "left")


def test_nobody_is_told_to_save_the_events_of_another_kind_of_file(tmp_path):
    (tmp_path / "run.parquet.part").write_bytes(b"PAR1, as a browser leaves it after half a download")
    with pytest.raises(FileError, match="already exists: a damaged recording, or another kind of file"):
        Cluster().recording.stream_to(tmp_path / "run.parquet")


def test_the_warning_about_a_hole_has_no_exponent_in_a_long_run(tmp_path):
    cluster = Cluster(size=1)
    cluster.crash("S1")
    cluster.run_to(1_234_567)
    with cluster.recording.stream_to(tmp_path / "run.parquet") as stream:
        frame = stream.part.read_bytes()
    (tmp_path / "left.part").write_bytes(frame + bytes(2 * SECTOR_BYTES) + b"later")
    with pytest.warns(UserWarning, match="only up to 1,234,567 ms"):
        Recording.load(tmp_path / "left.part")


@pytest.mark.parametrize("action, why", [(Crash(1.0, "S77"), "names 'S77'"), (Crash(-5.0, "S1"), "can't act at -5.0 ms")])
def test_an_impossible_action_is_refused(tmp_path, action, why):
    """Its actions are among the events, not in a header."""
    run = Recording(InMemorySource(Trace(("S1",), [Acted(1.0, action)]), Cluster(size=1).scenario))
    with run.stream_to(tmp_path / "run.parquet") as stream, pytest.raises(FileError, match=f"part is a damaged recording: .*{why}"):
        Recording.load(stream.part)

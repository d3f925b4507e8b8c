"""The file of an unfinished recording: which frames it has, that it is loaded only with these, and what happens if it is removed."""

import subprocess
import sys
from pathlib import Path

import pytest
from helpers.paths import ROOT

from raftcore import Cluster
from raftcore.recording import Recording, streaming_file
from raftcore.vocabulary.errors import FileError


@pytest.fixture(autouse=True)
def _by_hand(monkeypatch):
    """Nothing is flushed but by the test."""
    monkeypatch.setattr(streaming_file, "FLUSH_INTERVAL_S", 3_600)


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

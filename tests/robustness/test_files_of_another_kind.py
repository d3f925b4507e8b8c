"""A loader refuses a large file of another kind, without reading it whole."""

import tracemalloc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from helpers.needs import needs_posix

from raftcore import Cluster, ControlError, FileError, Recording, RuleError, Scenario
from raftcore.cli.main import main
from raftcore.course import load_raft, score
from raftcore.course.classroom.teacher.course_file import load_course, load_modules
from raftcore.course.classroom.teacher.gradescope import METADATA, read_submitters
from raftcore.course.classroom.teacher.roster_file import read_roster

FILE_BYTES = 100_000_000
ALLOWED_BYTES = 30_000_000
BEGINNINGS = {
    "zeros": b"",
    "a picture": b"\x89PNG\r\n\x1a\n",
    "other JSON": b'{"rows": [' + b'"a", ' * 10_000,
    "a table": b"id,name\n" + b"1,Ada\n" * 10_000,
}
every_beginning = pytest.mark.parametrize("beginning", BEGINNINGS.values(), ids=BEGINNINGS)


def open_live_cluster(file: Path) -> None:
    from raftcore.live.cluster_file import open_cluster  # noqa: PLC0415  it needs POSIX

    open_cluster(file.parent)


def write_large_file(file: Path, beginning: bytes, size: int = FILE_BYTES) -> None:
    with file.open("wb") as output:
        output.write(beginning)
        output.truncate(size)


@contextmanager
def little_memory() -> Iterator[None]:
    tracemalloc.start()
    try:
        yield
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes < ALLOWED_BYTES


@every_beginning
@pytest.mark.parametrize(
    "name, load",
    [
        ("predictions.json", score),
        ("run.parquet", Recording.load),
        ("scenario.json", Scenario.load),
        ("course.toml", load_course),
        ("ours.py", lambda file: load_modules((file,))),
        ("roster.csv", read_roster),
        (METADATA, lambda file: read_submitters(file.parent)),
        pytest.param("cluster.json", open_live_cluster, marks=needs_posix("live clusters")),
    ],
)
def test_a_loader_names_the_file_that_it_refuses(
    name: str, load: Callable[[Path], object], beginning: bytes, tmp_path: Path
):
    write_large_file(tmp_path / name, beginning)
    with little_memory(), pytest.raises(FileError, match=name):
        load(tmp_path / name)


@needs_posix("live clusters")
@every_beginning
def test_a_live_run_reads_only_its_own_traces(beginning: bytes, tmp_path: Path):
    from raftcore.live.cluster_file import create_cluster  # noqa: PLC0415  it needs POSIX
    from raftcore.live.live_run import LiveRun  # noqa: PLC0415

    data = create_cluster(tmp_path / "data", 1, traced=True)
    write_large_file(data.path / "profile.trace", beginning)
    with little_memory():
        assert len(LiveRun(data).trace) == 0
    write_large_file(data.path / "S1.trace", beginning)
    with little_memory(), pytest.raises(ControlError, match=r"S1\.trace"):
        len(LiveRun(data).trace)


@every_beginning
def test_a_raft_is_not_loaded_from_it(beginning: bytes, tmp_path: Path):
    write_large_file(tmp_path / "raft.py", beginning)
    with little_memory(), pytest.raises(RuleError, match="1 MB"):
        load_raft(tmp_path / "raft.py")


@needs_posix("/dev/zero")
def test_an_endless_file_is_refused():
    with pytest.raises(FileError, match="device"):
        score("/dev/zero")


def test_a_large_file_of_answers_is_read_up_to_a_limit(tmp_path: Path):
    file = tmp_path / "predictions.json"
    beginning = b'{"format": "raftlab predictions", "version": 1, "answers": []}'
    file.write_bytes(beginning.ljust(25_000_000))
    assert score(file).answers == ()
    write_large_file(file, beginning, size=3 * FILE_BYTES)
    with little_memory(), pytest.raises(FileError, match="too large"):
        score(file)


@every_beginning
def test_an_assignment_is_not_made_from_it(beginning: bytes, tmp_path: Path, capsys):
    write_large_file(tmp_path / "big.ipynb", beginning)
    arguments = [
        "assignment",
        str(tmp_path / "big.ipynb"),
        "--for",
        "otter",
        "--output",
        "new.ipynb",
    ]
    with little_memory():
        assert main(arguments) == 2
    assert "big.ipynb" in capsys.readouterr().err


@pytest.mark.parametrize("text", ['{"cells": [], "nbformat": 4}', "{}"])
def test_other_json_is_not_scored_as_a_file_without_answers(text: str, tmp_path: Path):
    (tmp_path / "lab.ipynb").write_text(text, encoding="utf-8")
    with pytest.raises(FileError, match=r"lab\.ipynb"):
        score(tmp_path / "lab.ipynb")


def test_swapped_files_name_the_right_loader(tmp_path: Path):
    cluster = Cluster(size=1)
    cluster.recording.save(tmp_path / "run.parquet")
    cluster.scenario.save(tmp_path / "run.json")
    with pytest.raises(FileError, match=r"Recording\.load"):
        Scenario.load(tmp_path / "run.parquet")
    with pytest.raises(FileError, match=r"Scenario\.load"):
        Recording.load(tmp_path / "run.json")


def test_tables_replace_older_tables_but_no_recording(tmp_path: Path):
    run = Cluster(size=1).recording
    run.save_tables(tmp_path)
    run.save_tables(tmp_path)
    run.save(tmp_path / "events.parquet")
    with pytest.raises(FileError, match=r"events\.parquet"):
        run.save_tables(tmp_path)
    assert Recording.load(tmp_path / "events.parquet").scenario == run.scenario

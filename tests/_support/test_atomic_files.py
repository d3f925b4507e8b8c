"""Atomic file writes and their errors."""

import errno
import os
import stat
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest
from helpers.interrupt_at_line import at_line, lines_of
from helpers.needs import needs_posix

from raftcore._support.atomic_files import save_atomically, save_together


def save(path: Path, text: str = "new") -> None:
    save_atomically(path, lambda file: file.write_text(text))


def test_save_replaces_the_old_file(tmp_path: Path):
    path = tmp_path / "run.json"
    for text in ("old", "new"):
        save(path, text)
    assert path.read_text() == "new"
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize(
    "place, error",
    [
        ("none/run.json", FileNotFoundError),
        ("file/run.json", NotADirectoryError),
        ("folder", IsADirectoryError),
    ],
)
@needs_posix("the rules of its file systems")
def test_unwritable_path_is_named(tmp_path: Path, place: str, error: type[OSError]):
    (tmp_path / "file").write_text("precious")
    (tmp_path / "folder").mkdir()
    with pytest.raises(error) as said:
        save(tmp_path / place)
    assert said.value.filename == str(tmp_path / place)
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["file", "folder"]
    assert (tmp_path / "file").read_text() == "precious"


@needs_posix("the rules of its file systems")
def test_link_stays_and_its_file_is_replaced(tmp_path: Path):
    link, loop = tmp_path / "latest.json", tmp_path / "loop.json"
    link.symlink_to("run.json")
    for text in ("first", "second"):
        save(link, text)
        assert link.readlink() == Path("run.json")
        assert (tmp_path / "run.json").read_text() == text
    loop.symlink_to(loop)
    with pytest.raises(OSError, match=r"loop\.json"):
        save(loop)


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="Windows has no named pipes in folders")
def test_pipe_is_not_replaced(tmp_path: Path):
    """As root, a save to /dev/null would otherwise replace the device of the whole machine."""
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with pytest.raises(FileExistsError, match="choose another path"):
        save(pipe)
    assert pipe.is_fifo()


def test_a_file_may_have_the_longest_name(tmp_path: Path):
    path = tmp_path / ("é" * 125 + ".json")
    save(path)
    assert [*tmp_path.iterdir()] == [path]


def test_write_protected_file_is_not_replaced(tmp_path: Path):
    path = tmp_path / "results.parquet"
    path.write_text("precious")
    path.chmod(0o444)
    with pytest.raises(
        PermissionError,
        match=r"write-protected.*results\.parquet'",
    ):
        save(path)
    assert path.read_text() == "precious"


def test_full_disk_names_the_path_and_keeps_the_old_file(tmp_path: Path):
    def write(file: Path) -> None:
        file.write_text("half")
        # as Python does in `write`, without a name
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    path = tmp_path / "run.json"
    save(path, "old")
    with pytest.raises(OSError, match=r"No space left on device.*: '.*run\.json'"):
        save_atomically(path, write)
    assert [(file, file.read_text()) for file in tmp_path.iterdir()] == [(path, "old")]


@needs_posix("the rules of its file systems")
def test_directory_is_synced_after_the_rename(tmp_path: Path, monkeypatch):
    """Otherwise a power failure could undo the rename."""
    synced, real = [], os.fsync

    def fsync(handle: int) -> None:
        synced.append((stat.S_ISDIR(os.fstat(handle).st_mode), path.exists() and path.read_text()))
        real(handle)

    path = tmp_path / "run.json"
    monkeypatch.setattr(os, "fsync", fsync)
    save(path)
    assert synced == [(False, False), (True, "new")]


def test_left_over_temporary_files_are_removed(tmp_path: Path):
    path = tmp_path / "run[1].json"
    left, fresh = (
        tmp_path / f".{path.name}.{'a1' * 8}.saving",
        tmp_path / f".{path.name}.{'b2' * 8}.saving",
    )
    other, users = (
        tmp_path / f".run1.json.{'c3' * 8}.saving",
        tmp_path / f".{path.name}.notes.saving",
    )
    for file in (left, fresh, other, users):
        file.write_text("half")
    for file in (left, other, users):
        os.utime(file, (0, 0))
    save(path)
    assert sorted(tmp_path.iterdir()) == sorted([path, fresh, other, users])
    assert path.read_text() == "new"


def test_killed_save_leaves_a_temporary_file(tmp_path: Path):
    program = (
        "import os, sys; from raftcore._support.atomic_files import save_atomically; "
        "save_atomically(sys.argv[1], lambda file: os._exit(9))"
    )
    subprocess.run([sys.executable, "-c", program, tmp_path / "run.json"], check=False)
    (left,) = tmp_path.iterdir()
    os.utime(left, (0, 0))
    save(tmp_path / "run.json")
    assert list(tmp_path.iterdir()) == [tmp_path / "run.json"]


# of a file that was opened for a `with` that never began
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
@needs_posix("the rules of its file systems")
def test_interrupted_save_leaves_no_temporary_file(tmp_path: Path):
    path = tmp_path / "run.json"

    def interrupt() -> None:
        raise KeyboardInterrupt

    def interrupted_save(line: int) -> None:
        with suppress(KeyboardInterrupt), at_line(line, interrupt):
            save(path)

    for line in range(1, lines_of(lambda: save(path)) + 1):
        # After an interrupt at the end of an `except`, its thread handles that exception for ever.
        with ThreadPoolExecutor(1) as thread:
            thread.submit(interrupted_save, line).result()
        assert list(tmp_path.iterdir()) in ([], [path]), f"interrupted at line {line}"
        path.unlink(missing_ok=True)


@needs_posix("the rules of its file systems")
def test_saved_file_has_default_permissions_and_keeps_others(tmp_path: Path):
    path = tmp_path / "grades.json"
    save(path)
    (tmp_path / "other").write_text("")
    assert path.stat().st_mode == (tmp_path / "other").stat().st_mode
    path.chmod(0o600)
    modes = []
    save_atomically(path, lambda file: modes.append(stat.S_IMODE(file.stat().st_mode)))
    assert [*modes, stat.S_IMODE(path.stat().st_mode)] == [0o600, 0o600], (
        "nobody else may read the new contents, not even for a moment"
    )


def test_a_folder_that_can_not_be_synced_is_no_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    """As on some network file systems, or where students may add files and not list them."""
    real = os.fsync

    def fsync(handle: int) -> None:
        if stat.S_ISDIR(os.fstat(handle).st_mode):
            raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
        real(handle)

    monkeypatch.setattr(os, "fsync", fsync)
    tmp_path.chmod(0o300)  # has no effect on root
    save(tmp_path / "run.json")
    tmp_path.chmod(0o700)
    assert [file.name for file in tmp_path.iterdir()] == ["run.json"]


@needs_posix("symbolic links")
def test_a_link_to_a_folder_is_not_replaced(tmp_path: Path):
    (tmp_path / "web").mkdir()
    (tmp_path / "feedback").symlink_to("web")
    with pytest.raises(FileExistsError, match="feedback"):
        save_together(tmp_path, [("grades.csv", b""), ("feedback/ada.html", b"")])
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["feedback", "web"]

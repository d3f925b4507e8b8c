"""On Windows, a virus scanner or a sync client holds each new file for a moment."""

import errno
import io
import os
import shutil
from pathlib import Path
from random import Random

import pytest
from helpers.classes import answer
from helpers.seeds import seeds
from helpers.writers import ADD_FILES, REPLACE_FILES, command, contents, work_folder

from raftcore._support.atomic_files import save_together
from raftcore._support.file_lock import locked
from raftcore.course import CHALLENGES
from raftcore.course.classroom.student.saved_run import KEPT
from widgets.course import Challenge

WRITERS = REPLACE_FILES | ADD_FILES | {"labs": lambda folder: command("labs", folder)}
del WRITERS["live cluster"]  # not on Windows


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return work_folder(tmp_path)


class Scanner:
    """Refuses the first attempts to rename, delete or reopen a file, each time anew."""

    def __init__(self, monkeypatch, seed, share=1.0):
        self._random = Random(seed)
        self._share = share
        self._refusals_left = {}
        self.refusals = 0
        monkeypatch.setattr("raftcore._support.held_files.RETRY_S", 0)  # it counts attempts
        for name in ("replace", "rename", "unlink"):
            monkeypatch.setattr(os, name, self._reluctant(getattr(os, name)))
        real_open = io.open
        reopen = self._reluctant(real_open)

        def open_file(file, mode="r", *arguments, **options):
            changes_a_file = mode[0] in "rw" and mode not in ("r", "rb") and os.path.exists(file)  # noqa: PTH110
            return (reopen if changes_a_file else real_open)(file, mode, *arguments, **options)

        monkeypatch.setattr(io, "open", open_file)

    def _reluctant(self, operation):
        def attempt(path, *arguments, **options):
            is_held = self._random.random() < self._share
            left = self._refusals_left.pop(path, self._random.randint(1, 3) if is_held else 0)
            if left:
                self._refusals_left[path] = left - 1
                self.refusals += 1
                raise PermissionError(errno.EACCES, "Access is denied", str(path))
            return operation(path, *arguments, **options)

        return attempt


@pytest.mark.parametrize("seed", seeds(1, weekly=5))
@pytest.mark.parametrize("name", WRITERS)
def test_the_same_files_are_written_as_without_a_scanner(name, seed, folder, monkeypatch):
    WRITERS[name](folder)
    expected = contents(folder).keys()
    shutil.rmtree(folder)
    folder.mkdir()
    with monkeypatch.context() as patches:
        scanner = Scanner(patches, seed, share=min(1, 10 / len(expected)))
        for _ in range(2 if name in REPLACE_FILES else 1):
            WRITERS[name](folder)
    assert scanner.refusals
    assert contents(folder).keys() == expected


@pytest.mark.parametrize("stuck_name", ["b", "c"])
def test_the_old_files_are_put_back_while_they_are_scanned(stuck_name, folder, monkeypatch):
    save_together(folder, [(name, b"old") for name in "abc"])
    before = contents(folder)
    real_replace = os.replace

    def replace(source, target):
        if source == folder / stuck_name:
            raise OSError(errno.EIO, "Input/output error")
        real_replace(source, target)

    monkeypatch.setattr(os, "replace", replace)
    Scanner(monkeypatch, 0)
    with pytest.raises(OSError, match="Input/output error"):
        save_together(folder, [(name, b"new") for name in "abc"])
    assert contents(folder) == before


def test_a_damaged_solution_is_set_aside_while_it_is_scanned(folder, monkeypatch):
    monkeypatch.chdir(folder)
    (folder / "Two-leaders.parquet").write_bytes(b"damaged")
    Scanner(monkeypatch, 0)
    challenge = Challenge("Two leaders", student="ada")
    CHALLENGES["Two leaders"].solution(challenge.cluster)
    challenge.close()
    assert (folder / f"Two-leaders{KEPT}1.parquet").read_bytes() == b"damaged"


def test_a_lock_that_is_still_being_deleted_is_not_taken_for_ours(tmp_path, monkeypatch):
    """Windows refuses to create a file until the scanner lets go of the deleted one."""
    real_open = os.open
    refusals = [PermissionError(errno.EACCES, "Access is denied") for _ in range(3)]

    def open_file(*arguments, **options):
        if refusals:
            raise refusals.pop()
        return real_open(*arguments, **options)

    monkeypatch.setattr(os, "open", open_file)
    with locked(tmp_path / "answers.json"):
        assert len(list(tmp_path.iterdir())) == 1


@pytest.mark.skipif(os.name != "nt", reason="only Windows refuses to replace an open file")
def test_a_file_that_stays_open_is_named_and_kept(tmp_path):
    file = answer(tmp_path, "ada")
    before = contents(tmp_path)
    with file.open("rb"), pytest.raises(PermissionError, match="close any program"):
        answer(tmp_path, "bo")
    assert contents(tmp_path) == before

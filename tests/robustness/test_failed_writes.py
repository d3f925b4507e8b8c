"""Whatever writes a user's files may fail at any step, and the old files survive."""

import errno
import io
import os
import shutil
from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.needs import needs_posix
from helpers.product_code import called_name, files_with
from helpers.writers import ADD_FILES, GRADE, REPLACE_FILES, command, contents, work_folder

from raftcore._support.lab_files import lab_files
from raftcore.cli.main import main

MARKS = {"live cluster": needs_posix("real servers")}

TESTED_HERE = {
    "raftcore/_support/atomic_files.py",
    "raftcore/cli/classroom.py",
    "raftcore/cli/copy_labs.py",
    "raftcore/course/classroom/student/earlier_work.py",  # in test_hand_in_folders.py
    "raftcore/course/classroom/student/hand_in.py",
    "raftcore/course/classroom/student/saved_run.py",  # in test_held_files.py
    "raftcore/course/classroom/teacher/handout.py",
    "raftcore/course/classroom/teacher/results.py",
    "raftcore/course/predictions/saved_answers.py",
    "raftcore/live/cluster_file.py",
    "raftcore/recording/recording.py",
    "raftcore/study/part_files.py",
    "raftcore/formats/scenario.py",
    "widgets/page/html_export.py",
    "widgets/story.py",
}
ONLY_OWN_FILES = {
    # temporary folders, caches and generated code
    "raftcore/_support/file_lock.py",
    "raftcore/cli/open_tour.py",
    "raftcore/course/classroom/common/archives.py",
    "raftcore/course/classroom/teacher/class_grading.py",
    "raftcore/course/classroom/student/best_work.py",
    "raftcore/course/classroom/student/receipt.py",
    "raftcore/course/classroom/student/trial_grading.py",
    "raftcore/course/project/student_file.py",
    "raftcore/course/submissions/last_graded.py",
    "raftcore/course/submissions/project_build.py",
    "raftcore/live/temporary_folder.py",
    "raftcore/nodes/go_program.py",
    "widgets/js/generate.py",
    # a server's disk, which fails in tests/live
    "raftcore/live/os_disk.py",
    "raftcore/live/server_process.py",
}


class FailingDisk:
    """Counts the steps that write in a folder, and lets one of them fail."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.steps = 0
        self.failing_step = 0
        monkeypatch.setattr("raftcore._support.held_files.HELD_S", 0)  # the file stays open
        real_open = io.open
        real_replace = os.replace

        def open_file(file, mode="r", *arguments, **options):
            opened = real_open(file, mode, *arguments, **options)
            if str(folder) in str(file) and opened.writable() and self._count_step():
                opened.close()
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))  # `write` names no file
            return opened

        def replace(source, target):
            if str(folder) in str(target) and self._count_step():
                # as on Windows, if another program has the file open
                raise PermissionError(errno.EACCES, "Access is denied", str(source))
            real_replace(source, target)

        monkeypatch.setattr(io, "open", open_file)
        monkeypatch.setattr(os, "replace", replace)

    def fail_at(self, step: int) -> None:
        self.steps = 0
        self.failing_step = step

    def _count_step(self) -> bool:
        self.steps += 1
        return self.steps == self.failing_step


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return work_folder(tmp_path)


def test_every_module_that_writes_or_deletes_files_is_listed():
    calls = {"write_text", "write_bytes", "unlink", "rmtree", "copyfile", "ZipFile"}
    calls |= {"save_atomically", "save_together"}

    def writes(node):
        is_repeated = called_name(node) == "patiently"
        return is_repeated or called_name(node) in calls

    found = files_with(writes, "raftcore", "widgets")
    assert found == TESTED_HERE | ONLY_OWN_FILES


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=MARKS.get(name, ())) for name in REPLACE_FILES | ADD_FILES]
)
def test_a_failed_write_changes_nothing_and_can_be_repeated(name, folder, monkeypatch):
    write = (REPLACE_FILES | ADD_FILES)[name]
    if name in REPLACE_FILES:
        write(folder)
    disk = FailingDisk(folder, monkeypatch)
    write(folder)
    steps = disk.steps
    assert steps
    complete = contents(folder)
    if name in ADD_FILES:
        shutil.rmtree(folder)
        folder.mkdir(mode=0o700)
    for file in filter(Path.is_file, contents(folder)):  # so that old and new files differ
        file.write_bytes(file.read_bytes() + b"\n")
    old = contents(folder)

    for step in {*range(1, steps, 1 + steps // 6), steps}:
        disk.fail_at(step)
        with pytest.raises(OSError, match="Jürgen") as failure:
            write(folder)
        assert contents(folder) == old, f"after a failure in step {step} of {steps}"
        assert Path(failure.value.filename) in (folder, *complete)
        advice = "close" if failure.type is PermissionError else "free"
        assert failure.value.strerror.count(advice) == 1

    disk.fail_at(0)
    write(folder)
    assert contents(folder).keys() == complete.keys()


def test_a_failed_copy_of_the_labs_is_completed_by_the_next(folder, monkeypatch):
    write_files(folder, {"00_tour.ipynb": "my work"})
    FailingDisk(folder, monkeypatch).fail_at(10)
    with pytest.raises(OSError, match=r"free.*Jürgen"):
        command("labs", folder)
    command("labs", folder)
    for name, expected in (lab_files() | {"00_tour.ipynb": b"my work"}).items():
        assert (folder / name).read_bytes() == expected


def test_feedback_pages_survive_if_the_table_can_not_be_replaced(folder, capsys):
    command(*GRADE, "--output", folder)
    (folder / "grades.csv").unlink()
    (folder / "grades.csv").mkdir()
    old = contents(folder)
    assert main([*GRADE, "--output", str(folder)]) == 2
    assert "grades.csv" in capsys.readouterr().err
    assert contents(folder) == old

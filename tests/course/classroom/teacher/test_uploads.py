"""Which files belong to which student."""

import os
import sys
from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.example_class import zipped
from helpers.golden import Golden

from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.course.classroom.teacher.gradebook import Gradebook
from raftcore.course.classroom.teacher.results import make_cache
from raftcore.course.classroom.teacher.uploads import Collected, collect, students_in
from raftcore.errors import ConfigError

ALONE, IN_GROUPS = Assignment("one"), Assignment("one", groups=True)
ADA = Student("1001", "Ada King Lovelace", "Red")
ROSTER = (
    ADA,
    Student("kim1", "Kim Lee"),
    Student("kim2", "Kim Lee"),
    Student("zoe", "Zoë Roy", "Red"),
)


def collected(folder: Path, *names: str, assignment: Assignment = ALONE) -> Collected:
    write_files(folder, dict.fromkeys(names, ""))
    return collect([folder], ROSTER, assignment, folder.parent)


@pytest.mark.parametrize(
    "name, student",
    [
        ("1001/raft.py", "1001"),
        ("ZOE/raft.py", "zoe"),
        ("Ada King Lovelace_77_assignsubmission_file_/raft.py", "1001"),
        ("Ada King Lovelace_77_assignsubmission_file/raft.py", "1001"),
        ("Zoe Roy_78_assignsubmission_file_raft.py", "zoe"),
        ("byronada_1001_815_raft.py", "1001"),
        ("team_red_LATE_1001_815_raft.py", "1001"),
        ("lovelaceada_1001_815_project/raft.py", "1001"),
        ("royzoe_LATE_55_816_raft-2.py", "zoe"),
        ("royzoe_55_816_raft-0a1b2c3d-1111-4abc-8def-0123456789ab.py", "zoe"),
    ],
)
def test_a_file_gets_its_student_and_its_own_name(tmp_path: Path, name: str, student: str) -> None:
    assert collected(tmp_path, name).submissions[student].files == {"raft.py": tmp_path / name}


@pytest.mark.parametrize("name", ["Team Jr", "Team Jr_"])
def test_a_group_with_a_final_dot_has_a_folder_that_windows_can_make(name, tmp_path):
    write_files(tmp_path, {f"{name}/raft.py": ""})
    students = [Student("lou", group="Team Jr.")]
    assert list(collect([tmp_path], students, IN_GROUPS, tmp_path).submissions) == ["Team Jr."]


def test_the_latest_raft_in_canvas_gets_the_name_and_the_earlier_one_stays(tmp_path: Path) -> None:
    names = "royzoe_55_815_raft.py", "royzoe_55_816_raft-1.py"
    files = collected(tmp_path, *names).submissions["zoe"].files
    assert files == {names[0]: tmp_path / names[0], "raft.py": tmp_path / names[1]}


def test_nobody_gets_what_fits_two_students(tmp_path: Path) -> None:
    found = collected(tmp_path, "Kim Lee_7_assignsubmission_file_/raft.py")
    assert (found.submissions, found.undecided) == ({}, {"kim1", "kim2"})
    assert found.notes[0].startswith("Kim Lee_7 could be kim1 or kim2.")


def test_nobody_gets_what_has_the_id_of_one_and_the_name_of_another(tmp_path: Path) -> None:
    assert collected(tmp_path, "royzoe_1001_5_raft.py").undecided == {"1001", "zoe"}


def test_a_student_does_not_get_the_files_of_a_stranger_with_the_same_name(tmp_path: Path) -> None:
    write_files(tmp_path, {"royzoe_1_5_raft.py": "mine", "royzoe_2_6_raft.py": "theirs"})
    found = collected(tmp_path)
    assert (found.submissions, found.undecided) == ({}, {"zoe"})


def test_unknown_and_missing_submissions_and_archives_are_reported(
    tmp_path: Path, golden: Golden
) -> None:
    golden("\n".join(collected(tmp_path, "eve.py", "kim1.zip", "zoe/all.zip", "1001.py").notes))


def test_work_with_a_changed_ending_is_reported(tmp_path: Path, golden: Golden) -> None:
    changed = "zoe/01.ipynb.json", "zoe/RAFT.GO", "zoe/raft.py.txt"
    others = "zoe/raft.py", "zoe/predictions.json", "zoe/notes.txt"
    golden("\n".join(collected(tmp_path, *changed, *others).notes[:-1]))


def test_results_hidden_files_links_and_the_lab_are_nobodys_work(tmp_path: Path) -> None:
    make_cache(tmp_path / "grades-01")
    others = "._zoe.py", "__MACOSX/a.py", "zoe/.old/01.py", "zoe/lab/raftcore/consensus/election.py"
    write_files(tmp_path, dict.fromkeys([*others, "zoe/lab/01.py", "1001/01.py"], ""))
    (tmp_path / "zoe" / "file.py").symlink_to(tmp_path / "1001" / "01.py")
    for link in ("zoe/folder", "kim1"):
        (tmp_path / link).symlink_to(tmp_path / "1001")
    assert students_in(tmp_path) == (Student("1001"), Student("zoe"))
    assert list(collected(tmp_path).submissions["zoe"].files) == ["lab/01.py"]


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, each name has an encoding")
def test_a_name_that_is_not_in_utf_8_becomes_text(tmp_path: Path) -> None:
    """As from an archive that was made on Windows."""
    (tmp_path / os.fsdecode("müller.py".encode("latin-1"))).touch()
    assert students_in(tmp_path) == (Student(r"m\xfcller"),)


def test_the_wrong_download_gives_nobody_zero(tmp_path: Path) -> None:
    assert collected(tmp_path).undecided == {student.id for student in ROSTER}
    with pytest.raises(ConfigError, match="eve"):
        collected(tmp_path, "eve.py")


def test_split_names_from_canvas_are_read_and_uploaded(tmp_path: Path) -> None:
    roster = "LastName,FirstName,ID\n    Points Possible,,\nLee,Kim,7\nStudent,Test,9\n"
    text = 'roster = "r.csv"\n[[assignments]]\nname = "a"\nexercises = ["01"]'
    write_files(tmp_path, {"r.csv": roster, "course.toml": text})
    course = load_course(tmp_path / "course.toml")
    assert course.students == (Student("7", "Kim Lee"),)
    assert next(Gradebook(course).upload_table()) == ["LastName", "FirstName", "ID", "a"]


def test_a_group_hands_in_once_although_moodle_repeats_its_files(tmp_path: Path) -> None:
    folders = [
        f"Red-{name}_assignsubmission_file_" for name in ("Ada King Lovelace_7", "Zoë Roy_8")
    ]
    found = collected(tmp_path, *(f"{name}/raft.py" for name in folders), assignment=IN_GROUPS)
    assert list(found.submissions) == ["Red"]
    assert found.feedback == {f"{name}/feedback.html": "Red" for name in folders}

    (tmp_path / folders[0] / "raft.py").write_text("different")
    assert collected(tmp_path, assignment=IN_GROUPS).undecided == {"Red"}
    chosen = collected(tmp_path, "Red/raft.py", assignment=IN_GROUPS).submissions["Red"]
    assert chosen.files == {"raft.py": tmp_path / "Red/raft.py"}


def test_a_damaged_archive_of_a_second_member_is_not_overlooked(tmp_path: Path) -> None:
    names = "1001/raft.py", "zoe/raft.py", "zoe/better.zip"
    assert collected(tmp_path, *names, assignment=IN_GROUPS).undecided == {"Red"}


def test_an_archive_is_unpacked_and_one_inside_it_is_reported(tmp_path: Path) -> None:
    (tmp_path / "zoe.zip").write_bytes(zipped({"a/raft.py": "mine", "old.zip": zipped({})}))
    work = collected(tmp_path).submissions["zoe"]
    assert work.files["zoe.zip/a/raft.py"].read_text() == "mine"
    assert ["old.zip" in note for note in work.unread] == [True]


def test_a_namesake_gets_no_feedback_once_the_teacher_has_chosen(tmp_path: Path) -> None:
    found = collected(tmp_path, "royzoe_1_5_raft.py", "royzoe_2_6_raft.py", "zoe/raft.py")
    assert found.feedback == {"zoe.html": "zoe"}
    assert any("zoe.html" in note for note in found.notes)


def test_a_name_is_not_enough_if_the_roster_has_the_numbers_of_canvas(tmp_path: Path) -> None:
    write_files(tmp_path, dict.fromkeys(["royzoe_7_5_raft.py", "leekim_9_6_raft.py"], ""))
    found = collect([tmp_path], [Student("7", "Zoë Roy"), Student("8", "Kim Lee")], ALONE, tmp_path)
    assert (list(found.submissions), found.undecided) == (["7"], {"8"})
    assert list(found.feedback.values()) == ["7"]

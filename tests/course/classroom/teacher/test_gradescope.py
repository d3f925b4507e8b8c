"""Gradescope's export, and layouts that are not understood."""

from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.example_class import RIGHT, zipped

from raftcore.cli.main import main
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.work_files import FOLDER_NAME
from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.course.classroom.teacher.uploads import collect, students_in

METADATA = """---
submission_1:
  :submitters:
  - :name: Ada Lovelace
    :sid: 007
    :email: Ada@example.org
  :created_at: 2026-01-02 03:04:05.000000000 Z
  :results:
    output: |+
      submission_3:
      ...

...
submission_2:
  :submitters:
  - :name: Zoë Roy
    :sid: '8'
    :email: zoe@example.org
  - :name: Kim Lee
    :sid:
    :email: k/../kim@example.org
  :history: []
"""
EXPORT = {"submission_metadata.yml": METADATA, "submission_1/a.py": "", "submission_2/b.py": ""}


@pytest.mark.parametrize("top", ["", "assignment_77_export"])
@pytest.mark.parametrize("ada, zoe", [("007", "8"), ("ada@example.org", "zoe@example.org")])
def test_each_student_gets_their_own_folder(tmp_path: Path, top: str, ada: str, zoe: str) -> None:
    write_files(tmp_path / top, EXPORT)
    found = collect([tmp_path], [Student(ada), Student(zoe)], Assignment("a"), tmp_path)
    files = {author: list(work.files) for author, work in found.submissions.items()}
    assert files == {ada: ["a.py"], zoe: ["b.py"]}
    assert [bool(FOLDER_NAME.fullmatch(one.id)) for one in students_in(tmp_path)] == [True] * 3


def test_a_roster_from_canvas_matches_by_sid_or_login_and_names_who_is_missing(
    tmp_path: Path,
) -> None:
    Path("roster.csv").write_text(
        "Student,ID,SIS User ID,SIS Login ID\n"
        "Ada King,1,007,\nZoe Roy Diaz,2,,zoe@example.org\nJim Gray,3,55,\n"
    )
    Path("course.toml").write_text(
        'roster = "roster.csv"\n[[assignments]]\nname = "a"\nexercises = ["01"]'
    )
    write_files(tmp_path / "a", EXPORT | {"stranger_55_1_c.py": ""})
    students = load_course(Path("course.toml")).students
    found = collect([tmp_path / "a"], students, Assignment("a"), tmp_path)
    files = {author: list(work.files) for author, work in found.submissions.items()}
    assert files == {"1": ["a.py"], "2": ["b.py"]}
    assert any("Jim Gray" in note for note in found.notes)


@pytest.mark.parametrize("groups, authors", [(True, ["Red"]), (False, ["z", "k"])])
def test_joint_work_counts_for_all_and_is_listed_unless_they_are_a_group(
    tmp_path: Path, groups: bool, authors: list[str]
) -> None:
    write_files(tmp_path, EXPORT)
    roster = [Student("z", "Zoë Roy", "Red"), Student("k", "Kim Lee", "Red")]
    found = collect([tmp_path], roster, Assignment("a", groups=groups), tmp_path)
    assert list(found.submissions) == authors
    assert any("z and k" in note for note in found.notes) != groups


@pytest.mark.parametrize("how", ["--exercise 01", "--course course.toml"])
@pytest.mark.parametrize(
    "files",
    [
        {"all/eve/a.py": RIGHT, "all/zoe/a.py": RIGHT},
        dict.fromkeys(["all/eve.zip", "all/zoe.zip"], zipped({"a.py": ""})),
        {f"{section}/{name}.py": RIGHT for section in "AB" for name in ("ada", "zoe")},
        {f"{section}/lovelaceada_1_2_a.py": "" for section in "AB"},
        {"Rules_ada_attempt_2026-01-02-03-04-05_a.py": ""},
        {"assignment_7_export/submission_1/a.py": ""},
        {f"{section}/{name}": text for section in "AB" for name, text in EXPORT.items()},
        EXPORT | {"submission_3/a.py": ""},
        EXPORT | {"submission_metadata.yml": "["},
        EXPORT | {"submission_metadata.yml": "- " * 5000},
        {"submission_metadata.yml": "1.pdf:\n  :submitters: []", "1.pdf": ""},
    ],
)
def test_an_unknown_layout_is_an_error_without_results(
    files: dict[str, str | bytes], how: str, capsys: pytest.CaptureFixture[str]
) -> None:
    course = 'students = [{id = "ada"}]\n[[assignments]]\nname = "one"\nexercises = ["01"]'
    Path("course.toml").write_text(course)
    Path("class.zip").write_bytes(zipped(files))
    assert main(["grade", "class.zip", *how.split(), "--output", "out"]) == 2
    assert "Gradescope" in capsys.readouterr().err
    assert not Path("out").exists()

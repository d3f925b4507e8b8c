"""What is wrong with a course's file is said, with what would be right."""

from pathlib import Path

import pytest
from helpers.classes import write_files

from raftcore.course.classroom.common.assignment import Student
from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.errors import ConfigError

ONE = '[[assignments]]\nname = "one"\nexercises = ["01"]\n'
BY_HAND = '[[overrides]]\nstudent = "ada"\nassignment = "one"\npoints = 5\nreason = "Late."\n'
ADA = f'students = [{{ id = "ada" }}]\n{ONE}'


@pytest.mark.parametrize(
    "text, said",
    [
        ("seed = ", "Invalid value"),
        ("", "field `assignments`.*title"),
        ("assignments = []", "nothing is assigned"),
        (
            f"students = [{{ id = 7 }}]\n{ONE}",
            r'students\[0\].id`.*id = "',
        ),
        (f'students = [{{ id = "../x" }}]\n{ONE}', "'../x' .*folder"),
        (f'students = [{{ id = "ada" }}, {{ id = "Ada" }}]\n{ONE}', "'ada' occurs twice"),
        (f"{ONE}seed = 3", "unknown field `seed`.*above the first"),
        (f"{ONE}weight = -1", "a weight of 0 or more"),
        (f"{ONE}weight = nan", "a weight of 0 or more"),
        (ONE.replace('"01"', '"1"'), "no exercise '1'; choose from '01', '02'"),
        (ONE.replace('"01"', '"01", "01"'), "has 'exercise 01' twice"),
        (ONE.replace('"01"', ""), "'one' is empty"),
        (f'{ONE}project = ["voting"]', "choose from 'elections'"),
        (f'{ONE}questions = ["Who can win?"]', "similar.*'Who can win the election"),
        (f'{ONE}challenges = ["two leaders"]', "similar are 'Two leaders'"),
        (f"{ONE}groups = true", "column 'Group'"),
        (f'roster = "our_tasks.py"\n{ONE}', "no column with ids"),
        (ADA + BY_HAND.replace("ada", "eve"), "no student or group 'eve'"),
        (ADA + BY_HAND.replace("one", "two"), "no assignment 'two'"),
        (ADA + BY_HAND.replace("5", "21"), "21 points.*only 20"),
        (ADA + BY_HAND.replace("Late.", ""), "reason"),
        (ADA + BY_HAND * 2, "two overrides for ada"),
        (f'modules = ["lost.py"]\n{ONE}', "lost.py is not .*module"),
        (f'modules = ["our_tasks.py"]\n{ONE}', "line 2 of our_tasks.py raised ZeroDivisionError"),
    ],
)
def test_a_mistake_is_named(tmp_path: Path, text: str, said: str) -> None:
    write_files(tmp_path, {"course.toml": text, "our_tasks.py": "\n1 / 0"})
    with pytest.raises(ConfigError, match=f"^course.toml: .*{said}"):
        load_course(Path("course.toml"))


def test_an_unknown_assignment_is_refused(tmp_path: Path) -> None:
    write_files(tmp_path, {"course.toml": ONE})
    with pytest.raises(ConfigError, match="no assignment 'two'; choose from 'one'"):
        load_course(Path("course.toml")).only("two")


@pytest.mark.parametrize("separator", ",;\t")
def test_moodles_participants_are_a_roster(tmp_path: Path, separator: str) -> None:
    table = '\ufeff"First name","Last name","ID number","Email address",Groups\n'
    table += "Zoë,Roy,,z@x.org,Red\n,,,,\n"
    course = f'roster = "a.csv"\n{ONE}'
    write_files(tmp_path, {"a.csv": table.replace(",", separator), "course.toml": course})
    assert load_course(Path("course.toml")).students == (Student("z@x.org", "Zoë Roy", "Red"),)


@pytest.mark.parametrize(
    "contents, message",
    [
        (f"\ntitle = “Raft”\n{ONE}".encode(), "line 2.*straight quotes"),
        (f'\ntitle\xa0= "Raft"\n{ONE}'.encode(), "line 2.*NO-BREAK SPACE"),
        (f'roster = "C:\\Users\\a.csv"\n{ONE}'.encode(), "line 1.*with /"),
        (f"title = Raft\n{ONE}".encode(), "line 1.*title = Raft.*quotes"),
        (f'\ntitle = "Zoë"\n{ONE}'.encode("cp1252"), "line 2 .*UTF-8"),
        (b"x = " + b"[" * 5000 + b"]" * 5000, "nested"),
        (b"seed = " + b"1" * 5000, "digits"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_file_that_is_not_toml_is_refused_with_the_cause(contents: bytes, message: str) -> None:
    Path("course.toml").write_bytes(contents)
    with pytest.raises(ConfigError, match=message):
        load_course(Path("course.toml"))

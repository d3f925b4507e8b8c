"""A roster gives all its students, or an error with the line and the cause."""

import csv
from io import StringIO
from pathlib import Path
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.errors import ConfigError

COURSE = 'roster = "roster.csv"\n[[assignments]]\nname = "one"\nexercises = ["01"]\n'
NAMES = ("Ada Lovelace", "Roy, Zoë", "Seán O'Neil", 'Jim "JG" Gray', "李 明")


def read(roster: str | bytes) -> list[tuple[str, str, str]]:
    Path("roster.csv").write_bytes(roster.encode() if isinstance(roster, str) else roster)
    Path("course.toml").write_text(COURSE)
    students = load_course(Path("course.toml")).students
    return [(student.id, student.name, student.group) for student in students]


def random_class(random: Random) -> list[tuple[str, str, str]]:
    groups = ("", "Team A", "Team B")
    return [(str(1000 + n), random.choice(NAMES), random.choice(groups)) for n in range(6)]


@pytest.mark.parametrize("seed", seeds(40, weekly=400))
def test_the_way_of_saving_makes_no_difference(seed: int) -> None:
    random = Random(seed)
    students = random_class(random)
    notes = ("", "ill, twice", "first line\nsecond line")
    rows = [("ID", "Name", "Group", "Notes"), *((*row, random.choice(notes)) for row in students)]
    order = random.sample(range(4), 4)
    padding = [""] * random.randrange(3)
    table = [[row[column] for column in order] + padding for row in rows]
    table.insert(random.randrange(1, len(table)), table[0])  # two lists were pasted together
    for _ in range(random.randrange(4)):
        table.insert(random.randrange(len(table)), [""] * random.choice((0, 4)))
    delimiter = random.choice(",;\t")
    text = StringIO()
    text.write(random.choice(("", f"sep={delimiter}\n")))
    quoting = random.choice((csv.QUOTE_ALL, csv.QUOTE_MINIMAL))
    csv.writer(text, delimiter=delimiter, quoting=quoting, lineterminator="\n").writerows(table)
    saved_text = text.getvalue().replace("\n", random.choice(("\n", "\r\n", "\r")))
    assert read(saved_text.encode(random.choice(("utf-8", "utf-8-sig")))) == students


@pytest.mark.parametrize("seed", seeds(60, weekly=600))
def test_stray_quotes_lose_no_student_silently(seed: int) -> None:
    random = Random(seed)
    rows = [[str(1000 + n), random.choice(("Ada", '"Roy, Zoë"')), "A", "ok"] for n in range(6)]
    column = random.randrange(4)
    first, second = sorted(random.sample(range(6), 2))
    rows[first][column] = '"x'
    rows[second][column] = random.choice((rows[second][column], 'y"', '"y'))
    with pytest.raises(ConfigError, match=f"line {first + 2} of roster.csv .*quot"):
        read("\n".join(["ID,Name,Group,Notes", *map(",".join, rows)]))


@pytest.mark.parametrize(
    "roster, message",
    [
        ("ID,Name,Group\n1,Roy, Zoë,A\n", "line 2 .*4 cells.* 3 .*quotes"),
        ("ID,Name,Group\n1,Ada,A\n2,Roy,Zoë,\n", "line 3 .*4 cells"),
        ("ID,Name,Group\n1,Roy, Zoë,\n", "line 2 .*4 cells"),
        ("ID,Name,Group,\n1,Ada,A,\n2,Roy, Zoë,A\n", "line 3 .*4 cells"),
        ("Class list,\nID,Name\n1,Ada\n", "line 1 .*above the header in line 2"),
        ("ada,Ada\nID,Name\nzoe,Zoë\n", "line 1 .*above the header"),
        ("\n1,Ada\n", "no column with ids.*line 2"),
        ("", "empty"),
        ("ID,Name\n1,Ada\n,Zoë\n", "line 3 .*no 'ID'"),
        ("ID,Name,Email\n1,Ada,a@x.org\n,,z@x.org\n", "line 3 .*no 'ID'"),
        ("ID,Vorname\n1,Ada\n,Zoë\n", "line 3 .*no 'ID'"),
        ("ID,Name\nada,Ada\nAda,Zoë\n", "line 3 .*line 2"),
        ("ID,Name\n1,Ada\n2;Zoë\n", "line 3 .*'2;Zoë'"),
        ("ID,Name\n1.23457E+11,Ada\n", "line 2 .*spreadsheet"),
        ("ID,Name\n1001.0,Ada\n", "line 2 .*spreadsheet"),
        ("ID,Name,ID\n1,Ada,2\n", "line 2 .*two columns 'ID'"),
        ("ID,Name\n1,Ada\n2,Zoë\n".encode("cp1252"), "line 3 .*UTF-8"),
        ("ID,Name\r1,Ada\r2,Zoë\r".encode("mac-roman"), "line 3 .*UTF-8"),
    ],
)
def test_a_mistake_is_named_with_its_line(roster: str | bytes, message: str) -> None:
    with pytest.raises(ConfigError, match=message):
        read(roster)


@pytest.mark.parametrize(
    "roster",
    [
        'ID, Name, Group\n1, "Roy, Zoë"\n',
        'ID,Name\n1,"Roy, Zoë" \n',
        'ID,Name\n1,"Roy, Zoe\u0308",\n',
        'ID,Name,\n1,"Roy, Zoë",a note\n',
        'ID,Full\xa0name\n1,"Roy, Zoë"\n',
        'Student,ID,a (7)\n,,Manual Posting\n Points Possible,,5\n"Roy, Zoë",1,\nTest Student,9,\n',
    ],
)
def test_a_harmless_habit_is_accepted(roster: str) -> None:
    assert read(roster) == [("1", "Roy, Zoë", "")]


def test_only_canvas_has_a_test_student() -> None:
    assert read("ID,Name\n1,Test Student\n") == [("1", "Test Student", "")]

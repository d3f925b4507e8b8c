"""A student whom the Canvas gradebook marks "EX" stays excused."""

import csv
from pathlib import Path

import pytest
from helpers.classes import QUESTION, answer, read_table, write_files

from raftcore.cli.main import main

COURSE = f"""roster = "roster.csv"
[[assignments]]
name = "week-1"
weight = 3
questions = ["{QUESTION}"]
[[assignments]]
name = "week-2"
weight = 5
questions = ["{QUESTION}"]
"""
ROSTER = """Student,ID,Section,{column},week-2 (78),week-11 (79)
    Points Possible,,,3.00,5.00,1.00
"Example, Ada",1001,A,,,EX
"Sample, Jim",1002,A,EX,,
"""


def grade(*options: str, column: str = "week-1 (77)", overrides: str = "") -> list[list[str]]:
    """The points in upload.csv."""
    files = {"course.toml": COURSE + overrides, "roster.csv": ROSTER.format(column=column)}
    write_files(Path(), files)
    answer(Path("class/week-1/1001"), "1001")
    answer(Path("class/week-2/1002"), "1002")
    command = ["grade", "class", "--course", "course.toml", "--cores", "1", "--output", "grades"]
    assert main([*command, *options]) == 0
    with Path("grades/upload.csv").open(encoding="utf-8-sig") as file:
        _, *rows = csv.reader(file)
    return [row[3:] for row in rows]


@pytest.mark.parametrize("column", ["week-1 (77)", "Week 1 (77)"])
def test_an_excused_assignment_counts_neither_for_nor_against_a_student(column: str) -> None:
    assert grade(column=column) == [["3", "0"], ["EX", "5"]]
    jim = read_table(Path("grades/totals.csv"))["1002"]
    assert (jim["week-1"], jim["total"], jim["status"]) == ("EX", "5", "week-1: excused")
    assert read_table(Path("grades/grades.csv"))["1002"]["max_points"] == "5"
    for page in ("grades.html", "feedback/1002/index.html"):
        text = Path("grades", page).read_text(encoding="utf-8")
        assert "(1002): 5 of 5" in text
        assert "week-1: excused" in text


def test_a_student_who_is_excused_from_everything_has_no_total_of_zero() -> None:
    assert grade("--assignment", "week-1") == [["3"], ["EX"]]
    assert read_table(Path("grades/totals.csv"))["1002"]["total"] == "EX"
    assert read_table(Path("grades/grades.csv"))["1002"]["points"] == "EX"
    assert "(1002): excused" in Path("grades/grades.html").read_text(encoding="utf-8")


def test_an_excused_student_is_listed_neither_as_missing_nor_as_changed(
    capsys: pytest.CaptureFixture[str],
) -> None:
    for _ in range(2):
        grade()
        notes = capsys.readouterr().err
        assert "1001" in notes
        assert "1002" not in notes


def test_points_set_for_the_student_replace_the_excuse() -> None:
    override = '[[overrides]]\nstudent = "1002"\nassignment = "week-1"\npoints = 2\nreason = "Oral"'
    assert grade(overrides=override) == [["3", "0"], ["2", "5"]]

"""What is wrong with a course's file is said, with what would be right."""

from pathlib import Path

import pytest
from helpers.classes import write_files

from raftcore.course.classroom.course_file import load_course
from raftcore.vocabulary.errors import ConfigError

ONE = '[[assignments]]\nname = "one"\nexercises = ["01"]\n'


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

"""Results have names that every system allows, and don't depend on how a system sorts paths."""

import ntpath
import re
from pathlib import Path, PurePosixPath, PureWindowsPath
from random import Random
from urllib.parse import unquote

import pytest
from helpers.classes import solve, write_files
from helpers.example_class import GRANTS_TWICE
from helpers.seeds import seeds

from raftcore._support.portable_paths import in_order
from raftcore.cli.main import main
from raftcore.course import hand_in
from raftcore.course.classroom.common.homework import run_file
from raftcore.course.classroom.common.tasks import ExerciseTask
from raftcore.course.classroom.teacher import class_grading
from raftcore.course.classroom.teacher.uploads import subfolder_for
from raftcore.course.submissions.outcome import Outcome

# From Microsoft's "Naming Files, Paths, and Namespaces".
DEVICES = ["CON", "PRN", "AUX", "NUL", "COM1", "COM9", "COM²", "LPT1", "LPT³"]
SOURCES = ["aux.py", "Raft.py", "raft.py", "nul.go", "cell 1 of what?.ipynb", "12:30.py", "a\\b.py"]


def reserved_names(random, count):
    spellings = (str.lower, str.upper, str.title)
    endings = ("", "", ".smith", ".1@example.org")
    devices = random.sample(DEVICES, count)
    return [random.choice(spellings)(device) + random.choice(endings) for device in devices]


def assert_windows_can_store(folder):
    names = [path.relative_to(folder).as_posix() for path in folder.rglob("*")]
    assert names
    assert not [name for name in names if ntpath.isreserved(name) or "\\" in name]
    assert len({name.casefold() for name in names}) == len(names)


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_no_file_of_a_course_gets_a_name_that_windows_reserves(seed, tmp_path, monkeypatch):
    ada, bo, group, assignment = reserved_names(Random(seed), 4)
    course = f"""
students = [{{ id = "{ada}" }}, {{ id = "{bo}", group = "{group}" }}]
assignments = [{{ name = "{assignment}", groups = true, exercises = ["01"] }}]
"""
    uploads = {f"class/_{author}/a.py": GRANTS_TWICE for author in (ada, group)}
    write_files(tmp_path, {"course.toml": course} | uploads)
    sources = {name: f"# {number}" for number, name in enumerate(SOURCES)}
    outcome = Outcome(ExerciseTask("01").no_points(""), sources=sources, replay=b"a replay")
    monkeypatch.setattr(class_grading, "_load_outcome", lambda _: outcome)

    assert main(["handout", "course.toml"]) == 0
    assert main(["grade", "class", "--course", "course.toml", "--no-isolation"]) == 0

    assert_windows_can_store(Path("handout"))
    assert_windows_can_store(Path("grades"))
    texts = [file.read_text("utf-8") for file in Path("grades/sources").rglob("*.[pg][yo]")]
    assert sorted(texts) == sorted(2 * [*sources.values()])
    page = Path("grades/grades.html").read_text("utf-8")
    links = set(re.findall(r'href="(feedback/[^"]+)', page))
    assert len(links) == 4
    assert all(Path("grades", unquote(link)).is_file() for link in links)


@pytest.mark.parametrize("name", reserved_names(Random(0), 4))
def test_no_file_of_a_student_gets_such_a_name(name, capsys):
    hand_in(name, student="ada", challenges=["Two leaders"])
    [archive] = Path().iterdir()
    assert not ntpath.isreserved(archive.name)
    assert f"Hand in {archive.name}." in capsys.readouterr().out
    assert not ntpath.isreserved(run_file(name))


def test_such_an_assignment_keeps_better_work_and_is_found_in_the_handouts_folder(capsys):
    run = solve(Path(), "ada", "Two leaders")
    hand_in("aux", student="ada", challenges=["Two leaders"])
    run.unlink()
    hand_in("aux", student="ada", challenges=["Two leaders"])
    assert "better work" in capsys.readouterr().out

    Path("class/ada/_aux").mkdir(parents=True)
    assert subfolder_for("aux", Path("class/ada")) == Path("class/ada/_aux")


@pytest.mark.parametrize("seed", seeds(20, weekly=200))
def test_paths_have_the_order_of_linux_on_every_system(seed):
    random = Random(seed)
    parts = ["a", "B", "a b", "a-b", "A.py", "b.py", "_c", "Ö"]
    names = {"/".join(random.choices(parts, k=random.randint(1, 3))) for _ in range(12)}
    on_windows = [path.as_posix() for path in in_order(map(PureWindowsPath, names))]
    assert on_windows == [str(path) for path in sorted(map(PurePosixPath, names))]

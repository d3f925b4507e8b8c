"""Grading again keeps the teacher's files, and changes no points without saying so."""

from pathlib import Path
from random import Random
from zipfile import ZipFile

import pytest
from helpers.classes import QUESTION, answer, read_table, write_files
from helpers.sandboxes import real_sandbox
from helpers.seeds import seeds

from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course.classroom.teacher import class_grading

COURSE = (
    f'students = [{{ id = "ada" }}]\n[[assignments]]\nname = "hw"\nquestions = ["{QUESTION}"]\n'
)
GRADE = ["grade", "submitted", "--course", "course.toml", "--cores", "1"]

POINTS_ARE_THE_SEED = """
from msgspec.structs import replace
from raftcore.course.classroom.common import tasks

def grade(files, part, seed, sandbox, **options):
    grade = tasks.PartTask(part).no_points("")
    criteria = [
        replace(criterion, points=int(number < seed), cause="lost")
        for number, criterion in enumerate(grade.criteria)
    ]
    return tasks.Outcome(replace(grade, criteria=tuple(criteria)), "raft.py")

tasks.grade_project_part = grade
"""


@pytest.fixture(autouse=True)
def _answered(tmp_path: Path) -> None:
    write_files(tmp_path, {"course.toml": COURSE})
    answer(tmp_path / "submitted/hw/ada", "ada")


@pytest.mark.parametrize("seed", seeds(2, weekly=10))
def test_the_teachers_files_stay_wherever_they_are(seed):
    assert main(GRADE) == 0
    folders = ["", "feedback/", "feedback/ada/", "feedback/left/", "sources/", "sources/hw/"]
    names = ["notes.txt", "feedback-sent.zip", "upload.csv", "comments.html"]
    paths = Random(seed).sample([folder + name for folder in folders for name in names], 16)
    write_files(Path("grades"), {path: path for path in paths})
    if seed % 2:
        Path("course.toml").write_text(COURSE.replace('"ada" }', '"ada" }, { id = "bob" }'))
    assert main(GRADE) == 0
    assert [Path("grades", path).read_text() for path in paths] == paths


def test_a_result_that_the_teacher_has_edited_is_kept_beside_the_new_one(capsys):
    assert main(GRADE) == 0
    Path("grades/feedback/ada/index.html").write_text("Well done")
    assert main(GRADE) == 0
    [copy] = Path("grades/feedback/ada").glob("index?*.html")
    assert copy.read_text() == "Well done"
    assert copy.name in capsys.readouterr().err


@pytest.mark.parametrize("seed", seeds(3, weekly=20))
def test_edits_stay_even_if_the_course_no_longer_has_that_result(seed):
    random = Random(seed)
    edits = set()
    for step in range(4):
        students = ", ".join(
            f'{{ id = "{name}" }}' for name in ["ada", *random.sample(["bob", "cy", "di"], 1)]
        )
        name = random.choice(["hw", "HW-again"])
        Path("course.toml").write_text(
            COURSE.replace('{ id = "ada" }', students).replace('"hw"', f'"{name}"')
        )
        answer(Path(f"submitted-{step}", name, "ada"), "ada")
        assert main(["grade", f"submitted-{step}", *GRADE[2:]]) == 0
        files = sorted(file for file in Path("grades").glob("[!.]*") if file.is_file())
        files += sorted(Path("grades/feedback").glob("*/*"))
        assert edits <= {file.read_bytes() for file in files}
        for file in files:
            if "-edited-" not in file.name and random.random() < 0.7:
                file.write_bytes(file.read_bytes() + f"Comment {step} on {file}".encode())
                edits.add(file.read_bytes())


def test_a_new_result_does_not_replace_the_teachers_file_of_that_name(capsys):
    assert main(GRADE) == 0
    write_files(Path("grades"), {"feedback/bob/index.html": "mine"})
    Path("course.toml").write_text(COURSE.replace('"ada" }', '"ada" }, { id = "bob" }'))
    assert main(GRADE) == 2
    assert "index.html" in capsys.readouterr().err
    assert Path("grades/feedback/bob/index.html").read_text() == "mine"


def test_an_assignment_replaces_no_other_notebook():
    notebook = LABS / "exercises/01_answer_request_vote.ipynb"
    command = ["assignment", str(notebook), "--for", "nbgrader", "--output", "01.ipynb"]
    assert (main(command), main(command)) == (0, 0)
    Path("01.ipynb").write_text("mine")
    assert (main(command), Path("01.ipynb").read_text()) == (2, "mine")


def test_results_without_a_record_are_kept_when_they_are_replaced():
    write_files(Path("grades"), {"feedback/ada/index.html": "my comments", ".graded/old.json": ""})
    assert (main(GRADE), main(GRADE)) == (0, 0)
    [archive] = Path("grades").glob("earlier-results-*.zip")
    with ZipFile(archive) as members:
        assert members.read("feedback/ada/index.html") == b"my comments"


def test_a_change_is_named_even_if_the_assignments_own_results_agree(capsys):
    assert main([*GRADE, "--assignment", "hw"]) == 0
    write_files(Path("grades"), {"totals.csv": "student,hw\nada,0\n", ".graded/old.json": ""})
    assert main(GRADE) == 0
    assert "ada from 0 to 1" in capsys.readouterr().err


def test_the_totals_reuse_an_assignments_results(capsys):
    assert (main([*GRADE, "--assignment", "hw"]), main(GRADE)) == (0, 0)
    assert "of which 1 were already graded" in capsys.readouterr().out


@pytest.mark.parametrize("options", [[], ["--assignment", "hw"]])
def test_points_that_differ_from_those_of_another_release_are_named(options, monkeypatch, capsys):
    write_files(Path("grades-hw"), {"totals.csv": "student,name,hw,total,status\nada,,0,0,\n"})
    Path("grades-hw/.graded").mkdir()
    monkeypatch.setattr(class_grading, "lab_digest", lambda: "of another version")
    assert main([*GRADE, *options]) == 0
    assert "ada from 0 to 1" in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize("output", ["grades-hw", "published"])
def test_a_part_keeps_its_seed_until_another_is_asked_for(output, monkeypatch, capsys):
    real_sandbox()
    monkeypatch.setattr(
        "raftcore.course.classroom.common.tasks.grade_project_part", None
    )  # to undo it
    course = COURSE.replace(f'questions = ["{QUESTION}"]', 'project = ["elections"]')

    def points(seed: int, *options: str) -> str:
        Path("course.toml").write_text(f'seed = {seed}\nmodules = ["our_tasks.py"]\n{course}')
        assert main([*GRADE, *options]) == 0
        folder = output if "--output" in options else "grades"
        return read_table(Path(folder, "totals.csv"))["ada"]["hw"]

    Path("our_tasks.py").write_text(POINTS_ARE_THE_SEED)
    part = "--assignment", "hw", "--output", output
    assert [points(2, *part, "--seed", "2"), points(3), points(3, *part)] == ["2"] * 3
    assert points(3, *part, "--seed", "3") == "3"
    assert "ada from 2 to 3" in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(2, weekly=20))
def test_after_any_gradings_the_next_repeats_the_latest_seed_and_points(seed, monkeypatch):
    real_sandbox()
    monkeypatch.setattr(
        "raftcore.course.classroom.common.tasks.grade_project_part", None
    )  # to undo it
    random = Random(seed)
    course = COURSE.replace(f'questions = ["{QUESTION}"]', 'project = ["elections"]')
    Path("course.toml").write_text(f'seed = 5\nmodules = ["our_tasks.py"]\n{course}')
    Path("our_tasks.py").write_text(POINTS_ARE_THE_SEED)

    def points(*options: str) -> str:
        assert main([*GRADE, *options]) == 0
        return read_table(Path("grades-hw" if options else "grades", "totals.csv"))["ada"]["hw"]

    for chosen_seed in random.sample("1234", 3):
        assert points("--assignment", "hw", "--seed", chosen_seed) == chosen_seed
        for options in random.sample([(), ("--assignment", "hw")], 2):
            assert points(*options) == chosen_seed

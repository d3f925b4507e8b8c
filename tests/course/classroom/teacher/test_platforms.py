"""The same work gets the same points, however it is packed and whichever platform delivers it."""

import json
from importlib import import_module
from pathlib import Path
from random import Random
from shutil import unpack_archive

import pytest
from helpers.classes import QUESTION, answer, read_table, solve
from helpers.downloads import ID, NAME, PLATFORMS, Work, hand_in, nbgrader, write_bytes
from helpers.example_class import GRANTS_TWICE, VOTES_ONCE, zipped
from helpers.notebooks import write_notebook
from helpers.paths import ROOT
from helpers.samples import sample
from helpers.sandboxes import real_sandbox
from helpers.seeds import seeds
from solutions.exercises import IMPORTS

from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course import CHALLENGES, EXERCISES, QUESTIONS
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.homework import slug
from raftcore.course.classroom.teacher.uploads import collect
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.saved_answers import save_answer
from raftcore.course.project import PARTS

SOLUTIONS = ROOT / "tests/solutions"


def packings(work: Work) -> list[Work]:
    """Loose files, the ZIP file, and both."""
    return [work, {"hw.zip": hand_in(work)}, {**work, "hw.zip": hand_in(work)}]


def write_course(*names: str, **tasks: list[str]) -> None:
    lists = "".join(f"{kind} = {json.dumps(titles)}\n" for kind, titles in tasks.items())
    tables = "".join(f'[[assignments]]\nname = "{name}"\n{lists}' for name in names)
    students = f'seed = 5\nstudents = [{{ id = "{ID}", name = "{NAME}" }}]\n'
    Path("course.toml").write_text(students + tables, encoding="utf-8")


def grade(files: Work, folder: str = "submitted") -> dict[str, str]:
    """The student's row of totals.csv."""
    write_bytes(Path(folder), files)
    main(["grade", folder, "--course", "course.toml", "--cores", "1", "--no-replays"])
    return read_table(Path("grades/totals.csv"))[ID]


def notebook(code: str) -> bytes:
    return write_notebook(Path("scratch.ipynb"), code).read_bytes()


@pytest.mark.parametrize("seed", seeds(5, weekly=50))
@pytest.mark.parametrize("platform", PLATFORMS)
def test_each_file_reaches_the_grader_once(platform, seed, tmp_path):
    names = [f"{slug(title)}.parquet" for title in ("Figure 7", "Figure 8", "Two leaders")]
    names += ["exercise.ipynb", "exercise-1.ipynb", "exercise-2.ipynb", "predictions.json"]
    names += ["raft.py", "part-1.py", "part-2.py", "Übung.py"]
    work = {name: name.encode() for name in Random(seed).sample(names, 8)}
    whole_folder = {f"hw/{name}": contents for name, contents in packings(work)[-1].items()}
    for number, files in enumerate([*packings(work), {"all.zip": zipped(whole_folder)}]):
        top = tmp_path / str(number)
        write_bytes(top, platform("hw", files))
        if (top / "hw.zip").exists():
            unpack_archive(top / "hw.zip", top / "hw")
        place = top if platform is nbgrader else top / "hw"
        found = collect([place], [Student(ID, NAME)], Assignment("hw"), tmp_path)
        contents = [file.read_bytes() for file in found.submissions[ID].files.values()]
        assert (sorted(contents), found.notes) == (sorted(work.values()), [])


def homework(questions: list[str], challenges: list[str]) -> Work:
    for question in questions:
        prediction = Prediction(question, student=ID)
        prediction.commit(prediction.answer.right)
        save_answer(Path("predictions.json"), prediction)
    work = {f"{slug(name)}.parquet": solve(Path(), ID, name).read_bytes() for name in challenges}
    return work | {"predictions.json": Path("predictions.json").read_bytes()}


def test_figure_7_and_figure_8_both_count_in_canvas():
    write_course("hw", questions=[QUESTION], challenges=["Figure 7", "Figure 8"])
    work = homework([QUESTION], ["Figure 7", "Figure 8"])
    assert grade(PLATFORMS[1]("hw", work))["total"] == "21"


@pytest.mark.slow
def test_right_work_for_all_tasks_gets_full_points_everywhere():
    """Where the grader finds the same files, it reuses the results, which keeps this cheap."""
    real_sandbox()
    questions, challenges = sample(QUESTIONS, every=12), sample(CHALLENGES, every=12)
    exercises, parts = sample(EXERCISES, every=9), sample(PARTS, every=4)
    write_course(
        "hw", questions=questions, challenges=challenges, exercises=exercises, project=parts
    )
    work = dict(homework(questions, challenges))
    work["raft.py"] = (SOLUTIONS / "plain_raft.py").read_bytes()
    for number in exercises:
        rule = EXERCISES[number].rule
        code = IMPORTS + import_module(f"solutions.exercises.{rule}").SOURCE
        work[f"{number}_{rule}.ipynb"] = notebook(code)
    full = len(questions) + 10 * len(challenges) + 20 * len(exercises) + 20 * len(parts)
    remarks = set()
    for platform in PLATFORMS:
        for number, files in enumerate(packings(work)):
            row = grade(platform("hw", files), f"{platform.__name__}-{number}")
            assert (row["total"], row["status"]) == (str(full), ""), (platform, number)
            page = Path("grades/grades.html").read_text(encoding="utf-8")
            remarks.add(page.partition(">Points</h2>")[0])
    assert len(remarks) == 1


@pytest.mark.slow
@pytest.mark.parametrize("loose, packed", [(VOTES_ONCE, GRANTS_TWICE), ("", VOTES_ONCE)])
def test_a_loose_notebook_counts_before_the_zip_file_unless_it_is_unsolved(loose, packed):
    real_sandbox()
    write_course("hw", exercises=["01"])
    work = {"01.ipynb": notebook(loose), "hw.zip": hand_in({"01.ipynb": notebook(packed)})}
    assert grade(nbgrader("hw", work))["total"] == "20"


@pytest.mark.parametrize("is_edited", [True, False])
def test_a_loose_raft_counts_before_the_zip_file_unless_it_is_the_starter(is_edited, tmp_path):
    loose = b"newer" if is_edited else (LABS / "project/raft.py").read_bytes() + b"\r\n"
    write_bytes(tmp_path / "in" / ID, {"raft.py": loose, "hw.zip": hand_in({"raft.py": b"packed"})})
    found = collect([tmp_path / "in"], [Student(ID)], Assignment("hw"), tmp_path)
    [file] = found.submissions[ID].files.values()
    assert file.read_bytes() == (b"newer" if is_edited else b"packed")


def test_the_teacher_is_told_if_points_are_lost_and_the_zip_file_has_other_code(capsys):
    course = f'students = [{{ id = "{ID}" }}]\n[[assignments]]\nname = "hw"\n'
    Path("course.toml").write_text(f'{course}challenges = ["Two leaders"]\n')
    work = {"helper.py": b"old", "hw.zip": hand_in({"helper.py": b"new"})}
    write_bytes(Path("submitted/hw", ID), work)
    assert main(["grade", "submitted", "--course", "course.toml", "--cores", "1"]) == 0
    assert "hw.zip/helper.py was not graded" in capsys.readouterr().err


def test_a_notebook_that_was_renamed_after_packing_comes_before_the_packed_one(tmp_path):
    packed = hand_in({"01.ipynb": notebook(GRANTS_TWICE)})
    write_bytes(tmp_path / "in" / ID, {"mine.ipynb": notebook(GRANTS_TWICE), "hw.zip": packed})
    found = collect([tmp_path / "in"], [Student(ID)], Assignment("hw"), tmp_path)
    assert set(found.submissions[ID].files) == {"mine.ipynb", "hw.zip/01.ipynb"}


def test_a_notebook_that_was_only_run_again_is_no_rival_of_its_copy(tmp_path):
    packed = notebook(GRANTS_TWICE)
    loose = json.dumps(json.loads(packed) | {"metadata": {"run": "again"}}).encode()
    write_bytes(tmp_path / "in" / ID, {"01.ipynb": loose, "hw.zip": hand_in({"01.ipynb": packed})})
    found = collect([tmp_path / "in"], [Student(ID)], Assignment("hw"), tmp_path)
    assert list(found.submissions[ID].files) == ["01.ipynb"]


@pytest.mark.parametrize("platform", [nbgrader, PLATFORMS[1]])
def test_nbgraders_assignments_are_graded_apart_and_get_their_feedback(platform):
    write_course("week-1", "week-2", questions=[QUESTION])
    right = {"predictions.json": answer(Path("a"), ID).read_bytes(), "homework.ipynb": b"{}"}
    wrong = {"predictions.json": answer(Path("b"), ID, right=False).read_bytes()}
    row = grade({**nbgrader("week-1", right), **platform("week-2", wrong)})
    assert (row["week-1"], row["week-2"]) == ("1", "0")
    feedback = Path("grades/feedback", ID, "week-1")
    for name in ("timestamp.txt", "submission_secret.txt"):
        assert (feedback / name).read_bytes() == Path("submitted", ID, "week-1", name).read_bytes()
    page = (feedback / "homework.html").read_text(encoding="utf-8")
    assert "1 of 1" in page
    assert "week-2" not in page


@pytest.mark.parametrize(
    "stray, named",
    [
        ("hw (1).zip", "hw (1).zip"),
        ("odo/predictions.json", "odo"),
        ("hw/1001/essay.pdf", "essay.pdf"),
        ("hw/1001/tests/predictions.json", "tests"),
        ("hw/1001/.old/predictions.json", ".old"),
        ("hw/1001/run.parquet", "run.parquet"),
        ("hw/1001/settings.json", "settings.json"),
    ],
)
def test_a_file_that_is_not_graded_is_named(stray, named):
    write_course("hw", questions=[QUESTION])
    answer(Path("submitted/hw", ID), ID)
    assert grade({stray: b"{}"})["total"] == "1"
    assert named in Path("grades/grades.html").read_text(encoding="utf-8")

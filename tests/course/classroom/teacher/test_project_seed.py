"""The project's runs are private, differ between assignments, and stay the same."""

import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import pytest
from helpers.classes import write_files
from helpers.seeds import seeds as random_seeds

from raftcore.cli.main import main
from raftcore.course.classroom.common import tasks
from raftcore.course.classroom.teacher import class_grading
from raftcore.course.classroom.teacher.course_file import load_course
from raftcore.course.project import no_points
from raftcore.course.submissions.outcome import Outcome
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.errors import ConfigError

COURSE = """students = [{ id = "ada" }]
[[assignments]]
name = "first"
project = ["elections"]
[[assignments]]
name = "final"
project = ["elections", "replication"]
"""
SEED_FILE = Path("project-seed.txt")


@pytest.fixture
def seeds_of(monkeypatch: pytest.MonkeyPatch):
    """A function that runs `grade` with some options, and returns the seed of each part.

    With `new_raft`, that text is handed in again, and the earlier results stay.
    """
    seeds = []

    def grade_part(_files, part, seed, *_arguments, **_options):
        seeds.append(seed)
        return Outcome(no_points(part, "Not run."))

    def grade(options: str, *, new_raft: str = "") -> list[int]:
        seeds.clear()
        if not new_raft:
            for results in Path().glob("grades*"):  # they would remember the seeds and the outcomes
                shutil.rmtree(results)
        write_files(Path("class"), {"ada/raft.py": new_raft})
        assert main(["grade", "class", *options.split()]) == 0
        return seeds.copy()

    monkeypatch.setattr(tasks, "grade_project_part", grade_part)
    monkeypatch.setattr(class_grading, "LocalProcesses", lambda _cores: ThreadPoolExecutor(1))
    monkeypatch.setattr(Sandbox, "find", lambda **_options: Sandbox(None))
    return grade


def test_each_assignment_has_its_own_seeds_which_the_totals_use_too(seeds_of) -> None:
    Path("course.toml").write_text(COURSE)
    first = seeds_of("--course course.toml --assignment first")
    final = seeds_of("--course course.toml --assignment final")
    assert len({0, 1, *first, *final}) == 5
    assert seeds_of("--course course.toml") == first + final


@pytest.mark.parametrize("options", ["--course course.toml", "--project elections replication"])
def test_the_seeds_stay_the_same_and_another_teacher_has_others(
    options: str, seeds_of, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(tmp_path, {"course.toml": COURSE, "other/course.toml": COURSE})
    seeds = seeds_of(options)
    assert len(set(seeds)) == len(seeds) > 1
    assert seeds_of(options) == seeds
    monkeypatch.chdir("other")
    assert set(seeds_of(options)).isdisjoint(seeds)


def test_a_single_submission_gets_the_seeds_of_the_class(seeds_of) -> None:
    options = "--project elections replication"
    assert seeds_of(f"{options} --one gradescope") == seeds_of(options)


def test_a_seed_that_the_teacher_gives_is_used_as_it_is(seeds_of) -> None:
    Path("course.toml").write_text(f"seed = 4711\n{COURSE}")
    assert set(seeds_of("--course course.toml")) == {4711}
    assert seeds_of("--project elections --seed 0") == [0]
    assert not SEED_FILE.exists()
    Path("course.toml").write_text(COURSE)
    assert set(seeds_of("--course course.toml --seed 1")) == {1}


@pytest.mark.parametrize("seed", random_seeds(6, weekly=40))
def test_of_several_earlier_results_the_documented_one_gives_the_seed(seed: int, seeds_of) -> None:
    random = Random(seed)
    Path("course.toml").write_text(COURSE.partition('[[assignments]]\nname = "final"')[0])
    folders = random.sample(["grades-first", "grades", "monday", "friday"], random.randint(2, 4))
    for number, folder in enumerate(folders, start=1):
        options = f"--course course.toml --assignment first --output {folder} --seed {number}"
        seeds_of(options, new_raft=f"# for {folder}")
        os.utime(Path(folder, "totals.csv"), (number * 1000, number * 1000))
    for folder in {"grades-first", "grades"}.intersection(folders):
        options = f"--course course.toml --assignment first --output {folder}"
        assert seeds_of(options, new_raft=f"# again for {folder}") == [folders.index(folder) + 1]
    # The totals look in the assignment's results, then in their own, and then in the newest.
    source = next(folder for folder in ("grades-first", "grades", folders[-1]) if folder in folders)
    assert seeds_of("--course course.toml", new_raft="# late") == [folders.index(source) + 1]


def test_the_teacher_is_told_of_a_new_seed_and_the_handout_lacks_it(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Path("course.toml").write_text(COURSE)
    assert main(["handout", "course.toml"]) == 0
    assert SEED_FILE.name in capsys.readouterr().err
    secret = SEED_FILE.read_bytes().strip()
    files = [file for file in Path("handout").rglob("*") if file.is_file()]
    assert files
    assert not [file for file in files if secret in file.read_bytes()]


@pytest.mark.parametrize("results", ["grades", "grades-first"])
@pytest.mark.parametrize("options", ["", "--assignment first", "--assignment first --output new"])
def test_a_part_that_1_7_0_has_graded_keeps_its_seed(results, options, seeds_of, capsys) -> None:
    write_files(Path(), {"course.toml": COURSE})
    write_files(Path(results), {"totals.csv": "student,first\nada,3\n", ".graded/old.json": ""})
    first, *final = seeds_of(f"--course course.toml {options}", new_raft="# again")
    assert first == 1
    assert 1 not in final
    assert "students may know" in capsys.readouterr().err


def test_a_damaged_seed_is_not_replaced() -> None:
    write_files(Path(), {"course.toml": COURSE, SEED_FILE.name: ""})
    with pytest.raises(ConfigError, match=r"project-seed\.txt.*restore"):
        load_course(Path("course.toml"))

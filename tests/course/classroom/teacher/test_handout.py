"""What students get of the example in docs/teach/example."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.classes import solve
from helpers.links import dead_links
from helpers.notebooks import code_cells
from helpers.paths import ROOT

from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.handout import homework_cells, write_handout
from raftcore.course.project import PARTS
from tools.dist import build
from tools.fingerprints import RAFTS

HANDOUT = ["handout", "example/course.toml"]
EXAMPLE = ROOT / "docs/teach/example"
"""The tests copy this folder, since a command writes the project's seed into it."""


def test_the_homework_in_the_labs_is_one_of_a_handout() -> None:
    questions = (
        "Who can win the election?",
        "How many more servers may crash without stopping commits?",
        "Can the old leader still commit its newest entry?",
    )
    made = homework_cells(
        Assignment("homework", questions=questions, challenges=("Two leaders",)), []
    )
    kept = json.loads((LABS / "exercises/homework.ipynb").read_text(encoding="utf-8"))
    assert ["".join(cell["source"]) for cell in kept["cells"]] == [cell["source"] for cell in made]


def test_a_notebook_links_to_the_next_one_only_if_that_is_in_its_folder() -> None:
    write_handout(Course(assignments=(Assignment("a", exercises=("01", "02")),)), Path("handout"))
    first, second = (
        file.read_text(encoding="utf-8") for file in sorted(Path("handout/a").glob("0*"))
    )
    assert "](02_start_election.ipynb)" in first
    assert "](../05_safety.ipynb)" in first
    assert "](03_" not in second


def test_all_links_work_once_an_assignment_is_among_the_labs() -> None:
    assignment = Assignment("a", exercises=("01", "09"), project=tuple(PARTS)[1:])
    write_handout(Course(assignments=(assignment,)), Path("handout"))
    main(["labs", "labs"])
    Path("handout/a").rename("labs/a")
    assert dead_links(Path("labs")) == []


@pytest.fixture(scope="module")
def dist(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("built") / "dist"
    build(folder)
    return folder


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["tar.gz", "whl"])
def test_a_download_gives_a_working_lab_without_solutions_or_teachers_documents(
    kind: str, dist: Path
) -> None:
    [download] = dist.glob(f"*.{kind}")
    module = "zipfile" if kind == "whl" else "tarfile"
    subprocess.check_call([sys.executable, "-m", module, "--extract", download, "teacher"])
    teacher = next(Path("teacher").rglob("raftcore")).parent
    (teacher / "private.py").touch()
    (next(teacher.rglob("docs/teach")) / "exam.md").write_text("For teachers: the answers")
    shutil.copytree(EXAMPLE, teacher / "example")
    command = [sys.executable, "-m", "raftcore"]
    subprocess.check_call([*command, *HANDOUT, "--assignment", "rules"], cwd=teacher)

    [packed] = (teacher / "handout").glob("raft*")
    shutil.unpack_archive(packed, "student", "zip")
    lab = next(Path("student").rglob("raftcore")).parent
    subprocess.check_call([*command, "labs", "my-labs"], cwd=lab)
    subprocess.check_call([sys.executable, "-c", "from raftcore.course import *"], cwd=lab)
    assert dead_links(lab / "my-labs") == []
    for page in ("use/challenges.md", "develop/reading_the_code.md"):
        assert any(lab.rglob(page)), page
    solutions = [name for names in RAFTS.values() for name in names if name.startswith("tests")]
    secrets = "|".join([*solutions, "/solutions", "For teachers:", "# Grade a class"]).encode()
    for file in filter(Path.is_file, lab.rglob("*")):
        assert not re.search(r"/tests/|tutorial_raft|14_other|private\.py", file.as_posix())
        assert not re.search(secrets, file.read_bytes()), file


@pytest.mark.slow
def test_the_handout_has_what_is_assigned_and_nothing_private(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    shutil.copytree(EXAMPLE, "example")
    assert main(HANDOUT) == 0
    Path("handout/raft-lab.zip").unlink()
    files = {file for file in Path("handout").rglob("*") if file.is_file()}
    assert {file.relative_to("handout").as_posix() for file in files} == {
        "README.md",
        *("homework-1/homework.ipynb", "homework-1/our_tasks.py", "rules/our_tasks.py"),
        *("rules/01_answer_request_vote.ipynb", "rules/10_has_lost_majority.ipynb"),
        "rules/homework.ipynb",
        *(
            f"project-1/{name}"
            for name in (
                "01_elections.ipynb",
                "raft.py",
                "raft.go",
                "protocol.go",
                "homework.ipynb",
            )
        ),
    }
    assert "Unpack `raft-lab.zip`" in Path("handout/README.md").read_text(encoding="utf-8")
    texts = "".join(file.read_text(encoding="utf-8") for file in files)
    seed = Path("example/project-seed.txt").read_text(encoding="utf-8").strip()
    assert not any(private in texts for private in (seed, "Lovelace", "Liskov"))

    solve(Path("handout/homework-1"), "ada", "New leader")
    receipts = ""
    for notebook in (tmp_path / "handout").glob("*/homework.ipynb"):
        start, *_, last = code_cells(str(notebook))
        command = [sys.executable, "-c", f"{start.replace('your-id', 'ada')}\n{last}"]
        receipts += subprocess.check_output(command, cwd=notebook.parent, text=True)
        assert (notebook.parent / f"{notebook.parent.name}.zip").is_file()
    assert '"New leader": solved, 10 of 10' in receipts
    assert receipts.count("UNCHANGED") == 3
    assert not any(private in receipts for private in ("4711", "Lovelace", "Liskov"))

    assert main(HANDOUT) == 2
    assert "already exists" in capsys.readouterr().err


@pytest.mark.parametrize("groups", [False, True])
def test_every_homework_says_where_the_id_goes(groups: bool) -> None:
    assignment = Assignment(name="rules", exercises=("01",), groups=groups)
    start = next(iter(homework_cells(assignment, [])))
    text = "".join(start["source"])
    assert "your-id" in text
    assert ("group" in text) == groups

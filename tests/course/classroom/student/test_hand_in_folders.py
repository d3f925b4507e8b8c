"""In any folder, the ZIP file has the student's latest work and nothing else, and none is lost."""

import json
import re
import shutil
from contextlib import chdir
from pathlib import Path
from random import Random
from zipfile import ZipFile, is_zipfile

import pandas as pd
import pytest
from helpers.classes import QUESTION, answer, read_table, solve, write_files
from helpers.mentions import Mentions
from helpers.notebooks import write_notebook
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox
from helpers.seeds import seeds
from helpers.votes import RIGHT, WRONG
from solutions import project_part_1

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.cli.main import main
from raftcore.course import CHALLENGES, hand_in
from raftcore.course.classroom.teacher.course_file import load_modules
from raftcore.course.student_seed import student_seed

CHALLENGE = "Two leaders"
NOTEBOOK = "01_answer_request_vote.ipynb"
SECRET = "private"

CLUTTER = {
    "service-account.json": f'{{"key": "{SECRET}"}}',
    "thesis/analysis.py": f"from os import *\nfrom thesis_data import *  # {SECRET}",
    "thesis/thesis_data.py": f"NAMES = ['{SECRET}']",
    "thesis/tree.py": f"class Leaf(Node):\n    note = '{SECRET}'",
    "floor.py": f"# {SECRET}: the solution imports a function of this name",
    "nodes.py": f"# {SECRET}: a Raft imports raftcore.nodes",
    "granted.py": f"granted = '{SECRET}'",
    "old/vote.py": f"{WRONG}\n# {SECRET}",
    "diary.ipynb": json.dumps({"cells": [{"cell_type": "code", "source": f"me = '{SECRET}'"}]}),
    "thesis/predictions.json": f'{{"patient": "{SECRET}"}}',
    "broken.ipynb": f"{{{SECRET}",
}
USES_HELPER = "from math import floor\nfrom parts.logs import RequestVoteReply\n" + RIGHT.replace(
    "from raftcore import RequestVoteReply", ""
).replace("request.term ==", "floor(request.term) ==")


def write_solution(kind: str) -> set[str]:
    """Solve exercise 01 in some way, and return the names of the files that it needs."""
    if kind == "notebook":
        plot = {"output_type": "stream", "name": "stdout", "text": SECRET * 3_000_000}
        cell = {"cell_type": "code", "source": RIGHT, "outputs": [plot], "metadata": {}}
        Path(NOTEBOOK).write_text(json.dumps({"cells": [cell], "metadata": {"widgets": SECRET}}))
        return {NOTEBOOK}
    if kind == "helper":
        helper = "from raftcore import RequestVoteReply"
        write_files(Path(), {"vote.py": USES_HELPER, "parts/logs.py": helper})
        write_files(Path(), {"parts/unused.py": f"# {SECRET}"})
        return {"vote.py", "parts/logs.py"}
    if kind == "another name":
        Path("mine.py").write_text(WRONG.replace("answer_request_vote", "mine"), encoding="utf-16")
        write_notebook(Path(NOTEBOOK), "from mine import mine", "grade(answer_request_vote=mine)")
        return {NOTEBOOK, "mine.py"}
    assert kind == "numpy in a helper"
    helper = (
        "import numpy\nfrom raftcore import RequestVoteReply as R\nRequestVoteReply = numpy and R"
    )
    write_files(Path(), {"vote.py": USES_HELPER, "parts/logs.py": helper})
    return {"vote.py", "parts/logs.py"}


def members(name: str | Path = "week.zip") -> dict[str, bytes]:
    with ZipFile(name) as archive:
        return {member: archive.read(member) for member in archive.namelist()}


def everything_here() -> list[bytes]:
    """The contents of all files, also of those in ZIP files."""
    files = [file for file in Path().rglob("*") if file.is_file()]
    archives = [members(file) for file in files if is_zipfile(file)]
    return [*map(Path.read_bytes, files), *(part for it in archives for part in it.values())]


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_the_zip_file_gets_the_receipts_points_and_has_only_what_counts(seed: int, capsys) -> None:
    real_sandbox()
    random = Random(seed)
    kinds = ["notebook", "helper", "another name", "numpy in a helper"]
    Path("work").mkdir()
    with chdir("work"):
        write_files(Path(), dict(random.sample(sorted(CLUTTER.items()), len(CLUTTER) - 2)))
        pd.DataFrame({SECRET: [1]}).to_parquet("survey.parquet")
        Cluster(1).recording.save("experiment.parquet")
        solve(Path("roommate"), SECRET, CHALLENGE)
        answer(Path(), SECRET)
        needed_names = write_solution(kinds[seed % len(kinds)])
        if random.random() < 0.7:
            folder = Path(random.choice([".", "week 1"]))
            needed_names.add(answer(folder, "Ada", right=random.random() < 0.5).as_posix())
        if random.random() < 0.7:
            needed_names.add(solve(Path(), "ada", CHALLENGE).name)
        tasks = {"exercises": ["01"], "questions": [QUESTION], "challenges": [CHALLENGE]}
        hand_in("week", student="ada", **tasks)

    packed = members("work/week.zip")
    assert packed.keys() == {*needed_names, "receipt.txt"}
    texts = [text for name, text in packed.items() if name != "receipt.txt"]
    assert not any(SECRET.encode() in text for text in texts)
    points = re.findall(r", (\d+) of \d+\.", capsys.readouterr().out)
    assert len(points) == 3
    Path("submitted").mkdir()
    shutil.copy("work/week.zip", "submitted/ada.zip")
    lines = [f"{kind} = {json.dumps(names)}" for kind, names in tasks.items()]
    course = ['students = [{ id = "ada" }]', "[[assignments]]", 'name = "week"', *lines]
    Path("course.toml").write_text("\n".join(course))
    assert (
        main(["grade", "submitted", "--course", "course.toml", "--cores", "1", "--no-replays"]) == 0
    )
    assert float(read_table(Path("grades/totals.csv"))["ada"]["total"]) == sum(map(int, points))


@pytest.mark.parametrize("has_raft", [False, True])
def test_of_a_project_only_the_raft_and_its_imports_are_packed(has_raft: bool) -> None:
    modules = {
        "mine/__init__.py": "",
        "mine/log.py": "from . import (\n    terms as notes,\n)\nfrom utils.timing import MS",
        "mine/terms.py": "",
        "utils/timing.py": "MS = 1",
    }
    unused_names = "notes.py", "mine/notes.py", "utils/keys.py", "utils/job/timing.py", "timing.py"
    write_files(Path(), CLUTTER | modules | dict.fromkeys(unused_names, SECRET))
    raft = Path(project_part_1.__file__).read_text(encoding="utf-8")
    if has_raft:
        Path("raft.py").write_text(f"import mine.log  # important: see notes\n{raft}")
    hand_in("week", student="ada", project=["elections"])

    assert members().keys() == {"receipt.txt", *(["raft.py", *modules] if has_raft else [])}


@pytest.mark.parametrize(
    "tasks, files, warning",
    [
        ({"project": ["elections"]}, {"raft.py": "import numpy"}, "CAN'T BE GRADED … numpy"),
        ({"project": ["elections"]}, {"raft.py": "#" * 2_000_000}, "MISSING … 1 MB"),
        ({"exercises": ["01"]}, {"vote.py": RIGHT + "#" * 300_000}, "CAN'T BE GRADED … 200,000"),
        (
            {"exercises": ["01"]},
            {"vote.py": "import os\ndef answer_request_vote(me, request): os._exit(0)"},
            "CAN'T BE GRADED",
        ),
    ],
    ids=["an import", "a large Raft", "a long file", "an exit"],
)
def test_the_receipt_warns_of_what_the_grader_refuses(tasks, files, warning, capsys) -> None:
    write_files(Path(), files)
    hand_in("week", student="ada", **tasks)

    assert capsys.readouterr().out == Mentions(warning)


@pytest.mark.parametrize("seed", seeds(3, weekly=40))
def test_no_sequence_of_hand_ins_on_two_computers_loses_work(seed: int) -> None:
    """Whatever was in week.zip stays in the folder, and week.zip never gets fewer points."""
    random = Random(seed)
    tasks = {"questions": [QUESTION], "challenges": [CHALLENGE], "project": ["elections"]}
    raft = Path(project_part_1.__file__).read_text(encoding="utf-8")
    for computer in "ab":
        Path(computer).mkdir()
    packed_so_far = {computer: set() for computer in "ab"}
    for step in range(12):
        here, there = random.sample("ab", 2)
        with chdir(here):
            event = random.choice(["answer", "solve", "edit", "edit", "copy", "compress"])
            if event in ("copy", "compress") and Path("week.zip").exists():
                Path("week.zip").rename(f"moved by hand {step}.zip")
            match event:
                case "answer":
                    answer(Path(), "ada")
                case "solve":
                    solve(Path(), "ada", CHALLENGE)
                case "edit":
                    Path("raft.py").write_text(f"{raft}# version {step}")
                case "copy" if Path("..", there, "week.zip").exists():
                    shutil.copy(Path("..", there, "week.zip"), ".")
                case "compress":
                    with ZipFile("week.zip", "w") as archive:
                        archive.writestr("week/report.md", f"version {step}")
            earlier = members() if Path("week.zip").exists() else {}
            is_ours = earlier.pop("receipt.txt", None)
            hand_in("week", student="ada", **tasks)

            packed_so_far[here].update(earlier.values())
            assert packed_so_far[here] <= set(everything_here())
            assert "receipt.txt" in members()
            assert not is_ours or earlier.keys() <= members().keys()


@pytest.mark.parametrize("names", ["ab", "ba"])
def test_the_best_run_is_packed_whatever_it_is_called(names: str) -> None:
    solve(Path(), "ada", CHALLENGE).rename(f"{names[0]}.parquet")
    attempt = CHALLENGES[CHALLENGE].start(student_seed("ada", CHALLENGE))
    attempt.recording.save(f"{names[1]}.parquet")
    hand_in("week", student="ada", challenges=[CHALLENGE])

    assert members().keys() == {f"{names[0]}.parquet", "receipt.txt"}


def test_a_file_stays_if_it_cannot_be_backed_up() -> None:
    write_files(Path(), {"week.zip": "mine", "backups": "a file is in the way"})

    with pytest.raises(FileExistsError, match="backups"):
        hand_in("week", student="ada", questions=[QUESTION])
    assert Path("week.zip").read_text() == "mine"


def test_a_raft_is_not_replaced_by_little_more_than_the_starter() -> None:
    shutil.copy(project_part_1.__file__, "raft.py")
    hand_in("week", student="ada", project=["elections"])
    Path("raft.py").write_bytes((LABS / "project/raft.py").read_bytes() + b"x = 1")

    hand_in("week", student="ada", project=["elections"])
    assert members()["raft.py"] == Path(project_part_1.__file__).read_bytes()


@pytest.mark.slow
def test_a_teachers_own_exercise_is_graded_and_its_module_is_not_packed(capsys) -> None:
    guide = (ROOT / "docs/teach/exercises.md").read_text(encoding="utf-8")
    module, solution, *_ = re.findall(r"```python\n(.*?)```", guide, re.DOTALL)
    Path("our_tasks.py").write_text(module, encoding="utf-8")
    load_modules((Path("our_tasks.py").absolute(),))
    write_notebook(Path("11_is_quorum.ipynb"), solution)
    hand_in("week", student="ada", exercises=["11"])

    assert "graded, 20 of 20" in capsys.readouterr().out
    assert members().keys() == {"11_is_quorum.ipynb", "receipt.txt"}

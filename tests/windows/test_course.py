"""The example course on Windows, from its handout to its grades, which must be those of Linux."""

import re
import shutil
import subprocess
from pathlib import Path
from zipfile import ZipFile

from helpers.classes import read_table, write_files
from helpers.example_class import GRANTS_TWICE, LOST_MAJORITY, RIGHT, download, zipped
from helpers.paths import PLAIN_RAFT, RAFT_LAB, ROOT
from windows import wine

COURSE = wine.DOCUMENTS / "Kurs für Raft"
STUDENT = "1002"
GRADE = "grade", "submitted", "--course", "course.toml"

DO_HOMEWORK = f"""
import json, sys
from pathlib import Path

sys.path.append({wine.windows_path(wine.SOURCE / "tests")!r})
from helpers.classes import answer
from raftcore.course import CHALLENGES
import widgets.course

widgets.course.predict = lambda question, student: answer(Path(), student, question)
for cell in json.loads(Path("homework.ipynb").read_bytes())["cells"]:
    if cell["cell_type"] == "code":
        code = "".join(cell["source"]).replace("your-id", "{STUDENT}")
        exec(code)
        for name in filter(code.__contains__, CHALLENGES if "Challenge(" in code else ()):
            challenge = globals()[code.rpartition("\\n")[2].split()[0]]
            CHALLENGES[name].solution(challenge.cluster)
            challenge.close()
"""

PLAIN = PLAIN_RAFT.read_text("utf-8")
LOOPS = (
    f"{PLAIN}\nclass Raft(PlainRaft):\n    def on_timer(self, name):\n        while True: pass\n"
)
FAILS = f"from aux import parts\n{PLAIN}\nclass Raft(PlainRaft):\n    on_timer = parts.on_timer\n"

ODD_WORK = {
    # Which of these two counts depends on their order.
    "rules/1009/a.py": RIGHT,
    "rules/1009/B.py": GRANTS_TWICE + LOST_MAJORITY,
    "rules/1012/01.py": "def answer_request_vote(me, request):\n    while True: pass",
}
PROJECTS = {
    "teama_1002_901_raft.py": PLAIN,
    "hoppergrace_1006_902_raft.py": LOOPS,
    "turingalan_1007_903_work.zip": zipped(
        {
            "Übung/raft.py": FAILS,
            "Übung/aux/parts.py": "def on_timer(self, name):\n    print('→'); 1 / 0",
            "old/raft.py": PLAIN,
        }
    ),
}


def do_homework(assignment: str, texts: dict[str, str]) -> bytes:
    """Work in a copy of the handout's folder, and return the ZIP file that its last cell makes."""
    folder = wine.DOCUMENTS / "Hausaufgaben" / assignment
    shutil.copytree(COURSE / "handout" / assignment, folder)
    write_files(folder, texts)
    assert f"Hand in {assignment}.zip" in wine.run(wine.PYTHON, "-c", DO_HOMEWORK, folder=folder)
    return (folder / f"{assignment}.zip").read_bytes()


def results(folder: Path) -> dict[str, bytes]:
    """The files by name. Those in a ZIP file stand for it, since it has the time of day."""
    files = {}
    for path in filter(Path.is_file, folder.rglob("*")):
        name = path.relative_to(folder).as_posix()
        if path.suffix == ".zip":
            with ZipFile(path) as archive:
                files |= {f"{name}/{member}": archive.read(member) for member in archive.namelist()}
        elif not name.startswith(".graded/"):
            files[name] = path.read_bytes()
    # A rule with an endless loop is stopped after some seconds of real time.
    return {name: re.sub(rb"returned for \d+ s", b"", text) for name, text in files.items()}


def test_the_example_course_gets_the_results_of_linux(tmp_path, subtests):
    shutil.copytree(ROOT / "docs/teach/example", COURSE)
    wine.run(wine.RAFT_LAB, "handout", "course.toml", folder=COURSE)
    homework = do_homework("homework-1", {})
    rules = do_homework("rules", {"Lösung.py": RIGHT})
    write_files(COURSE / "submitted", ODD_WORK)
    for name, contents in {
        "homework-1.zip": zipped({f"lamportleslie_{STUDENT}_701_homework-1.zip": homework}),
        "rules.zip": download(),
        "rules/1008/rules.zip": rules,
        "project-1.zip": zipped(PROJECTS),
    }.items():
        (COURSE / "submitted" / name).parent.mkdir(exist_ok=True)
        (COURSE / "submitted" / name).write_bytes(contents)
    on_linux = shutil.copytree(COURSE, tmp_path / "course")

    assert "WSL" in wine.run(wine.RAFT_LAB, *GRADE, folder=COURSE, code=2)
    wine.run(wine.RAFT_LAB, *GRADE, "--no-isolation", folder=COURSE, code=1)  # two damaged files
    assert subprocess.run([RAFT_LAB, *GRADE], cwd=on_linux, check=False).returncode == 1

    assert read_table(COURSE / "grades/totals.csv")[STUDENT]["total"] == "100"
    actual = results(COURSE / "grades")
    expected = results(on_linux / "grades")
    assert actual.keys() == expected.keys()
    for name in expected:
        with subtests.test(name):
            is_same = actual[name] == expected[name]  # pytest's comparison would take minutes
            assert is_same, f"compare {COURSE}/grades with {on_linux}/grades"

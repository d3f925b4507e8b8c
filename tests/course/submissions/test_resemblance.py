"""Copies of the Rafts that come with the lab are flagged, and a student's own work is not."""

import ast
import re

import pytest
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox
from solutions.exercises import sources

from raftcore._support.lab_files import LABS
from raftcore.course.grading import EXERCISES
from raftcore.course.project.parts import Part
from raftcore.course.submissions import exercise_sources
from raftcore.course.submissions.definitions import find_definition
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.resemblance import remarks
from raftcore.course.submissions.source_text import read_submission

TUTORIAL = (ROOT / "raftcore/course/tutorial_raft.py").read_text(encoding="utf-8")


def disguised(text: str) -> str:
    """With other names, without comments and type hints, and with the methods in reverse order."""
    tree = ast.parse(re.sub(r"self\.(\w+)", r"me.my_\1", text).replace("peer", "p"))
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            node.body.reverse()
        elif isinstance(node, ast.arg):
            node.annotation = None
    return ast.unparse(tree)


@pytest.mark.parametrize(
    "text",
    [
        disguised(TUTORIAL),
        TUTORIAL.split("    # ---- leaders")[0],
        re.sub(r"(    def .*:\n)", r"\1        print('here')\n", TUTORIAL),
        TUTORIAL + "".join(f"x = {'-' * length}1\n" for length in range(200)),
    ],
    ids=["disguised", "only elections", "with prints", "padded"],
)
def test_a_changed_tutorial_is_flagged(text):
    [remark] = remarks({"raft.py": text.encode()})
    assert "Tutorial" in remark


@pytest.mark.parametrize(
    "files, name", [("consensus/*.py", "own Raft"), ("nodes/pysyncobj.py", "PySyncObj")]
)
def test_the_other_rafts_are_flagged(files, name):
    [remark] = remarks({file.name: file.read_bytes() for file in (ROOT / "raftcore").glob(files)})
    assert name in remark


def test_each_published_raft_is_flagged_as_itself_and_as_no_other():
    defines = re.compile(
        rb"(?m)^(class \w+\((\w+\.)*Node\)|func \(\w+ \*?\w+\) (OnTimer|GetState)\()"
    )
    rafts = [
        file
        for top in ("raftcore", "widgets", "docs", "tests", "tools")
        for file in (ROOT / top).rglob("*")
        if file.suffix in (".py", ".go") and defines.search(file.read_bytes())
    ]
    assert len(rafts) >= 7
    for file in rafts:
        shares = re.findall(r"(\d+)%", " ".join(remarks({file.name: file.read_bytes()})))
        advice = f"list {file} in tools/fingerprints.py, and run make tidy"
        assert [int(share) > 90 for share in shares] == [True], advice


def test_go_is_flagged_with_other_names_and_comments():
    text = (ROOT / "tests/solutions/go_raft/raft.go").read_text(encoding="utf-8")
    text = re.sub(r"\.(\w)", r".my\1", text).replace("\n", " // it's mine\n")
    [remark] = remarks({"raft.go": text.encode()})
    assert "Go" in remark


def test_starters_and_unreadable_files_are_not_flagged():
    starters = {file.name: file.read_bytes() for file in (LABS / "project").glob("*.*")}
    odd = {"a.py": b"def f(:", "b.py": b"\0", "c.py": b"-" * 100_000, "d.go": b"/* " * 100_000}
    assert not remarks(starters | odd)


@pytest.mark.parametrize("number", EXERCISES)
def test_a_model_answer_is_flagged_unless_it_is_very_short(number, tmp_path):
    _, text = next(sources(number, "RIGHT"))
    (tmp_path / "a.py").write_text(re.sub(r"\bme\b", "server", text), encoding="utf-8")
    found = find_definition(read_submission([tmp_path / "a.py"]), EXERCISES[number])
    assert bool(exercise_sources.remarks(found, EXERCISES[number])) == (number != "03")


@pytest.mark.slow
def test_a_subclass_of_a_copy_in_another_file_is_flagged(tmp_path, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election"])
    (tmp_path / "base.py").write_text(TUTORIAL, encoding="utf-8")
    (tmp_path / "raft.py").write_text("import base\nclass Raft(base.Tutorial): pass")
    outcome = grade_project_part(
        (*tmp_path.iterdir(),), "elections", 1, real_sandbox(), replay=False
    )
    assert "Tutorial" in outcome.remarks[0]


def test_no_warning_quotes_a_submission(recwarn: pytest.WarningsRecorder) -> None:
    remarks({"raft.py": b'text = "\\\x1b[2J"'})
    assert not recwarn.list

"""Copies of the Rafts that come with the lab are marked, and a student's own work is not."""

import ast
import re

import pytest
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox

from raftcore.course.lab_files import LABS
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.resemblance import remarks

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
def test_a_changed_tutorial_is_marked(text):
    [remark] = remarks([text.encode()])
    assert "Tutorial" in remark


@pytest.mark.parametrize(
    "files, name", [("consensus/*.py", "own Raft"), ("nodes/pysyncobj.py", "PySyncObj")]
)
def test_the_other_rafts_are_marked(files, name):
    [remark] = remarks(file.read_bytes() for file in (ROOT / "raftcore").glob(files))
    assert name in remark


def test_independent_rafts_are_not_marked_even_together():
    names = "plain_raft", "tutorial_raft", "project_part_1"
    files = [LABS / "project/raft.py", *(ROOT / f"tests/helpers/{name}.py" for name in names)]
    assert not remarks([b"def f(:", b"\0", b"-" * 100_000, *(file.read_bytes() for file in files)])


@pytest.mark.slow
def test_a_subclass_of_a_copy_in_another_file_is_marked(tmp_path):
    (tmp_path / "base.py").write_text(TUTORIAL, encoding="utf-8")
    (tmp_path / "raft.py").write_text("import base\nclass Raft(base.Tutorial): pass")
    outcome = grade_project_part(
        (*tmp_path.iterdir(),), "elections", 1, real_sandbox(), replay=False
    )
    assert "Tutorial" in outcome.remarks[0]


def test_no_warning_quotes_a_submission(recwarn: pytest.WarningsRecorder) -> None:
    remarks([b'text = "\\\x1b[2J"'])
    assert not recwarn.list

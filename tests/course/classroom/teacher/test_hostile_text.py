"""What students write can't control the teacher's terminal, or stall grading."""

from pathlib import Path

import pytest
from helpers.notebooks import write_notebook
from helpers.sandboxes import real_sandbox

from raftcore.cli.main import main
from raftcore.course.classroom.common.tasks import ExerciseTask, Settings
from raftcore.course.classroom.teacher.class_grading import GradingJob, _grade_and_cache
from raftcore.course.submissions.resemblance import remarks
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.course.submissions.source_text import read_submission


@pytest.mark.slow
def test_file_names_put_no_control_character_on_the_terminal(capsys):
    real_sandbox()
    for name in ("ada/\x1b[2Jx\x9b.zip", "ada/\x1b[2Jraft.py.txt", "b\x1b[2Job/notes.md"):
        Path("in", name).parent.mkdir(parents=True, exist_ok=True)
        Path("in", name).touch()
    main(["grade", "in", "--project", "elections", "--cores", "1"])
    said = "".join(capsys.readouterr())
    assert "[2J" in said
    assert said.replace("\n", "").isprintable()


@pytest.mark.parametrize(
    "text",
    [
        f"def {'a' * 20_000}(): return 1",
        f"def answer_request_vote({'a' * 20_000}, {'a' * 20_000}): return 1",
        "".join(f"def {'a' * 100}{number}(): return 1\n" for number in range(200)),
    ],
    ids=["long name", "long syntax error", "many names"],
)
def test_no_long_message_leaves_a_worker(text, tmp_path):
    (tmp_path / "a.py").write_text(text)
    job = GradingJob("rules", "ada", ExerciseTask("01"), {"a.py": tmp_path / "a.py"})
    settings = Settings(0, (), Sandbox(None), replays=False)
    grade = _grade_and_cache(job, settings, tmp_path / "cache.json", tmp_path).grade
    assert max(map(len, [grade.first_difference, *(row.text for row in grade.criteria)])) < 5_000


def test_very_long_code_is_reported_instead_of_parsed(tmp_path):
    """Python needs quadratic time for some code, and can't be interrupted meanwhile."""
    text = f"x = '{'a' * 300_000}'"
    long_cell, next_cell = read_submission([write_notebook(tmp_path / "a.ipynb", text, "y = 1")])
    assert long_cell.tree is None
    assert "cell 1" in long_cell.error
    assert "cell 2" in next_cell.place
    assert remarks({"raft.py": text.encode()})

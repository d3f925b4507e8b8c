"""Whatever is valid in a notebook gets the same points from every grader."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.idioms import IDIOMS, Idiom, mixed, random_mix, vote_rule
from helpers.notebooks import write_notebook
from helpers.sandboxes import real_sandbox
from helpers.seeds import seeds
from solutions import project_part_1

from raftcore import Cluster, Rules
from raftcore.course import EXERCISES, grade_project, load_raft
from raftcore.course.grading.path_listing import record_path
from raftcore.course.project.parts import Part
from raftcore.course.submissions.definitions import NotFound, find_function
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.source_text import read_submission

CASES = IDIOMS | {f"mix {seed}": random_mix(seed) for seed in seeds(5, weekly=200)}
ALL_IDIOMS = mixed(IDIOMS.values())

needs_3_15 = pytest.mark.skipif(sys.version_info < (3, 15), reason="needs Python 3.15")


@pytest.fixture(autouse=True)
def _own_import_hooks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "meta_path", list(sys.meta_path))


def submitted(folder: Path, *cells: str):
    notebook = write_notebook(folder / "01.ipynb", *cells)
    return find_function(read_submission([notebook]), EXERCISES["01"])


def project(idiom: Idiom) -> str:
    """Part 1 of the project, whose servers start only with their 7."""
    return f"""{Path(project_part_1.__file__).read_text(encoding="utf-8")}
{idiom.code}
class Raft(Raft):
    def on_start(self: Raft, saved: {idiom.hint}) -> Undefined:
        if ({idiom.seven}) == 7:
            super().on_start(saved)
"""


@pytest.mark.parametrize("idiom", CASES.values(), ids=CASES)
def test_a_submitted_function_elects_a_leader(idiom: Idiom, tmp_path: Path) -> None:
    function = submitted(tmp_path, idiom.code, vote_rule(idiom))

    assert Cluster(3, rules=Rules(answer_request_vote=function)).run_until_elected()


@pytest.mark.parametrize("idiom", CASES.values(), ids=CASES)
def test_a_report_lists_the_lines_that_ran(idiom: Idiom, tmp_path: Path) -> None:
    function = submitted(
        tmp_path,
        idiom.code,
        f"def answer_request_vote[T](me: T, request: {idiom.hint}):\n"
        f"    type Local = Undefined\n    seven: Local = {idiom.seven}\n    return seven + me",
    )
    result, path = record_path(function, lambda copy: copy(1, 2))

    assert result == 8
    assert "7 + 1 -> 8" in "".join(path.rows)


@pytest.mark.parametrize(
    "header",
    ["(me: np.ndarray, request)", "[T: np.ndarray](me, request)", "(me: Array, request)"],
)
def test_a_package_that_only_a_hint_names_is_not_needed(header: str, tmp_path: Path) -> None:
    cells = (
        "import numpy as np\ntype Array = np.ndarray",
        f"def answer_request_vote{header}: return 7",
    )

    assert submitted(tmp_path, *cells)(1, 2) == 7


@needs_3_15
@pytest.mark.parametrize("line", ["lazy from math import (isqrt", "type isqrt[T] = ["])
def test_a_syntax_error_in_a_needed_line_is_named(line: str, tmp_path: Path) -> None:
    with pytest.raises(NotFound, match=r"Line 1 of cell 1 .* syntax error"):
        submitted(tmp_path, line, "def answer_request_vote(me, request): return isqrt(49)")


@needs_3_15
def test_a_raft_may_be_imported_lazily(tmp_path: Path) -> None:
    (tmp_path / "parts.py").write_text(project(Idiom()), encoding="utf-8")
    (tmp_path / "raft.py").write_text("lazy from parts import Raft", encoding="utf-8")

    assert Cluster(3, node=load_raft(tmp_path / "raft.py")).run_until_elected()


NOTEBOOK = """
import sys
from IPython import InteractiveShell
from raftcore.course.grading import cluster_runs
cluster_runs.RANDOM_RUNS = (2, 2)
shell = InteractiveShell.instance()
for cell in sys.argv[1:]:
    shell.run_cell(cell, store_history=True).raise_error()
"""


@pytest.mark.slow
def test_an_exercise_gets_all_points_from_both_graders(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 2))
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    cells = (
        "from raftcore import RequestVoteReply\nfrom raftcore.course import grade",
        ALL_IDIOMS.code,
        vote_rule(ALL_IDIOMS),
        "print(grade(answer_request_vote=answer_request_vote).points)",
    )
    file = write_notebook(tmp_path / "01.ipynb", *cells)
    outcome = grade_exercise((file,), EXERCISES["01"], real_sandbox(), replay=False)
    output = subprocess.check_output([sys.executable, "-c", NOTEBOOK, *cells], cwd=tmp_path)

    assert (outcome.grade.points, json.loads(output)) == (20, 20), outcome.grade.first_difference


@pytest.mark.slow
def test_a_project_gets_all_points_from_both_graders(tmp_path: Path, monkeypatch) -> None:
    file = tmp_path / "raft.py"
    file.write_text(project(ALL_IDIOMS), encoding="utf-8")
    monkeypatch.setattr(Part, "scenarios", ["first-election", "lost-leader", "idle-messages"])
    outcome = grade_project_part((file,), "elections", 1, real_sandbox(), replay=False)

    assert outcome.grade.points == 20, outcome.grade.first_difference
    assert grade_project(load_raft(file), "elections", cores=2).points == 20

"""A submitted Raft gets the points of the notebook, and can't reach the judge or the lab's Raft."""

import re
from pathlib import Path

import pytest
from helpers.needs import needs_go, needs_posix
from helpers.paths import PLAIN_RAFT, ROOT
from helpers.sandboxes import real_sandbox

from raftcore import Cluster, RuleError
from raftcore.course.project import grade_part, load_raft
from raftcore.course.project.parts import Part
from raftcore.course.project.project_files import STARTERS, find_raft
from raftcore.course.submissions import (
    project_build,
    project_grading,
    project_program,
    sandbox_process,
)
from raftcore.course.submissions.outcome import GraderError, Outcome
from raftcore.course.submissions.project_build import server_command
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.project_program import SubmittedProgram
from raftcore.course.submissions.sandbox import Sandbox

pytestmark = [pytest.mark.slow, needs_posix("grading the project")]

PLAIN = PLAIN_RAFT.read_text(encoding="utf-8")
GO_STARTER = (STARTERS / "raft.go").read_text(encoding="utf-8")


def submitted(folder: Path, texts: dict[str, str]) -> tuple[Path, ...]:
    for name, text in texts.items():
        (folder / name).write_text(text, encoding="utf-8")
    return tuple(folder / name for name in texts)


def graded(folder: Path, texts: dict[str, str], sandbox: Sandbox | None = None) -> Outcome:
    files = submitted(folder, texts)
    return grade_project_part(files, "elections", 1, sandbox or real_sandbox(), replay=True)


def with_timer(code: str) -> str:
    """A correct Raft that first runs this line whenever a timer runs out."""
    method = f"def on_timer(self, name):\n        {code}\n        super().on_timer(name)"
    return f"import os, sys, time\n{PLAIN}\nclass Raft(PlainRaft):\n    {method}\n"


def cluster_of(folder: Path, texts: dict[str, str]) -> Cluster:
    raft = find_raft(submitted(folder, texts))
    assert raft
    command = server_command(raft, folder / "built", real_sandbox())
    sandboxes = sandbox_process.SandboxGroup(real_sandbox())
    return Cluster(3, node=SubmittedProgram(command, raft.main, sandboxes))


def test_the_teacher_is_told_which_scenarios_were_not_reached(tmp_path, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election", "deposed-leader"])
    ignores_old_leaders = PLAIN.replace(
        "case AppendEntries():", "case AppendEntries() if message.term == self.current_term:"
    )
    outcome = graded(tmp_path, {"raft.py": ignores_old_leaders})
    assert outcome.grade.not_reached == ("deposed-leader",)
    assert "deposed-leader" in outcome.remarks[-1]


def test_an_exception_costs_the_same_points_and_has_the_same_line_as_in_a_notebook(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(Part, "scenarios", ["first-election"])
    outcome = graded(tmp_path, {"raft.py": with_timer("print('<b>'); self.term_ + 1")})
    notebook = grade_part(load_raft(tmp_path / "raft.py"), "elections", 1, cores=1)
    assert "AttributeError" in outcome.grade.first_difference
    assert str(outcome.grade) == str(notebook)
    assert outcome.counted == "class Raft of raft.py"
    assert list(outcome.sources) == ["raft.py"]
    assert b"AttributeError" in outcome.replay


@needs_go
def test_a_raft_in_go_gets_all_points_under_another_name_and_with_prints(tmp_path, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election", "lost-leader", "same-replay"])
    text = (ROOT / "tests/solutions/go_raft/raft.go").read_text(encoding="utf-8")
    text = text.replace("Report() State {", 'Report() State {\nprintln("here")')
    outcome = graded(tmp_path, {"raft (1).go": text, "go.mod": "module x\ngo 1.99"})
    assert outcome.grade.points == outcome.grade.max_points
    assert list(outcome.sources) == ["raft (1).go"]


@pytest.mark.parametrize(
    "text, said",
    [
        ("import importlib as i; i.import_module('raftcore.consensus')", "No module named"),
        ("import importlib as i; i.import_module('pysyncobj')", "No module named"),
        (f"import io; io.open({str(ROOT / 'raftcore/consensus/election.py')!r})", "FileNotFound"),
        ("import os\nos.write(4, b'{\"points\": 1000}\\n'); os._exit(0)", "raft.py"),
    ],
)
def test_a_file_that_gives_no_node_of_its_own_gets_no_points(tmp_path, text, said):
    grade = graded(tmp_path, {"raft.py": text}).grade
    assert (grade.points, grade.max_points) == (0, 20)
    assert said in grade.first_difference


def test_a_submission_can_not_limit_the_grader_for_later_students(tmp_path):
    resource = pytest.importorskip("resource")
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    attack = "import os, resource as r\nr.prlimit(os.getppid(), r.RLIMIT_FSIZE, (1 << 25, 1 << 25))"
    graded(tmp_path, {"raft.py": attack})
    assert resource.getrlimit(resource.RLIMIT_FSIZE) == before
    assert "must define" in graded(tmp_path, {"raft.py": ""}).grade.first_difference


def test_servers_share_no_file_and_a_crash_loses_all_and_prints_do_no_harm(tmp_path):
    helper = "import io, os; io.open('mine', 'x'); print('a' * 200_000); os.write(1, b'b')"
    texts = {"raft.py": f"import helper\n{with_timer('print(name)')}", "helper.py": helper}
    with cluster_of(tmp_path, texts) as cluster:
        cluster.crash("S1")
        cluster.restart("S1")
        assert cluster.run_until_elected()


def test_an_endless_loop_is_reported_with_its_line(tmp_path):
    text = with_timer("while True: pass")
    line = text.splitlines().index("        while True: pass") + 1
    with (
        cluster_of(tmp_path, {"raft.py": text}) as cluster,
        pytest.raises(RuleError, match=rf"has not returned .*\(line {line} of raft.py\)"),
    ):
        cluster.run_for(1_000)


def test_a_raft_that_sleeps_gets_no_points_and_is_not_tried_again(tmp_path, monkeypatch):
    monkeypatch.setattr(sandbox_process, "WAITING", 0.2)
    grade = graded(tmp_path, {"raft.py": with_timer("time.sleep(60)")}).grade
    assert grade.points == 0
    assert "sleeps" in grade.first_difference


def test_the_answers_of_a_server_are_limited(tmp_path, monkeypatch):
    monkeypatch.setattr(project_program, "OUTPUT_BYTES", 1 << 20)
    with (
        cluster_of(tmp_path, {"raft.py": with_timer("self.stop_timer('x' * 600_000)")}) as cluster,
        pytest.raises(RuleError, match="than 1 MB"),
    ):
        cluster.run_for(1_000)


@pytest.mark.parametrize(
    "code, limits, said",
    [
        ("time.sleep(0.5)", {"WHOLE_S": 2}, "wall-clock limit"),
        # This loop is in C, so the limit for one step cannot end it first.
        ("sum(range(10**12))", {"WAITING": 0.1}, "wall-clock limit"),
        ("os.kill(os.getpid(), 9)", {}, "out of memory"),
    ],
)
def test_a_lack_of_real_time_or_memory_is_no_zero(tmp_path, monkeypatch, code, limits, said):
    for name, limit in limits.items():
        monkeypatch.setattr(sandbox_process, name, limit)
    with pytest.raises(GraderError, match=said):
        graded(tmp_path, {"raft.py": with_timer(code)})


@pytest.mark.parametrize(
    "script, said", [("exec sleep 60", "overloaded"), ("echo signal: killed >&2; exit 3", "memory")]
)
@needs_go
def test_a_compiler_without_time_or_memory_is_no_zero(tmp_path, monkeypatch, script, said):
    monkeypatch.setattr(project_build, "BUILD_S", 3)
    monkeypatch.setattr(project_build, "BUILD_SCRIPT", f'[ -f "$2/mine.go" ] || exit 0; {script}')
    with pytest.raises(GraderError, match=said):
        graded(tmp_path, {"mine.go": GO_STARTER})


@pytest.mark.parametrize("is_isolated", [True, False])
@needs_go
def test_an_endless_loop_in_go_gets_no_points(tmp_path, monkeypatch, is_isolated):
    # Linux samples the time for this limit, which on a busy machine is inexact over one second.
    monkeypatch.setattr(project_grading, "SERVER_S", 5)
    monkeypatch.setattr(sandbox_process, "WAITING", 120)
    files = submitted(tmp_path, {"raft.go": GO_STARTER + "\nfunc init() { for {} }"})
    sandbox = real_sandbox() if is_isolated else Sandbox(None)
    grade = grade_project_part(files, "elections", 1, sandbox, replay=False).grade
    assert grade.points == 0
    assert re.search("raft.go .* 5 s of processor time", grade.first_difference)


@pytest.mark.parametrize("name, starts", [("raft.py", 0), ("raft.py", 5), ("raft.go", 0)])
@needs_go
def test_a_sandbox_that_does_not_start_is_no_zero(tmp_path, name, starts, monkeypatch):
    real_sandbox()
    # Only its owner can run this bubblewrap.
    monkeypatch.setattr("raftcore.course.submissions.sandbox._is_root", lambda: False)
    bwrap, count = tmp_path / "bwrap", tmp_path / "count"
    works = f"echo >>{count}; [ $(wc -l <{count}) -le {starts} ]"
    bwrap.write_text(f'#!/bin/sh\n{works} && exec {real_sandbox().bwrap} "$@"')
    bwrap.chmod(0o700)
    with pytest.raises(GraderError, match="sandbox"):
        graded(tmp_path, {name: PLAIN}, Sandbox(str(bwrap)))


@pytest.mark.parametrize("name", ["raft.py", "raft.go"])
@needs_go
def test_it_grades_without_isolation_too(tmp_path, name, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election"])
    files = submitted(tmp_path, {name: GO_STARTER if name == "raft.go" else ""})
    grade = grade_project_part(files, "elections", 1, Sandbox(None), replay=False).grade
    assert ("must define" if name == "raft.py" else "first-election") in grade.first_difference

"""Without isolation, as on Windows and macOS, a submission gets the outcome that the sandbox gives.

On Linux, these tests take away what Windows lacks. `make windows-check` runs them under Wine.
"""

import os
import re
import select
import subprocess

import pytest
from helpers.classes import write_files
from helpers.example_class import GRANTS_TWICE, VOTES_ONCE
from helpers.paths import PLAIN_RAFT

from raftcore import RuleError
from raftcore.course import EXERCISES
from raftcore.course.project import load_raft
from raftcore.course.project.parts import Part
from raftcore.course.submissions import project_grading, sandbox_process
from raftcore.course.submissions import sandbox as sandbox_module
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.project_grading import grade_project_part
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.nodes import Etcd, Program

PLAIN = PLAIN_RAFT.read_text(encoding="utf-8")
NO_SIGNALS = "import signal\nfor name in 'SIGPROF', 'setitimer': vars(signal).pop(name, None)"
LIMIT_S = 4
"""More processor time than a submission needs to start."""

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("_fewer_runs")]


@pytest.fixture(autouse=True)
def _as_on_windows(monkeypatch):
    monkeypatch.setattr("platform.system", lambda: "Windows")
    monkeypatch.delattr(select, "poll", raising=False)
    monkeypatch.delattr(os, "killpg", raising=False)
    if os.name == "posix":
        monkeypatch.setenv("PATH", "")  # neither sh nor env
    monkeypatch.setattr(Part, "scenarios", ["first-election"])


def files_of(folder, texts):
    write_files(folder, texts)
    return tuple(folder / name for name in texts)


def project_grade(folder, texts):
    sandbox = Sandbox.find(allow_unisolated=True)
    return grade_project_part(files_of(folder, texts), "elections", 1, sandbox, replay=False).grade


def exercise_grade(folder, text, **limits):
    sandbox = Sandbox.find(allow_unisolated=True).with_limits(**limits)
    files = files_of(folder, {"01.py": text})
    return grade_exercise(files, EXERCISES["01"], sandbox, replay=False).grade


def with_timer(*lines):
    body = "".join(f"        {line}\n" for line in (*lines, "super().on_timer(name)"))
    return f"{NO_SIGNALS}\n{PLAIN}\nclass Raft(PlainRaft):\n    def on_timer(self, name):\n{body}"


def test_isolation_stays_the_default():
    with pytest.raises(GraderError, match=r"WSL.*--no-isolation"):
        Sandbox.find()


def test_an_exercise_is_graded(tmp_path):
    assert exercise_grade(tmp_path, VOTES_ONCE).points == 20
    assert 0 < exercise_grade(tmp_path, GRANTS_TWICE).points < 20


def test_a_raft_in_a_package_that_prints_much_gets_all_points(tmp_path):
    texts = {
        "raft.py": "from mine.votes import Raft",
        "mine/votes.py": with_timer("print('ö→' * 9_000)", "self.stop_timer('x' * 70_000)"),
    }
    grade = project_grade(tmp_path, texts)
    assert grade.points == grade.max_points, grade


@pytest.mark.parametrize(
    "loop",
    [
        ["while True: pass"],
        ["while True:", "    try:", "        while True: pass", "    except: pass"],
    ],
)
def test_an_endless_loop_of_a_raft_is_reported_with_its_line(loop, tmp_path):
    text = with_timer(*loop)
    line = text[: text.index("while True: pass")].count("\n") + 1
    grade = project_grade(tmp_path, {"raft.py": text})
    assert grade.points == 0
    assert re.search(f"has not returned.*line {line} of raft.py", grade.first_difference)


def test_a_loop_that_python_can_not_stop_uses_up_the_processor_time(tmp_path, monkeypatch):
    monkeypatch.setattr(project_grading, "SERVER_S", LIMIT_S)
    monkeypatch.setattr(sandbox_process, "WAITING", 50)
    loop = "sum(range(10**13))"
    function = f"def answer_request_vote(me, request):\n    return {loop}"
    for grade in (
        project_grade(tmp_path, {"raft.py": with_timer(loop)}),
        exercise_grade(tmp_path, function, processor_s=LIMIT_S),
    ):
        assert grade.points == 0
        assert f"{LIMIT_S} s of processor time" in grade.first_difference


def test_short_steps_are_not_an_endless_loop_but_add_up_as_processor_time(tmp_path, monkeypatch):
    monkeypatch.setattr(project_grading, "SERVER_S", LIMIT_S)
    monkeypatch.setattr(sandbox_process, "WAITING", 50)
    text = with_timer(
        "import time",
        "end_s = time.process_time() + 0.3",
        "while time.process_time() < end_s: pass",
        "self.set_timer(name, 1)",
        "return",
    )
    grade = project_grade(tmp_path, {"raft.py": text})
    assert f"{LIMIT_S} s of processor time" in grade.first_difference


def test_each_server_has_an_empty_folder_that_ends_with_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    text = f"import io\nio.open('raft.log', 'x').close()\n{PLAIN}"
    grade = project_grade(tmp_path, {"raft.py": text})
    assert grade.points == grade.max_points, grade
    assert not list(tmp_path.rglob("raft.log"))


def test_sleep_is_not_processor_time(tmp_path, monkeypatch):
    monkeypatch.setattr(sandbox_process, "WAITING", 50)
    sleep = f"time.sleep({LIMIT_S + 1})"
    waits = f"import time\ndef answer_request_vote(me, request, _={sleep}):\n    return 1"
    grade = exercise_grade(tmp_path, waits, processor_s=LIMIT_S)
    assert "processor time" not in grade.first_difference
    assert "RequestVoteReply" in grade.first_difference


def test_a_submission_ends_by_itself_if_the_grader_is_gone(tmp_path, monkeypatch):
    write_files(tmp_path, {"loops/__init__.py": "def main(): sum(range(10**13))"})
    monkeypatch.setattr(sandbox_module, "WHOLE_S", 1)
    command = Sandbox(None).python("loops", packages=[tmp_path / "loops"])
    environment = os.environ | command.environment
    process = subprocess.run(command.words, env=environment, capture_output=True, check=False)
    assert b"Timeout" in process.stderr


def test_a_raft_in_another_language_is_refused_with_the_systems_that_it_needs(tmp_path):
    texts = {"raft.go": "package main\ntype Raft struct{}"}
    with pytest.raises(GraderError, match="Linux, macOS or WSL"):
        project_grade(tmp_path, texts)
    for start in (lambda: load_raft(tmp_path / "raft.go"), Program(["raft"]), Etcd):
        with pytest.raises(RuleError, match="Linux, macOS or WSL"):
            start()

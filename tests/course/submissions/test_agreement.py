"""The notebook and the teacher's command give the same points, with the same sentence."""

import builtins
import json
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.needs import needs_go
from helpers.sandboxes import real_sandbox
from solutions import project_part_1
from solutions.exercises import IMPORTS, sources

from raftcore import RuleError
from raftcore.cli.main import main
from raftcore.course import EXERCISES, grade_project, load_raft
from raftcore.course.project.parts import Part
from raftcore.course.project.project_files import STARTERS
from raftcore.course.submissions.exercise_grading import grade_exercise
from raftcore.course.submissions.project_grading import grade_project_part

pytestmark = pytest.mark.slow

RAFT = Path(project_part_1.__file__).read_text(encoding="utf-8")
GO = (STARTERS / "raft.go").read_text(encoding="utf-8")
VOTE = f"{IMPORTS}\n{next(sources('01', 'RIGHT'))[1]}".replace("answer_request_vote", "right")


def written(folder: Path, texts: dict) -> tuple[Path, ...]:
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    return tuple(folder / name for name in texts)


def at_start(code: str) -> str:
    method = f"def on_start(self, saved):\n        {code}\n        super().on_start(saved)"
    return f"{RAFT}\nclass Raft(Raft):\n    seen = []\n    {method}\n"


def agreed(folder: Path, texts: dict) -> tuple[int, str]:
    files = written(folder, texts)
    teacher = grade_project_part(files, "elections", 1, real_sandbox(), replay=False)
    try:
        report = grade_project(load_raft(files[0]), "elections", 1, cores=1)
        seen = report.points, report.first_difference
    except RuleError as error:
        seen = 0, str(error)
        assert teacher.is_refused or not teacher.counted
    assert seen == (teacher.grade.points, teacher.grade.first_difference)
    return seen


REFUSED = {
    "raftcore.Cluster": {"raft.py": f"from raftcore import Cluster\n{RAFT}"},
    "raftcore.consensus": {"raft.py": f"import raftcore.consensus.election\n{RAFT}"},
    "PySyncObj": {"raft.py": "from raftcore.nodes import PySyncObj as Raft"},
    "attribute 'Config'": {"raft.py": f"import raftcore; raftcore.Config\n{RAFT}"},
    "numpy": {"raft.py": at_start("import numpy")},
    "line 1 of log.py": {"raft.py": f"import log\n{RAFT}", "log.py": "import pandas"},
    "'Lgo' from 'log'": {"raft.py": "from log import Lgo", "log.py": "class Log: pass"},
    "import above": {"a/raft.py": "import sys; import above", "above.py": ""},
    "import large": {"raft.py": "import large", "large.py": "#" * (2 << 20)},
    "1 MB": {"raft.py": RAFT + "#" * (1 << 20)},
    "neither": {"mine.py": "from raftcore.nodes import Node as N\nclass Mine(N): pass"},
    "syntax error": {"raft.py": "def f(:"},
    "must define": {"raft.py": "x = 1"},
    "does not define": {"raft.py": RAFT.replace("def report", "def state")},
    "SystemExit": {"raft.py": "import sys; sys.exit(0)"},
    "is_opaque": {"raft.py": f"{RAFT}\nRaft.is_opaque = True"},
    "open files": {"raft.py": at_start("open('timeouts.txt')"), "timeouts.txt": ""},
    "display": {"raft.py": at_start("display(saved)")},
    "IndexError": {"raft.py": at_start("self.seen.append(1); self.id == 'S1' or self.seen[1]")},
}


@pytest.mark.parametrize("said", REFUSED)
def test_both_refuse_a_raft_in_python(said, tmp_path, monkeypatch):
    monkeypatch.setattr(builtins, "display", print, raising=False)  # as IPython does
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    points, sentence = agreed(tmp_path, REFUSED[said])
    assert points == 0
    assert said in sentence


def test_both_accept_an_unusual_raft_whose_servers_share_no_variable(tmp_path, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", ["first-election", "lost-leader", "idle-messages"])
    start = "import parts.log; print('é'); self.seen += [parts.log.ONCE.pop()]; [_] = self.seen"
    start += "; breakpoint(); import pdb; pdb.Pdb().set_trace()"
    texts = {
        "raft (1).py": "\ufefffrom raftcore import RequestVoteReply, Set\n"
        + at_start(start).replace("Raft", "Mine")
        + "try: import numpy\nexcept ImportError: pass\n"
        + "if __name__ == '__main__': from raftcore import Cluster",
        "parts/log.py": "from . import item\nONCE = [item.Item(1)]",
        "parts/item.py": "from dataclasses import *\n@dataclass\nclass Item: term: 'int'",
    }
    assert agreed(tmp_path, texts) == (20, "")
    assert grade_project(load_raft(tmp_path / "raft (1).py"), "elections", cores=2).points == 20


@pytest.mark.parametrize(
    "code, said",
    [
        ("var x int = y", "undefined: y"),
        ('import _ "embed"\n//go:embed secret.txt\nvar s string', "no matching files"),
        ('import "C"', "undefined: x"),
        ('import _ "mine/log"', "mine/log"),
        ('import _ "go.etcd.io/etcd/raft"', "go.etcd.io/etcd/raft"),
    ],
)
@needs_go
def test_both_refuse_a_raft_in_go(code, said, tmp_path):
    beside = {"secret.txt": "", "go.mod": "module mine", "log/log.go": "package log"}
    texts = {"raft.go": f"{GO}\nvar _ = x", "more.go": f"package main\n{code}", **beside}
    assert said in agreed(tmp_path, texts)[1]


NOTEBOOK = """
import json, sys
from IPython import InteractiveShell
from raftcore.course.grading import cluster_runs
cluster_runs.RANDOM_RUNS = (2, 2)
shell = InteractiveShell.instance()
for cell in sys.argv[1:]:
    shell.run_cell(cell, store_history=True).raise_error()
report = shell.user_ns["report"]
print(json.dumps([report.points, report.first_difference]))
"""


@pytest.mark.parametrize(
    "cell, given, points",
    [
        ("import numpy\ndef mine(*a): return numpy and right(*a)", "mine", 0),
        ("def mine(*a): import IPython; return right(*a)", "mine", 0),
        ("pass", "lambda *a: right(*a)", 0),
        ("%pwd\nimport numpy\nimport own\ndef mine(*a): return own.YES and right(*a)", "mine", 20),
    ],
)
def test_both_give_an_exercise_the_same_points(cell, given, points, tmp_path, monkeypatch):
    monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 2))
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    call = f"from raftcore.course import grade\nreport = grade(answer_request_vote={given})"
    cells = [{"cell_type": "code", "source": text} for text in (VOTE, cell, call)]
    files = written(tmp_path, {"01.ipynb": json.dumps({"cells": cells}), "own.py": "YES = True"})
    teacher = grade_exercise(files, EXERCISES["01"], real_sandbox(), replay=False).grade
    seen = subprocess.check_output([sys.executable, "-c", NOTEBOOK, VOTE, cell, call], cwd=tmp_path)
    assert json.loads(seen) == [teacher.points, teacher.first_difference]
    assert teacher.points == points


@pytest.fixture
def command(tmp_path, monkeypatch) -> list[str]:
    work = '[[assignments]]\nname = "a"\nexercises = ["01"]\nproject = ["elections"]'
    texts = {
        "course.toml": f'roster = "roster.csv"\n{work}',
        "roster.csv": "ID,Name\n7,Ada Lovelace",
        "submitted/7/raft.py": "import pandas",
        "submitted/7/vote.py": "import numpy\ndef answer_request_vote(me, ask): return numpy",
    }
    written(tmp_path, texts)
    monkeypatch.chdir(tmp_path)
    return ["grade", "submitted", "--course", "course.toml", "--cores", "1"]


def test_each_file_that_could_not_be_loaded_is_listed_with_the_name(command, capsys):
    real_sandbox()
    assert main(command) == 0
    [note] = (line for line in capsys.readouterr().err.splitlines() if "Ada Love" in line)
    assert "numpy" in note
    assert "pandas" in note


ELSEWHERE = """
import os, platform, signal, subprocess, sys
platform.system = lambda: sys.argv[1]
sys.modules.update(dict.fromkeys(["fcntl", "resource", "termios", "pwd", "grp"]))
for name in ("SIGKILL", "SIGPROF", "setitimer", "killpg", "getuid", "O_NOFOLLOW"):
    vars(os).pop(name, None), vars(signal).pop(name, None)
from raftcore.cli.main import main
sys.exit(main(sys.argv[2:]))
"""


@pytest.mark.parametrize(
    "system, options, step",
    [("Darwin", [], "limactl"), ("Windows", [], "wsl")],
)
def test_a_teacher_without_linux_is_told_what_to_do(command, system, options, step):
    words = [sys.executable, "-c", ELSEWHERE, system, *command, *options]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stderr
    assert step in done.stderr
    assert "apt" not in done.stderr

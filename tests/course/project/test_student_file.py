"""`load_raft` uses a student's file as it is now, and its errors name the line."""

import gc
import linecache
import logging
import shutil
import sys
import traceback
from pathlib import Path
from random import Random

import pytest
from helpers.needs import needs_go
from solutions import project_part_1

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.course import grade_project, load_raft
from raftcore.errors import ConfigError, RuleError
from raftcore.workers import pack

GO_START = "r.role = Follower"


@pytest.fixture
def python_file(tmp_path: Path) -> Path:
    return Path(shutil.copy(LABS / "project" / "raft.py", tmp_path))


@pytest.fixture
def go_file(tmp_path: Path) -> Path:
    for name in ("raft.go", "protocol.go"):
        shutil.copy(LABS / "project" / name, tmp_path)
    return tmp_path / "raft.go"


def edit(file: Path, old: str, new: str) -> int:
    """Returns the number of the line."""
    before, found, after = file.read_text(encoding="utf-8").partition(old)
    assert found
    file.write_text(before + new + after, encoding="utf-8")
    return before.count("\n") + 1


def printed_by(node) -> set[str]:
    with Cluster(size=1, node=node) as cluster:
        return set(cluster.recording.printed["text"])


def test_in_a_browser_the_advice_for_a_missing_file_needs_no_terminal(tmp_path: Path):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "platform", "emscripten")
        with pytest.raises(ConfigError, match=r"raft\.py.*service worker.*https") as raised:
            load_raft(tmp_path / "raft.py")
    assert "`raft-lab`" not in str(raised.value)


def test_each_call_reads_the_python_file_again(python_file: Path):
    edit(python_file, "self.log = []", "self.log = []; print('one')")
    first = load_raft(python_file)
    edit(python_file, "'one'", "'two'")
    assert (printed_by(load_raft(python_file)), printed_by(first)) == ({"two"}, {"one"})


@pytest.mark.slow
def test_workers_get_the_class_as_it_was_loaded(python_file: Path):
    shutil.copy(project_part_1.__file__, python_file)
    node = load_raft(python_file)
    python_file.unlink()
    assert pack(node)
    assert grade_project(node, "elections", cores=2).points == 20


def test_errors_of_python_name_the_line(python_file: Path):
    line = edit(python_file, "self.log = []", "self.log = lgo")
    with pytest.raises(RuleError, match=f"NameError.*line {line} of .*raft.py"):
        Cluster(node=load_raft(python_file))
    edit(python_file, "lgo", "]")
    with pytest.raises(RuleError, match=f"raft.py, line {line}"):
        load_raft(python_file)


def test_a_wrong_file_is_refused(python_file: Path):
    edit(python_file, "class Raft(Node)", "class Raft")
    with pytest.raises(RuleError, match=r"raft.py must define `class Raft\(Node\)`"):
        load_raft(python_file)
    with pytest.raises(ConfigError, match=r"there is no file .*other\.py"):
        load_raft(python_file.with_name("other.py"))
    with pytest.raises(ConfigError, match=r'such as "raft\.py"'):
        load_raft("go")


@pytest.mark.slow
@needs_go
def test_the_go_starter_gets_nothing_and_each_call_builds_it_again(go_file: Path):
    first = load_raft(go_file)
    edit(go_file, "package main\n", 'package main\nimport "fmt"\n')
    edit(go_file, GO_START, f'{GO_START}; fmt.Println("I am", r.ID)')
    assert (printed_by(load_raft(go_file)), printed_by(first)) == ({"I am S1"}, set())
    report = grade_project(first, "elections", cores=2)
    assert report.points == 0
    assert "there is no leader" in report.first_difference


@pytest.mark.slow
@needs_go
def test_a_built_program_is_deleted_with_its_node(go_file: Path):
    built = Path(load_raft(go_file).command[0])
    gc.collect()
    assert not built.parent.exists()


@pytest.mark.slow
@needs_go
def test_errors_of_go_name_the_line(go_file: Path):
    line = edit(go_file, GO_START, "r.currentTerm = r.log[3].Term")
    with pytest.raises(RuleError, match=rf"`panic: [^`]*with length 0 \(raft.go:{line}\)`"):
        Cluster(node=load_raft(go_file))
    edit(go_file, "r.log[3]", "lgo")
    with pytest.raises(RuleError, match=rf"raft.go:{line}:\d+: undefined: lgo"):
        load_raft(go_file)


def test_a_logger_does_not_get_a_handler_for_each_server(python_file: Path) -> None:
    setup = "import logging\nlogging.getLogger('mine').addHandler(logging.NullHandler())\n"
    edit(python_file, "class Raft(", f"{setup}class Raft(")
    Cluster(size=3, node=load_raft(python_file)).close()
    assert len(logging.getLogger("mine").handlers) == 1


def test_a_traceback_shows_the_line_as_it_was_loaded(python_file: Path):
    python_file.write_text(
        "from raftcore.nodes import Node\n"
        "class Raft(Node):\n"
        "    def divide(self):\n"
        "        return 1 / 0\n"
    )
    node = load_raft(python_file)
    python_file.unlink()
    with pytest.raises(ZeroDivisionError) as raised:
        node.divide(None)
    assert traceback.extract_tb(raised.tb)[-1].line == "return 1 / 0"


def test_a_loaded_node_may_have_a_breakpoint(python_file: Path, monkeypatch):
    monkeypatch.setattr(sys, "breakpointhook", lambda: print("stopped"))
    edit(python_file, "self.log = []", "self.log = []; breakpoint()")
    assert printed_by(load_raft(python_file)) == {"stopped"}


@pytest.mark.parametrize("seed", range(12))
def test_tracebacks_have_the_files_lines_however_it_was_saved(python_file: Path, seed: int):
    random = Random(seed)
    lines = python_file.read_text(encoding="utf-8").split("\n")[:-1]
    # Python ends no line at these, but `str.splitlines` does.
    lines.insert(0, "# one" + random.choice(" \f\v\x1c\x85\u2028") + "two")
    python_file.write_text(
        "\n".join(lines) + "\n",
        encoding=random.choice(["utf-8", "utf-8-sig"]),
        newline=random.choice(["\n", "\r\n", "\r"]),
    )
    load_raft(python_file)
    assert linecache.getlines(python_file.name) == [f"{line}\n" for line in lines]

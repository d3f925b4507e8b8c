"""Builds a node from a student's own file, as that file is now. Nothing here isolates it."""

import runpy
import shutil
import subprocess
import sys
import tempfile
import weakref
from pathlib import Path

from raftcore.custom_rules.python_node import NodeType
from raftcore.nodes import Node, Program
from raftcore.vocabulary.errors import ConfigError, RuleError
from raftcore.vocabulary.keywords import short_repr


def load_raft(file: str | Path) -> NodeType:
    """The class `Raft` of a Python file, or the program of a Go file and `protocol.go` beside it.

    Each call reads the file again, and a later change of the file does not change the node.
    Raises ConfigError for a missing file, RuleError if there is no such class or Go can't build the
    program, and whatever the Python file raises.
    """
    if not str(file).endswith((".py", ".go")):
        raise ConfigError(f'{short_repr(file)} must be a file such as "raft.py" or "raft.go"')
    path = Path(file).absolute()
    if not path.is_file():
        raise ConfigError(f"there is no file {path}; {_missing_file_advice()}")
    return _build_go(path) if path.suffix == ".go" else _load_python(path)


def _missing_file_advice() -> str:
    if sys.platform == "emscripten":
        return (
            "if the file browser lists it, this page lacks the service worker through which Python "
            "reads files. Open the site with https, in a window that is not private"
        )
    return "`raft-lab` restores missing starters each time that it starts"


def _load_python(path: Path) -> type[Node]:
    """No module keeps the class, so worker processes get its code, and do not read the file."""
    node = runpy.run_path(str(path), run_name=path.stem).get("Raft")
    if not (isinstance(node, type) and issubclass(node, Node)):
        raise RuleError(f"{path.name} must define `class Raft(Node)`")
    return node


def _build_go(path: Path) -> Program:
    if not (go := shutil.which("go")):
        raise RuleError(f"{path.name} needs Go 1.19 or newer, and the command `go` was not found")
    built = Path(tempfile.mkdtemp(prefix="raft-lab-"), "raft")
    program = Program([built])
    program.title = path.name
    weakref.finalize(program, shutil.rmtree, built.parent, ignore_errors=True)
    done = subprocess.run(  # noqa: S603  the user's own source
        # with short paths, the sentence about a fatal error has more room for its line
        [go, "build", "-trimpath", "-o", built, path.name, "protocol.go"],
        cwd=path.parent,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        said = done.stderr.removeprefix("# command-line-arguments\n").strip()
        raise RuleError(f"Go can't build {path.name}:\n{said}")
    return program

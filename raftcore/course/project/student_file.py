"""Loads a student's Raft from a Python or Go file, in this process and without a sandbox."""

import linecache
import logging
import os
import re
import shutil
import subprocess
import sys
import tempfile
import weakref
from collections.abc import MutableMapping
from io import StringIO
from pathlib import Path

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.course.project.project_files import NO_RAFT, decode_source, is_raft, read_sources
from raftcore.course.project.python_loader import STEP_S, load_node
from raftcore.errors import ConfigError, RuleError
from raftcore.nodes import Node, Program
from raftcore.nodes.go_program import GO_SETTINGS
from raftcore.nodes.program import why_no_programs
from raftcore.user_code.common.node_plugin import NodeType
from raftcore.user_code.common.timeout import limited

_ORIGINS: MutableMapping[NodeType, tuple[Path, dict[str, bytes]]] = weakref.WeakKeyDictionary()
"""The main file of each loaded Raft, and what its files contained when it was loaded."""


@public_function
def load_raft(file: str | Path) -> NodeType:
    """Load a student's Raft from a file, for `Cluster(node=…)` or `grade_project`.

    Each call reads the file again; later edits don't affect the returned node. As in the teacher's
    grading, each server has its own global and class variables, and can import only the standard
    library, `raftcore.nodes` and the files beside it.

    Args:
        file: A Python file with a class `Raft`, or a Go file with `protocol.go` beside it.

    Raises:
        ConfigError: The file is missing, or is not a Python or Go file.
        RuleError: The file can't be loaded, so it would get no points.
    """
    if not str(file).endswith((".py", ".go")):
        raise ConfigError(f'{short_repr(file)} must be a file such as "raft.py" or "raft.go"')
    path = Path(file).absolute()
    if not path.is_file():
        raise ConfigError(f"there is no file {path}; {_missing_file_advice()}")
    if not is_raft(path):
        raise RuleError(NO_RAFT)
    load = _build_go if path.suffix == ".go" else _load_python
    sources = read_sources(path)
    node = load(path.name, sources)
    _ORIGINS[node] = path, sources
    return node


def edit_notice(node: NodeType) -> str:
    """A line that says that the node's files have been edited since `load_raft`, or ""."""
    if node not in _ORIGINS:
        return ""
    path, sources = _ORIGINS[node]
    if not path.is_file() or read_sources(path) == sources:
        return ""
    return f"{path.name} has changed, but this replay runs the old code. Grade it again.\n"


def _missing_file_advice() -> str:
    if sys.platform == "emscripten":
        return (
            "if the file browser lists it, this page lacks the service worker through which Python "
            "reads files. Open the site with https, in a window that is not private"
        )
    return "`raft-lab` restores missing starters each time that it starts"


def _load_python(main: str, sources: dict[str, bytes]) -> type[Node]:
    """Load the Raft's class from the text of its files.

    The class belongs to no importable module. So it is pickled with its code, and worker processes
    don't reread a file that may have been edited since.
    """
    for name, text in sources.items():  # for tracebacks
        lines = StringIO(decode_source(text)).readlines()
        linecache.cache[name] = (len(text), None, lines, name)
    node: type[Node] = limited(load_node, STEP_S, main)(main, sources)

    def new_server(node_class: type[Node]) -> Node:
        """Reload the class, so that servers share no variables and a crash loses them all."""
        if node_class is not node:  # a subclass is instantiated as usual
            return object.__new__(node_class)
        reloaded_class = _load_again(main, sources)
        return reloaded_class()

    node.__new__ = staticmethod(new_server)  # type: ignore[assignment, method-assign]
    return node


def _load_again(main: str, sources: dict[str, bytes]) -> type[Node]:
    """Reload the class, discarding new log handlers, which would repeat every line."""
    loggers = (logging.root, *logging.root.manager.loggerDict.values())
    previous_handlers = {
        logger: logger.handlers[:] for logger in loggers if isinstance(logger, logging.Logger)
    }
    node: type[Node] = load_node(main, sources)
    for logger, handlers in previous_handlers.items():
        logger.handlers = handlers
    return node


def _build_go(main: str, sources: dict[str, bytes]) -> Program:
    if problem := why_no_programs():
        raise RuleError(f"{main} can't be started. {problem}")
    if not (go := shutil.which("go")):
        raise RuleError(f"{main} needs Go 1.19 or newer, and the command `go` was not found")
    executable = Path(tempfile.mkdtemp(prefix="raft-lab-"), "raft")
    program = Program([executable])
    program.title = main
    weakref.finalize(program, shutil.rmtree, executable.parent, ignore_errors=True)
    for name, text in sources.items():
        executable.with_name(name).write_bytes(text)
    build = subprocess.run(  # noqa: S603  the user's own source
        [go, "build", "-o", executable, *(f"./{name}" for name in sorted(sources))],
        cwd=executable.parent,
        env=os.environ | GO_SETTINGS,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if build.returncode:
        raise go_error(main, build.stderr)
    return program


def go_error(main: str, compiler_output: str) -> RuleError:
    """Convert the compiler's output to an error, without Go's heading and telemetry warning."""
    compiler_output = re.sub(
        r"(?m)^(# command-line-arguments|failed to start telemetry).*\n", "", compiler_output
    )
    return RuleError(f"Go can't build {main}: {compiler_output.strip()}")

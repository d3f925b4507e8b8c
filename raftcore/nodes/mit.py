"""A solution of the Raft lab of MIT's course 6.5840 (formerly 6.824) as a node.

A copy of the student's package is built with stand-ins for the course's packages, which are in
go/mit. Only the imports of the copy are changed.
"""

import os
import re
import shutil
import signal
import tempfile
import warnings
import weakref
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.errors import ConfigError, RuleError
from raftcore.nodes.errors import EMPTY_SNAPSHOT, node_error, timeout_error
from raftcore.nodes.figure2.trial import Recognition, recognise
from raftcore.nodes.go_program import SOURCE, GoProgram, read_sources
from raftcore.nodes.message_format import quoted
from raftcore.nodes.program import ProgramProcess
from raftcore.nodes.protocol import AnyOutput, Input, OnMessage, OnSnapshot, OpaqueOutput
from raftcore.vocabulary.messages import Opaque

STAND_INS = ("labrpc", "labgob", "tester1")
RAFT_FOLDERS = ("", "raft1", "raft", "src/raft1", "src/raft")
"""Where raft.go may be, below the given folder."""

OLDEST_GO = 21
"""The stand-ins need Go 1.21 or later.

Code for an older Go is built as 1.21, which is safe because loop variables changed only in 1.22.
"""

_PERSISTER = b'package raft\n\nimport "mit/tester1"\n\ntype Persister = tester.Persister\n'
_NOT_IN_COURSE_PERSISTER = re.compile(
    rb"^\s*(if|for|switch)\b|^func \([^)]*\) (?!(Copy|Checkpoint|Read(RaftState|Snapshot)"
    rb"|(RaftState|Snapshot)Size|Save(RaftState|StateAndSnapshot)?)\()",
    re.MULTILINE,
)
"""Matches a branch, a loop or an added method, which show that a student changed the persister.

The course's own persister has never had any of them.
"""

_SERVICE_PANICS = "applyCh has ", "the persister has "
"""The prefixes of the panics with which go/mit/node/main.go rejects the Raft's output."""

# import ( … ) over several lines, or import "fmt"
_IMPORTS = re.compile(rb"^import\s*\((?s:.*?)^\)|^import\b.*", re.MULTILINE)
# raft/raft.go in a compiler message such as "raft/raft.go:12:5: undefined: x"
_GO_FILE = re.compile(r"(?<!\S)\S+\.go(?=:)")
# Go's advice to download a package. _UNAVAILABLE replaces it.
_GO_GET = re.compile(r"no required module provides package (\S+); to add it:\s+go get \S+")
_UNAVAILABLE = (
    r"remove the import of \1. The lab builds only with Go's standard library and your own "
    "packages, whatever go.mod lists"
)
# "6.824/labrpc" outside a comment. The group is the prefix, here 6.824/
_LABRPC = re.compile(rb'^[^/\n]*"([^"\n]*)labrpc"', re.MULTILINE)


@public_class
class MitRaft(GoProgram):
    """Your unchanged Raft of MIT's 6.5840 or 6.824: `Cluster(node=MitRaft("~/6.5840"))`.

    This builds the code as it is now, so call it again after an edit. The code runs with your
    privileges, in a temporary folder. See docs/your_raft/mit.md.

    Args:
        path: The repository, its folder src, the folder raft or raft1, or the file raft.go.

    Raises:
        ConfigError: The path does not lead to the course's Raft.
        RuleError: Go is missing, or the code does not compile.
    """

    __all__ = (*GoProgram.__all__, "recognition")

    package: Path
    own_paths: dict[str, Path]
    recognition: Recognition

    def __init__(self, path: str | Path) -> None:
        self.package = _find_package(path)
        _warn_of_changed_persister(self.package)
        super().__init__(f"{self.package.name}/raft.go", "mit/node")
        self.is_opaque = True
        self.own_paths = {}
        """The student's files, by their paths in the module that is built."""
        self.folder = Path(tempfile.mkdtemp(prefix="raft-lab-"))
        weakref.finalize(self, shutil.rmtree, self.folder, ignore_errors=True)
        self.command = [str(self.folder / "node")]  # the cache would grow with every edit
        try:
            self.build()
        except RuleError as error:
            report = _GO_GET.sub(_UNAVAILABLE, str(error))
            raise RuleError(_with_student_paths(report, self)) from None
        self.recognition = recognise(self)
        """Print it to see whether the lab can read this Raft's log and messages, or why not."""

    def __repr__(self) -> str:
        return f"MitRaft({str(self.package)!r})"

    def __call__(self) -> ProgramProcess:
        return _MitProcess(self)

    def sources(self) -> dict[str, bytes]:
        """The stand-ins, the student's package, and the student's packages that it imports."""
        files = read_sources(SOURCE / "mit", "mit") | {"mit/go.mod": _go_mod(self.package)}
        code = b"\n".join(file.read_bytes() for file in _go_files(self.package))
        if not (labrpc := _LABRPC.search(code)):
            raise ConfigError(f"{self.package} is not the course's Raft: it does not import labrpc")
        if b'tester1"' in code:  # newer courses keep the persister in the package tester1
            tester_files = ["server.go", "test.go", "proxy.go"]
        else:
            tester_files = ["config.go", "persister.go"]
            files["mit/raft/persister.go"] = _PERSISTER
        student_files = self._read_package("raft", self.package, labrpc[1].decode(), tester_files)
        if not any(b'"crypto/rand"' in text for text in student_files.values()):
            del files["mit/labrpc/crypto.go"]
        return files | student_files

    def _read_package(
        self, name: str, folder: Path, prefix: str, excluded_files: list[str]
    ) -> dict[str, bytes]:
        """Read a package and the student's packages that it imports, with rewritten imports.

        `prefix` starts the import paths of the student's module: "6.824/" in "6.824/labrpc".
        """
        files: dict[str, bytes] = {}

        def redirect(literal: re.Match[bytes]) -> bytes:
            """Rewrite one quoted import path, and read the student's package that it names."""
            path = os.fsdecode(literal[1])
            package_name = path.removeprefix(prefix)
            if package_name not in STAND_INS:
                helper = self.package.parent / package_name
                if not path.startswith(prefix) or not helper.is_dir():
                    return literal[0]
                is_read = any(file.parent == helper for file in self.own_paths.values())
                if not is_read:
                    files.update(self._read_package(package_name, helper, prefix, []))
            return f'"mit/{package_name}"'.encode()

        for file in _go_files(folder):
            if file.name not in excluded_files:
                self.own_paths[f"{name}/{file.name}"] = file
                files[f"mit/{name}/{file.name}"] = _IMPORTS.sub(
                    lambda imports: re.sub(rb'"([^"\n]+)"', redirect, imports[0]), file.read_bytes()
                )
        return files


class _MitProcess(ProgramProcess):
    """A process whose errors point to the line where the student's code panicked or loops."""

    def __init__(self, raft: MitRaft) -> None:
        super().__init__(raft.command, raft.folder, raft.title, raft.timeout_s, is_opaque=True)
        self._raft = raft  # keeps the temporary folder alive for as long as the process
        self._last_empty_message: OnMessage | None = None
        """The last message with an empty byte slice. A snapshot may be applied many steps later."""

    def step(self, node_input: Input) -> AnyOutput:
        if isinstance(node_input, OnMessage) and _has_empty_bytes(node_input.message):
            self._last_empty_message = node_input
        return super().step(node_input)

    def describe(self, value: Input | AnyOutput) -> str:
        """Format a value as JSON, without the stand-ins' keys."""
        if isinstance(value, OnMessage) and isinstance(value.message, Opaque):
            value = replace(value, message=_without_lab_keys(value.message))
        elif isinstance(value, OpaqueOutput) and value.send:
            sends = [replace(send, message=_without_lab_keys(send.message)) for send in value.send]
            value = replace(value, send=sends)
        return super().describe(value)

    def input_name(self, node_input: Input, /) -> str:
        if isinstance(node_input, OnSnapshot):
            index = node_input.snapshot.last_included_index
            return f"the service's snapshot for the call Snapshot({index}, …)"
        return ""

    def _timeout_error(self, answer: bytearray) -> RuleError:
        self._process.send_signal(signal.SIGQUIT)  # Go prints its stacks, and exits
        stacks = self._stacks(self._last_printed())
        place = _innermost_calls(stacks[0]) if stacks else "an unknown line"
        self._drop_printed_from("SIGQUIT: quit")
        return timeout_error(
            f"{self.title} has run for {self._timeout_s:g} s without waiting, at {place}. "
            "Simulated time passes only while all goroutines wait, so each loop must sleep, or "
            "wait for a channel or a sync.Cond",
            self.title,
        )

    def _exit_error(self) -> RuleError:
        printed = self._last_printed()
        place = ""
        line = ""
        if panic := re.search(r"(?:panic|fatal error): (.*)", printed):
            if panic[1].startswith(_SERVICE_PANICS):
                self._drop_printed_from(panic[0])
                return self._service_error(panic[1])
            stacks = self._stacks(printed[panic.start() :])
            problem = f"panicked: {panic[1]}"
            if panic[1].startswith("deadlock: "):
                problem = f"is in a {_with_student_paths(panic[1], self._raft)}"
                if stacks:
                    places = sorted({_innermost_calls(stack) for stack in stacks})
                    problem += f". Goroutines wait at {'; at '.join(places)}"
                # A deadlock names many lines, and full paths would make it hard to read.
                problem = problem.replace(f" {self._raft.package.parent}{os.sep}", " ")
                self._drop_printed_from(panic[0])
            elif stacks:
                place = _innermost_calls(stacks[0])
                line = stacks[0][0]
                problem += f", at {place}"
        else:  # as after log.Fatal
            last_line = printed.strip().rpartition("\n")[2]
            problem = f"exited after it printed `{last_line}`" if last_line else "exited"
        error = node_error(f"{self.title} {problem}", f"{self.title} exits")
        error.place = place
        error.line = line
        return error

    def _service_error(self, problem: str) -> RuleError:
        """The error for something that the lab's service has rejected."""
        if not problem.startswith("applyCh has a snapshot of 0 bytes"):
            return node_error(f"{self.title}: {problem}")
        sentence = f"{self.title} put a snapshot of 0 bytes on applyCh"
        if arrival := self._last_empty_message:
            sentence += f", after {arrival.source} had sent it {quoted(arrival.message)}"
        advice = "Check that Make calls ReadSnapshot, and that each Save includes the snapshot"
        return node_error(f"{sentence}. {advice}", EMPTY_SNAPSHOT)

    def _last_printed(self) -> str:
        self._wait_for_exit()
        return self._printed.decode(errors="replace")

    def _drop_printed_from(self, start: str) -> None:
        """Keep a stack dump that the lab has caused out of the student's printed output."""
        self._printed, _, _ = self._printed.partition(start.encode())

    def _stacks(self, printed: str) -> list[list[str]]:
        """Parse a stack dump into one list of "file:line" for each goroutine, innermost first.

        Only the student's lines are kept, and goroutines without any are left out.
        """
        paths = self._raft.own_paths
        stacks = []
        for goroutine in printed.split("\n\n"):
            frames = re.findall(r"\tmit/(.+\.go):(\d+)", goroutine)
            stack = [f"{paths[file]}:{line}" for file, line in frames if file in paths]
            if stack:
                stacks.append(stack)
        return stacks


def _innermost_calls(stack: list[str]) -> str:
    """The innermost line of a goroutine, and its caller."""
    if len(stack) == 1:
        return stack[0]
    return f"{stack[0]}, called from {stack[1]}"


def _with_student_paths(text: str, raft: MitRaft) -> str:
    """Replace the paths of the built copies in this text with those of the student's files."""
    return _GO_FILE.sub(lambda file: str(raft.own_paths.get(file[0], file[0])), text)


def _has_empty_bytes(message: object) -> bool:
    """Whether a field is an empty byte slice. The stand-ins show a byte slice as its length."""
    return isinstance(message, Opaque) and "0 bytes" in message.body.values()


def _without_lab_keys(message: Opaque) -> Opaque:
    return replace(message, body=message.fields)


def _find_package(path: object) -> Path:
    if not isinstance(path, str | Path):
        raise ConfigError(f"{short_repr(path)} must be the path of your repository or of raft.go")
    location = Path(path).expanduser().resolve()
    folder = location.parent if location.suffix == ".go" and location.is_file() else location
    for place in RAFT_FOLDERS:
        if (folder / place / "raft.go").is_file():
            return folder / place
    problem = "has no raft.go" if location.is_dir() else "is neither a folder nor a Go file"
    raise ConfigError(
        f"{location} {problem}; give your repository, its folder src, the folder raft or raft1, or "
        "raft.go"
    )


def _warn_of_changed_persister(package: Path) -> None:
    for file in package / "persister.go", package.parent / "tester1" / "persister.go":
        code = file.read_bytes() if file.is_file() else b""
        if b"type Persister struct" in code and _NOT_IN_COURSE_PERSISTER.search(code):
            warnings.warn(
                f"your changes to {file} are not used: like the course's grading, the lab replaces "
                "the persister, so Save(state, nil) deletes the saved snapshot",
                stacklevel=4,
            )


def _go_files(folder: Path) -> list[Path]:
    """List a package's files. Like Go, skip tests and hidden files, such as an editor's locks."""
    return sorted(file for file in folder.glob("[!._]*.go") if not file.stem.endswith("_test"))


def _go_mod(package: Path) -> bytes:
    """A go.mod with the student's Go version, which determines the scope of loop variables."""
    candidates = (folder / "go.mod" for folder in package.parents)
    go_mod = next((file for file in candidates if file.is_file()), None)
    version = OLDEST_GO
    if go_mod and (directive := re.search(rb"(?m)^go 1\.(\d+)", go_mod.read_bytes())):
        version = max(int(directive[1]), OLDEST_GO)
    return f"module mit\ngo 1.{version}\nrequire lab v0.0.0\nreplace lab => ../lab\n".encode()

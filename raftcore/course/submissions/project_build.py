"""Prepares a submitted Raft in a temporary folder, and returns the command of one server."""

import os
import py_compile
import shutil
import subprocess
import tempfile
from functools import cache
from pathlib import Path

from raftcore._support.reprs import shortened
from raftcore.course.project.project_files import STARTERS, SubmittedRaft
from raftcore.course.project.python_loader import NODE_MODULES
from raftcore.course.project.student_file import go_error
from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.sandbox import LAB, Command, Sandbox
from raftcore.course.submissions.sandbox_process import OUT_OF_TIME, WAS_KILLED
from raftcore.nodes.go_program import GO_SETTINGS
from raftcore.nodes.program import why_no_programs

RUNNER = "raftcore.course.submissions.project_runner"

BUILD_S = 300
BUILD_DISK_BYTES = 256 << 20

GO_ENVIRONMENT = GO_SETTINGS | {"GOMAXPROCS": "1"}  # each thread counts as a process

COMPILE_ERROR_CODE = 3
BUILD_SCRIPT = f"""
export GOCACHE="$TMPDIR/cache"
cp -Rs "$1" "$GOCACHE" && cd "$2" || exit 1
"$GOROOT/bin/go" build -o "$TMPDIR/raft" ./*.go 2>"$TMPDIR/said" && exec cat "$TMPDIR/raft"
[ $? = 137 ] && echo "signal: killed" >&2
head -c 2000 "$TMPDIR/said" >&2
exit {COMPILE_ERROR_CODE}
"""
"""Builds a Go program and writes it to standard output. Exit code 137 means that Go was killed.

The script's arguments are the compiled standard library and the folder with the sources.
"""


def server_command(raft: SubmittedRaft, folder: Path, sandbox: Sandbox) -> Command:
    """Build a submission, and return the command that starts one server.

    Raises RuleError if the submission does not compile, and GraderError.
    """
    source_folder = folder / "submission"
    for name, text in raft.sources.items():
        _write(source_folder / name, text)
    if raft.main.endswith(".py"):
        interface = _copy_interface(folder / "raftcore")
        _make_readable(folder)
        arguments = source_folder / raft.main, "--greet"
        return sandbox.python(RUNNER, arguments, [source_folder], [interface])
    if problem := why_no_programs():
        raise GraderError(problem)
    program = folder / "raft"
    compiler_error = _build_go(source_folder, program, sandbox)
    if compiler_error:
        # Blame the submission only if the starter compiles.
        for name in ("raft.go", "protocol.go"):
            _write(folder / "starter" / name, (STARTERS / name).read_bytes())
        starter_error = _build_go(folder / "starter", program, sandbox)
        if starter_error:
            raise GraderError(f"Go can't build the starter either: {starter_error}")
        raise go_error(raft.main, compiler_error)
    # The shell does what project_runner.py does for Python. It writes an empty line to show that
    # the sandbox works, waits for a line in return, and writes `{}` (an empty `Loaded` message).
    # Then it becomes the program, whose limit ends a loop even if the grader is gone.
    limit = f"ulimit -t {sandbox.limits.processor_s + 1}"
    words = ["sh", "-c", f'{limit}; echo; read _ && echo {{}} && exec "$0"', str(program)]
    return sandbox.command(words, [program], {"GOMAXPROCS": "1"})


def _write(file: Path, text: bytes) -> Path:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(text)
    return file


def _make_readable(folder: Path) -> None:
    """Let a sandbox of another user read what is in the folder, which itself stays private."""
    for path in folder.rglob("*"):
        path.chmod(0o755)


def _copy_interface(package: Path) -> Path:
    """Copy and precompile the node interface, which hundreds of server starts will import."""
    texts = {name: (LAB / f"{name}.py").read_bytes() for name in NODE_MODULES}
    for name, text in (texts | {"__init__": b""}).items():
        py_compile.compile(str(_write(package / f"{name}.py", text)), doraise=True)
    return package


def _build_go(sources: Path, program: Path, sandbox: Sandbox) -> str:
    """Compile the sources to the file `program`. Return Go's error message, or "" on success."""
    root, library = _go_installation()
    _make_readable(sources.parent)
    # Debian keeps parts of Go in /usr/share and links to them, so the sandbox needs those too.
    link_targets = [
        file.resolve() for file in (*root.iterdir(), *root.glob("pkg/*")) if file.is_symlink()
    ]
    readable_paths = [root, *filter(Path.exists, link_targets), library, sources]
    build_sandbox = sandbox.with_limits(processor_s=BUILD_S, disk_bytes=BUILD_DISK_BYTES)
    with tempfile.TemporaryDirectory() as scratch, program.open("wb") as output:
        temporary_folder = "/tmp" if sandbox.bwrap else scratch  # noqa: S108  the sandbox's own
        environment = GO_ENVIRONMENT | {"GOROOT": str(root), "TMPDIR": temporary_folder}
        command = build_sandbox.command(
            ["sh", "-c", BUILD_SCRIPT, "sh", library, sources], readable_paths, environment
        )
        try:
            build = subprocess.run(  # noqa: S603  in the sandbox
                command.words,
                env=os.environ | command.environment,
                input=b"",
                stdout=output,
                stderr=subprocess.PIPE,
                timeout=BUILD_S,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise GraderError(f"while Go was compiling, {OUT_OF_TIME}") from None
    program.chmod(0o755)
    error_output = build.stderr.decode(errors="replace")
    if "signal: killed" in error_output:
        raise GraderError(f"while Go was compiling, {WAS_KILLED}")
    if build.returncode not in (0, COMPILE_ERROR_CODE):
        raise GraderError(f"the sandbox for Go exited with code {build.returncode}: {error_output}")
    if build.returncode == 0:
        return ""
    return error_output.strip() or "the compiler gave up"


@cache
def _go_installation() -> tuple[Path, Path]:
    """Go's folder, and a prebuilt cache of common packages, which saves 20 s for each build."""
    if not (go := shutil.which("go")):
        raise GraderError("a submission in Go needs Go 1.19 or newer, and `go` was not found")
    library = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "raft-lab" / "go"
    environment = os.environ | GO_ENVIRONMENT | {"GOCACHE": str(library.absolute())}
    script = '"$0" build bufio encoding/json log math/rand sort && "$0" env GOROOT'
    build = subprocess.run(  # noqa: S603  only Go's own source
        ["/bin/sh", "-c", script, go],
        cwd="/",
        env=environment,
        capture_output=True,
        check=False,
        umask=0o022,  # root's sandboxes read the cache as another user
    )
    if build.returncode:
        raise GraderError(f"Go does not work: {shortened(build.stderr.decode(errors='replace'))}")
    return Path(os.fsdecode(build.stdout.strip())).resolve(), library.resolve()

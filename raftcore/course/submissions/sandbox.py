"""Runs submitted code under bubblewrap, with its own processes, network and files.

docs/teach/reference/grading.md says what that protects, and what it does not. A caller limits the
real time and what it reads from the pipes. It lets the command greet it before any submitted code
runs: a command that does not is a failure of the grader.
"""

import os
import platform
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.system_calls import filter_descriptor

LAB = Path(__file__).resolve().parents[2]

SYSTEM = ("/usr/bin", "/usr/lib", "/usr/lib64", "/bin", "/lib", "/lib64", "/etc/ld.so.cache")
"""Not all of /usr: courses and submissions are often kept in /usr/local or /usr/src."""

ISOLATION = (
    *("--unshare-user", "--unshare-pid", "--unshare-net", "--unshare-ipc", "--unshare-uts"),
    *("--uid", "65534", "--gid", "65534", "--new-session", "--die-with-parent"),
    "--disable-userns",  # in a namespace of its own, a process could mount a disk without a limit
    *("--as-pid-1", "--cap-drop", "ALL", "--cap-add", "CAP_AUDIT_WRITE"),
)

FIRST_PROCESS = (
    *("sh", "-c", '"$@"; exit', "sh"),
    *("setpriv", "--inh-caps=-all", "--ambient-caps=-all"),
)
"""The sandbox ends with its first process, so submitted code must not take that one over with
ptrace, as it could with bubblewrap's own. Linux refuses that, since this shell alone keeps a
capability, one that has no effect in a user namespace.
"""

UNPROTECTED = (
    "Without it, a submission can read and change your files and those of other students, use "
    "the network, kill your programs, and fill the memory or the disk."
)

ON_LINUX = (
    "It needs user namespaces, and version 0.8 or newer. On Debian or Ubuntu: `sudo apt install "
    "bubblewrap libseccomp2`; see docs/teach/reference/grading.md."
)
ON_MACOS = (
    "On macOS, grade in a virtual machine with Debian: `brew install lima`, then `limactl start "
    "template://debian`. docs/teach/reference/grading.md has the remaining steps, which "
    "we have not tried."
)
ON_WINDOWS = (
    "Code can't be graded on Windows itself, even with --no-isolation. Grade in WSL 2: run `wsl "
    "--install -d Debian` in PowerShell as an administrator. docs/teach/reference/grading.md "
    "has the remaining steps, which we have not tried. An assignment that has only questions and "
    "challenges can be graded here: choose it with --assignment NAME."
)


class Limits(Struct, frozen=True):
    """Processor time and memory are for each process, processes and disk for the whole sandbox.

    memory_bytes: address space, of which Go reserves half. processes: threads count too.
    """

    processor_s: int = 120
    memory_bytes: int = 2 << 30
    processes: int = 64
    disk_bytes: int = 64 << 20


class Sandbox(Struct, frozen=True):
    """How submitted code is started. bwrap: the path of bubblewrap; None for no isolation."""

    bwrap: str | None
    limits: Limits = Limits()

    @classmethod
    def find(cls, *, allow_unisolated: bool = False) -> "Sandbox":
        """This machine's sandbox. Raises GraderError if it has none, unless that is allowed."""
        system = platform.system()
        if system == "Windows":
            raise GraderError(ON_WINDOWS)
        sandbox = cls(shutil.which("bwrap"))
        if system == "Darwin":
            problem = "runs only on Linux"
            advice = ON_MACOS
        else:
            problem = sandbox._problem() if sandbox.bwrap else "is not installed"
            advice = ON_LINUX
        if problem and not allow_unisolated:
            raise GraderError(
                f"bubblewrap, which isolates submissions, {problem}. {UNPROTECTED} {advice} "
                "To grade without this protection, add --no-isolation."
            )
        return cls(None) if problem else sandbox

    def with_limits(self, **limits: int) -> "Sandbox":
        return replace(self, limits=replace(self.limits, **limits))

    def _problem(self) -> str:
        """Why Python does not run in the sandbox, or "". Many containers forbid namespaces."""
        try:
            trial = self.interpreter(["-c", "import os, msgspec; os.fork() and os.wait()"])
        except OSError as error:
            return f"needs a filter from libseccomp ({error})"
        done = subprocess.run(  # noqa: S603  our own code
            trial, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", check=False
        )
        said = done.stderr.strip() or f"exit code {done.returncode}"
        return f"does not work here ({said})" if done.returncode else ""

    def command(
        self,
        words: Sequence[str | Path],
        readable: Iterable[Path] = (),
        environment: Mapping[str, str] | None = None,
    ) -> list[str]:
        """A command that runs `words` with limits, an empty environment and an empty folder.

        readable: files and folders that it may read under their own paths, beside the system's.
        environment: the variables that it gets. Without isolation it has yours too, and only its
        processor time is limited.
        """
        variables = [f"{name}={value}" for name, value in (environment or {}).items()]
        warn_s = self.limits.processor_s  # with SIGXCPU, which tells why the process ended
        kill_s = warn_s + 1
        if not self.bwrap:
            limit = f'ulimit -c 0; ulimit -S -t {warn_s}; ulimit -H -t {kill_s}; exec "$@"'
            return ["sh", "-c", limit, "sh", "env", *variables, *map(str, words)]
        limits = self.limits
        hidden = _hidden_folders()
        return [
            *("sh", "-c", 'exec "$@" 3<"$0"', f"/proc/{os.getpid()}/fd/{filter_descriptor()}"),
            *("env", "-i", self.bwrap, *ISOLATION, "--seccomp", "3", "--dev", "/dev"),
            *("--size", str(limits.disk_bytes), "--tmpfs", "/tmp", "--chdir", "/tmp"),  # noqa: S108
            *(word for path in _shown_paths() for word in _show(path)),
            *(word for path in hidden for word in ("--tmpfs", path)),
            *(word for place in readable for word in ("--ro-bind", *[str(place.absolute())] * 2)),
            *(word for path in (*hidden, "/dev", "/") for word in ("--remount-ro", path)),
            *(*FIRST_PROCESS, "prlimit", "--core=0"),
            f"--cpu={warn_s}:{kill_s}",
            *(f"--as={limits.memory_bytes}", f"--nproc={limits.processes}", "--nofile=256"),
            f"--fsize={limits.disk_bytes}",
            *("env", "PATH=/usr/bin:/bin", "HOME=/tmp", *variables, *map(str, words)),
        ]

    def python(self, module: str) -> list[str]:
        """A command that runs a module of raftcore, with all of raftcore importable."""
        packages = [LAB, _package("cloudpickle")]
        return self.interpreter(["-m", module], packages=packages)

    def interpreter(
        self,
        arguments: Sequence[str | Path],
        readable: Iterable[Path] = (),
        packages: Sequence[Path] = (),
    ) -> list[str]:
        """A command that runs Python with its standard library, msgspec and these packages."""
        packages = [*packages, _package("msgspec")]
        environment = {
            "PYTHONPATH": ":".join(dict.fromkeys(str(package.parent) for package in packages)),
            "PYTHONHASHSEED": "0",  # sets have the same order in each process
        }
        if self.bwrap:  # without /proc, a program does not find the libraries beside it
            environment["LD_ORIGIN_PATH"] = str(_PYTHON.parent)
        python = [_PYTHON, "-S"] if self.bwrap else [sys.executable]
        words = [*python, "-B", "-P", "-Xutf8", *arguments]
        return self.command(words, [*packages, *readable], environment)


_PYTHON = Path(getattr(sys, "_base_executable", sys.executable)).resolve()
"""The interpreter itself, outside of a virtual environment."""


def _package(name: str) -> Path:
    found = find_spec(name)
    if not found or not found.origin:
        raise GraderError(f"the package {name} is missing; install the lab again")
    return Path(found.origin).resolve().parent


@cache
def _shown_paths() -> list[Path]:
    """The system's programs and libraries, and those of Python."""
    libraries = Path(sysconfig.get_path("stdlib")).resolve().parent
    system = [path for path in map(Path, SYSTEM) if path.exists()]
    return system + [place for place in (libraries, _PYTHON) if not _is_within(place, system)]


def _hidden_folders() -> list[str]:
    """The subfolders to hide, since they may hold the lab's Raft or the teacher's files."""
    shown = [path.resolve() for path in _shown_paths()]
    installed = [place for path in shown for place in path.glob("python*/*-packages")]
    private = {place.resolve() for place in (*installed, LAB.parent, Path.cwd(), Path.home())}
    hidden = {place for place in private if _is_within(place, shown) and place.is_dir()}
    return sorted(str(place) for place in hidden if not _is_within(place, hidden))


def _is_within(path: Path, folders: Iterable[Path]) -> bool:
    return any(folder in path.parents for folder in folders)


def _show(path: Path) -> tuple[str, str, str]:
    """Expose a path. Links stay links, or /lib would reveal what is hidden in /usr/lib."""
    if path.is_symlink():
        return "--symlink", str(path.resolve()), str(path)
    return "--ro-bind", str(path), str(path)

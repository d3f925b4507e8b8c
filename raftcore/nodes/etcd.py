"""etcd's Raft library as a node: builds and finds the Go program in etcd_node.

The program's file is named after its source, so one that was built from another source is never
started.
"""

import hashlib
import os
import shutil
import subprocess
from functools import cached_property
from pathlib import Path

from raftcore.nodes.program import Program, ProgramProcess
from raftcore.vocabulary.errors import RuleError

SOURCE = Path(__file__).with_name("etcd_node")
GO_PATH = Path("/usr/share/gocode")
"""Where Debian installs the source of Go libraries."""

GO_ENVIRONMENT = {"GO111MODULE": "off", "GOPATH": str(GO_PATH), "CGO_ENABLED": "0"}


class EtcdProgram(Program):
    """etcd's Raft library, unmodified: `Cluster(node=Etcd)`. See docs/nodes.md."""

    def __init__(self) -> None:
        # Program's constructor needs the command, and an import must not read files to find it
        self.title, self.has_pre_vote = "Etcd", True
        self.folder, self.timeout_s = SOURCE, 10.0

    def __repr__(self) -> str:
        return "Etcd"

    def __reduce__(self) -> str:
        return "Etcd"  # a copy, even in a worker process, is the one instance

    @cached_property
    def command(self) -> list[str]:  # type: ignore[override]
        """The program, in the user's cache."""
        source = b"".join(path.read_bytes() for path in sorted(SOURCE.glob("*.go")))
        cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").absolute()
        return [str(cache / "raft-lab" / f"etcd-{hashlib.sha256(source).hexdigest()[:16]}")]

    @property
    def why_missing(self) -> str:
        """A sentence that says what to install and run; "" if Etcd can be used."""
        if Path(self.command[0]).is_file():
            return ""
        return _why_no_build() or f"Etcd is not built for this version of the lab: {_BUILD}."

    def build(self) -> None:
        """Compile the program. Raises RuleError."""
        if problem := _why_no_build():
            raise RuleError(problem)
        done = subprocess.run(  # noqa: S603  our own source
            ["go", "build", "-o", *self.command],  # noqa: S607  the user's Go
            cwd=SOURCE,
            env=os.environ | GO_ENVIRONMENT,
            capture_output=True,
            text=True,
            check=False,
        )
        if done.returncode:
            raise RuleError(f"Etcd needs Go 1.19 and etcd 3.4; Go reported: {done.stderr.strip()}")

    def __call__(self) -> ProgramProcess:
        """Start one process. Raises RuleError if the program is missing."""
        if problem := self.why_missing:
            raise RuleError(problem)
        return super().__call__()


_BUILD = "run `make etcd`, or `Etcd.build()` in Python"


def _why_no_build() -> str:
    if shutil.which("go") and (GO_PATH / "src/go.etcd.io/etcd/raft").is_dir():
        return ""
    return (
        "Etcd needs Go and etcd's source: on Debian 12, run "
        f"`sudo apt install golang-go golang-etcd-server-dev`, and then {_BUILD}."
    )


Etcd = EtcdProgram()

"""Runs submitted code under bubblewrap, with its own processes, network and files."""

import shutil
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec import Struct

from raftcore.course.submissions.outcome import GraderError


class Sandbox(Struct, frozen=True):
    """How submitted code is started. bwrap: the path of bubblewrap; None for no isolation."""

    bwrap: str | None

    @classmethod
    def find(cls, *, allow_unisolated: bool = False) -> "Sandbox":
        """The sandbox of this machine. Raises GraderError if it has none, unless that is allowed."""
        bwrap = shutil.which("bwrap")
        if not bwrap and not allow_unisolated:
            raise GraderError("bubblewrap is missing")
        return cls(bwrap)

    def command(self, words: Sequence[str | Path], readable: Iterable[Path] = ()) -> list[str]:
        """A command that runs `words` with limits, an empty environment and an empty folder.

        readable: files and folders that it may read under their own paths, beside the system's.
        """
        if not self.bwrap:
            return [*map(str, words)]
        shown = ["/usr", "/lib", "/lib64", "/bin", *map(str, readable)]
        return [
            *(self.bwrap, "--unshare-all", "--die-with-parent", "--clearenv", "--tmpfs", "/tmp"),
            *(word for path in shown for word in ("--ro-bind-try", path, path)),
            *("--dev", "/dev", "--chdir", "/tmp", *map(str, words)),
        ]

    def python(
        self, module: str, arguments: Sequence[str], readable: Iterable[Path] = ()
    ) -> list[str]:
        """A command that runs a module of raftcore, with all of raftcore importable."""
        lab = Path(__file__).parents[2]
        start = f"import sys, runpy; sys.path.insert(0, {str(lab.parent)!r}); "
        start += f"runpy.run_module({module!r}, run_name='__main__')"
        folders = [Path(sys.base_prefix), Path(sys.prefix), lab, *readable]
        return self.command([sys.executable, "-I", "-c", start, *arguments], folders)

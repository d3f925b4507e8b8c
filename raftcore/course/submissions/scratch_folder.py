"""The folder for the files that a submission writes, such as a debug log. Nobody reads them."""

import builtins
import io
import os
import shutil
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import IO, Any

SCRATCH = "scratch"
"""Its name in the folder of a grading process.

It keeps a student's files apart from the results.
"""


def work_in(scratch: Path) -> None:
    """Make it this process's working, home and temporary folder.

    It also takes the files that can't be written elsewhere.
    """
    os.chdir(scratch)
    os.environ["HOME"] = os.environ["USERPROFILE"] = tempfile.tempdir = str(scratch)
    plain_open = open

    def open_here(file: Any, mode: str = "r", *values: Any, **named: Any) -> IO[Any]:
        opened: IO[Any]
        try:
            opened = plain_open(file, mode, *values, **named)
        except (PermissionError, FileNotFoundError):  # a folder of the student's computer
            if set(mode).isdisjoint("wax"):
                raise
            opened = plain_open(scratch / Path(os.fsdecode(file)).name, mode, *values, **named)
        return opened

    # it passes on all forms of the call
    builtins.open = io.open = open_here  # type: ignore[assignment]


def remove_folder(top: Path) -> None:
    """Remove the folder of a process that has ended, as far as that is possible.

    Raises nothing, and follows no link.
    """
    with suppress(OSError, RecursionError):
        if not top.is_symlink():
            _flatten(top)
            shutil.rmtree(top, ignore_errors=True)


def _flatten(top: Path) -> None:
    """Unlock all nested folders and move them to the top.

    Python removes folders by recursion, which fails if there are thousands.
    """
    top.chmod(0o700)
    waiting = [top]
    while waiting:
        with suppress(OSError), os.scandir(waiting.pop()) as entries:
            for folder in [Path(entry) for entry in entries if entry.is_dir(follow_symlinks=False)]:
                folder.chmod(0o700)
                waiting.append(folder.rename(top / os.urandom(16).hex()))

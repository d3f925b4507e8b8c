"""The command `raft-lab labs FOLDER`, which makes or updates a user's copy of the labs.

A file is replaced or removed only if the user has not changed it since it was copied.
"""

import argparse
import sys
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

import msgspec

from raftcore._support.atomic_files import save_atomically
from raftcore._support.lab_files import LABS, TOUR, lab_files
from raftcore.cli.subcommands import Subcommands
from raftcore.vocabulary.errors import FileError

CHECKSUMS = ".originals.json"
"""In a copy: the checksum that each file had when it was copied."""


def add_commands(commands: Subcommands) -> None:
    """Describe the command."""
    command = commands.add_parser(
        "labs", help="copy the notebooks into a folder, keeping your changes"
    )
    command.set_defaults(run=run)
    command.add_argument("folder", type=Path, metavar="FOLDER", help="created if it does not exist")


def run(wanted: argparse.Namespace) -> int:
    """Run the command. Raises FileError and OSError."""
    if has_originals(wanted.folder):
        raise FileError(f"{wanted.folder} has the originals; name another folder, such as my-labs")
    update_copy(wanted.folder)
    sys.stdout.write(f"Open {wanted.folder / TOUR} in JupyterLab.\n")
    return 0


def has_originals(folder: Path) -> bool:
    """Whether this is the folder `labs` of the installed lab, a clone or a source archive."""
    folder = folder.resolve()
    in_source = folder.name == "labs" and (folder.parent / "raftcore" / "__init__.py").is_file()
    return in_source or folder == LABS.resolve()


def update_copy(folder: Path) -> None:
    """Bring the files that the user has not changed up to date, and print what was done.

    Raises:
        OSError: A file can't be read or written.
    """
    originals = lab_files()
    before = _read_checksums(folder)
    checksums = {}
    copied = 0
    for name, contents in originals.items():
        file = folder / name
        latest = _checksum(contents)
        found = _checksum_of(file)
        checksums[name] = latest
        if found == latest:
            continue
        if found in (None, before.get(name)):
            _write(file, contents)
            copied += 1
        elif before.get(name) != latest:
            checksums[name] = before.get(name, "")
            sys.stdout.write(f"Kept your {file}. To get the newer original, rename your file.\n")
    for name in before.keys() - originals.keys():
        file = folder / name
        if file.resolve().is_relative_to(folder.resolve()) and _checksum_of(file) == before[name]:
            file.unlink()
    if checksums != before:
        _write(folder / CHECKSUMS, msgspec.json.encode(checksums))
    news = f" (files copied: {copied})" if copied else ""
    sys.stdout.write(f"Your labs are in {folder}{news}.\n")


def _read_checksums(folder: Path) -> dict[str, str]:
    """Without them, each file that differs from its original counts as changed."""
    try:
        return msgspec.json.decode((folder / CHECKSUMS).read_bytes(), type=dict[str, str])
    except (FileNotFoundError, msgspec.DecodeError):
        return {}


def _checksum_of(file: Path) -> str | None:
    return _checksum(file.read_bytes()) if file.exists() else None


class _Notebook(msgspec.Struct):
    cells: list[dict[str, object]]


def _checksum(contents: bytes) -> str:
    """Only the cells of a notebook count: JupyterLab changes its metadata just by opening it."""
    with suppress(ValueError, msgspec.DecodeError):  # another kind of file
        notebook = msgspec.json.decode(contents, type=_Notebook)
        contents = msgspec.json.encode(notebook, order="sorted")
    return sha256(contents).hexdigest()


def _write(target: Path, contents: bytes) -> None:
    """Write all or nothing, since the next call would keep half a notebook as a student's work."""
    target.parent.mkdir(parents=True, exist_ok=True)
    save_atomically(target, lambda path: path.write_bytes(contents))

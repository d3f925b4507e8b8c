"""The command `raft-lab labs FOLDER`, which copies the notebooks and the project's starters. It
never overwrites a file.
"""

import argparse
import os
import sys
from pathlib import Path

from raftcore._support.atomic_files import save_atomically

_IN_A_WHEEL, _IN_A_CLONE = Path(__file__).with_name("labs"), Path(__file__).parents[2] / "labs"
LABS = Path(
    os.environ.get("RAFT_LAB_NOTEBOOKS", _IN_A_WHEEL if _IN_A_WHEEL.is_dir() else _IN_A_CLONE)
)
"""The tests set the variable to a copy without a user's changes."""

TOUR = "00_tour.ipynb"
COPIED = "**/*.ipynb", "project/*.py", "project/*.go"


def add_commands(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Describe the command."""
    command = commands.add_parser(
        "labs", help="copy the notebooks into a folder, except those that are already there"
    )
    command.set_defaults(run=run)
    command.add_argument("folder", type=Path, metavar="FOLDER", help="created if it does not exist")


def run(wanted: argparse.Namespace) -> int:
    """Run the command. Raises OSError."""
    copied = copy_missing(wanted.folder)
    for name in lab_files():
        if (target := wanted.folder / name).read_bytes() != (LABS / name).read_bytes():
            sys.stdout.write(f"kept {target}, which differs; remove it to get the original\n")
    sys.stdout.write(f"files copied: {copied}. Open {wanted.folder / TOUR} in JupyterLab.\n")
    return 0


def copy_missing(folder: Path) -> int:
    """Copy the files that the folder does not have, and return their number. Raises OSError."""
    missing = [name for name in lab_files() if not (folder / name).exists()]
    for name in missing:
        _write(folder / name, (LABS / name).read_bytes())
    return len(missing)


def lab_files() -> list[Path]:
    """Their paths within `LABS`, without Jupyter's checkpoints. Raises OSError."""
    if not any(LABS.glob("*.ipynb")):
        raise FileNotFoundError(f"the notebooks are not in {LABS}; install the lab with pip")
    names = sorted(path.relative_to(LABS) for pattern in COPIED for path in LABS.glob(pattern))
    return [name for name in names if not any(part.startswith(".") for part in name.parts)]


def _write(target: Path, contents: bytes) -> None:
    """Write all or nothing, since the next call would keep half a notebook as a student's work."""
    target.parent.mkdir(parents=True, exist_ok=True)
    save_atomically(target, lambda path: path.write_bytes(contents))

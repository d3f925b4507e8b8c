"""The command `python -m raftcore labs FOLDER`, which copies the notebooks and the project's
starters. It never overwrites a file.
"""

import argparse
import os
import sys
from pathlib import Path

from raftcore._support.atomic_files import save_atomically

LABS = Path(os.environ.get("RAFT_LAB_NOTEBOOKS", Path(__file__).parents[2] / "labs"))
"""It is beside `raftcore` in the repository, and pip installs it there too. The tests set the
variable to a copy without a user's changes.
"""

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
    if not (LABS / TOUR).is_file():
        raise FileNotFoundError(f"the notebooks are not in {LABS}; install the lab with pip")
    copied = 0
    for name in _files():
        original, target = (LABS / name).read_bytes(), wanted.folder / name
        if not target.exists():
            _write(target, original)
            copied += 1
        elif target.read_bytes() != original:
            sys.stdout.write(f"kept {target}, which differs; remove it to get the original\n")
    sys.stdout.write(f"files copied: {copied}. Open {wanted.folder / TOUR} in JupyterLab.\n")
    return 0


def _files() -> list[Path]:
    """Their paths within `LABS`, without Jupyter's checkpoints."""
    names = sorted(path.relative_to(LABS) for pattern in COPIED for path in LABS.glob(pattern))
    return [name for name in names if not any(part.startswith(".") for part in name.parts)]


def _write(target: Path, contents: bytes) -> None:
    """Write all or nothing, since the next call would keep half a notebook as a student's work."""
    target.parent.mkdir(parents=True, exist_ok=True)
    save_atomically(target, lambda path: path.write_bytes(contents))

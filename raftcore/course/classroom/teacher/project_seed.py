"""The private seed from which the project's runs are derived, if the teacher gives none.

The seed is kept in a file, so that grading again gives the same points. It is never used itself,
since a replay in the feedback shows the seed of its run.
"""

import hmac
import os
import secrets
import sys
from pathlib import Path

from raftcore.errors import ConfigError

SEED_FILE = "project-seed.txt"


def private_seed(folder: Path) -> int:
    """The seed in this folder's file, which is created if needed. Raises ConfigError, OSError."""
    path = folder / SEED_FILE
    if not path.exists():
        _create(path)
    try:
        return int(path.read_text(encoding="utf-8-sig"))
    except ValueError:
        raise ConfigError(
            f"{path} must hold only a whole number; restore it from a backup, or delete it to get "
            "a new seed, which can change the points of a wrong Raft"
        ) from None


def _create(path: Path) -> None:
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    except FileExistsError:
        return  # another command has just created it
    except OSError as error:
        raise ConfigError(
            f"the project's private seed can't be saved in {path} ({error.strerror}); "
            "work in a folder that you can write to"
        ) from None
    with os.fdopen(descriptor, "w", encoding="utf-8") as file:
        file.write(f"{secrets.randbits(128)}\n")
    sys.stderr.write(
        f"The project's new private seed is in {path}. Keep that file: with another seed, a wrong "
        "Raft can get other points.\n"
    )


def derived_seed(seed: int, assignment: str, task: str) -> int:
    """The seed for one task of one assignment. It reveals neither `seed` nor any other task's."""
    digest = hmac.digest(str(seed).encode(), f"{assignment}/{task}".encode(), "sha256")
    return int.from_bytes(digest[:4])

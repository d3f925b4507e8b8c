"""Validates the paths that users pass.

This is separate from the other checks, which consensus imports and which must stay free of I/O.
"""

from os import PathLike
from pathlib import Path

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError, FileError

PARQUET = b"PAR1"
"""The first and the last bytes of a Parquet file."""


def check_path(path: object) -> Path:
    """Convert to a Path and expand ~. Raises ConfigError."""
    if not isinstance(path, str | PathLike):
        raise ConfigError(
            f'{short_repr(path)} is not a path; give a string or a Path, for example "run.json"'
        )
    plain_path = Path(path)
    # Only a bare ~ is expanded, since a name such as ~old.json does not mean a user's folder.
    return plain_path.expanduser() if plain_path.parts[:1] == ("~",) else plain_path


def check_export_path(path: object) -> Path:
    """Like `check_path`, for a text file, which must not replace a recording.

    Raises ConfigError, FileError and OSError.
    """
    file = check_path(path)
    if file.is_file():
        with file.open("rb") as stream:
            if stream.read(len(PARQUET)) == PARQUET:
                raise FileError(
                    f"{file} is a recording or another Parquet file, which this export would "
                    "replace; give another path"
                )
    return file

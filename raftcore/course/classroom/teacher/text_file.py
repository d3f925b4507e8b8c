"""Reads a text file that the teacher has written or exported."""

from json import detect_encoding
from pathlib import Path

from raftcore.errors import ConfigError


def read_text(path: Path, file_type: str) -> str:
    """The text of a file in UTF-8, or in UTF-16 with a byte order mark.

    `file_type` is what the teacher should choose when saving it, such as "CSV UTF-8". Raises
    ConfigError and OSError.
    """
    try:
        return path.read_text(encoding=detect_encoding(path.read_bytes()))
    except UnicodeDecodeError as error:
        line = len(error.object[: error.start + 1].splitlines())
        raise ConfigError(
            f"line {line} of {path.name} is not in UTF-8; save the file as {file_type}"
        ) from None

"""Derives a seed from a student's name, so that each student gets a different situation."""

from hashlib import sha256
from unicodedata import normalize

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.errors import ConfigError


def student_seed(student: str | int, assignment: str | int) -> int:
    """Return a seed for this student and assignment, which is the same on every machine.

    Case is ignored. So is the encoding of accents, which differs in folder names from macOS.

    Raises:
        ConfigError: The name is missing.

    Examples:
        >>> student_seed("ada", "lab 01")
        1493649129
    """
    if type(student) not in (str, int) or not str(student).strip():
        raise ConfigError(
            f"{short_repr(student)} is not a student's name; write yours as text, such as 'ada'"
        )
    name = "\n".join(str(part).strip().casefold() for part in (assignment, student))
    encoded_name = normalize("NFC", name).encode(errors="surrogatepass")
    return int.from_bytes(sha256(encoded_name).digest()[:4], "big")

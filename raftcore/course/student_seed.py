"""Derives a seed from a student's name, so that each student gets a different situation."""

from hashlib import sha256
from unicodedata import normalize

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError

PLACEHOLDER = "your-id"
"""What a handout's notebook has where the student writes their id."""


def is_student_id(student: object) -> bool:
    """Whether this is text or a number, and neither empty nor the placeholder."""
    return type(student) in (str, int) and str(student).strip().casefold() not in ("", PLACEHOLDER)


def is_same_id(first: str | int, second: str | int) -> bool:
    """Whether two ids give the same situations."""
    return _id_key(first) == _id_key(second)


def _id_key(name: str | int) -> str:
    return normalize("NFC", str(name).strip().casefold())


def student_seed(student: str | int, assignment: str | int) -> int:
    """Return a seed for this student and assignment, which is the same on every machine.

    Case is ignored. So is the encoding of accents, which differs in folder names from macOS.

    Raises:
        ConfigError: The name is missing, or is the placeholder "your-id".

    Examples:
        >>> student_seed("ada", "lab 01")
        1493649129
    """
    if not is_student_id(student):
        raise ConfigError(
            f"{short_repr(student)} is not a student's name or id. Write yours as your teacher has "
            'it on the list of the class, such as student = "ada". Then run that cell and this one'
            " again"
        )
    encoded_name = f"{_id_key(assignment)}\n{_id_key(student)}".encode(errors="surrogatepass")
    return int.from_bytes(sha256(encoded_name).digest()[:4], "big")

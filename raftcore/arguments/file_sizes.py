"""Refuses a large file of another kind, before a loader reads it into memory."""

from pathlib import Path

from raftcore.errors import FileError

SMALL_BYTES = 20_000_000
"""A file of up to this size may be read whatever it holds, so that its parser names the mistake."""

LARGEST_BYTES = 1 << 28
HEAD_BYTES = 1_000


def check_file_size(path: Path, kind: str, signature: bytes | None = None) -> None:
    """Raise FileError if the file is too large to be of this kind. Also raises OSError.

    Args:
        path: The file, of which at most the beginning is read.
        kind: What the loader reads, such as "a roster".
        signature: For a kind whose files can be large, what each of them has near its beginning.
    """
    if path.is_char_device():  # it has no size, and may never end
        raise FileError(f"{path} is a device; give {kind}")
    size = path.stat().st_size
    if size <= SMALL_BYTES:
        return
    if signature is None or size > LARGEST_BYTES:
        raise FileError(f"{path} has {size:,} bytes, which is too large for {kind}")
    with path.open("rb") as file:
        head = file.read(HEAD_BYTES)
    if signature not in head:
        raise FileError(f"{path} is not {kind}: it has {size:,} bytes, and begins differently")

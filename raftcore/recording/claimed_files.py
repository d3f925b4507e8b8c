"""Files that a part of the lab looks after, so that `Recording.save` must not simply replace them.

A homework challenge claims its file, since a notebook may save a worse run under that name.
"""

from collections.abc import Callable
from pathlib import Path

from raftcore.trace.run import Run

CLAIMED_FILES: dict[Path, Callable[[Run], None]] = {}
"""Maps a resolved path to the function that `Recording.save` calls instead of writing to it."""

"""Waits for a file that another program holds for a moment.

Virus scanners, the search indexer and sync clients open each new file. Meanwhile Windows refuses to
change, rename or delete that file, and to rename its folder.
"""

from collections.abc import Callable

from raftcore._support.stopwatch import Stopwatch, pause

HELD_S = 2.0
"""A file that is held for longer is probably open in one of the user's programs."""

RETRY_S = 0.02


def patiently[**P, T](operation: Callable[P, T], *arguments: P.args, **options: P.kwargs) -> T:
    """Call `operation`, and repeat it for up to HELD_S while it raises PermissionError."""
    watch = Stopwatch()
    while True:
        try:
            return operation(*arguments, **options)
        except PermissionError:
            if watch.seconds >= HELD_S:
                raise
        pause(RETRY_S)

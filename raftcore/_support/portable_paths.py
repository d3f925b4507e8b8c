"""Names, orders and temporary folders that give the same results on Windows as elsewhere."""

import ntpath
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path, PurePath
from tempfile import TemporaryDirectory, gettempdir


def portable_name(name: str) -> str:
    """The name of a file or a folder, with _ for whatever Windows does not allow.

    >>> portable_name("A/B?"), portable_name("aux.py"), portable_name("auxiliary.py")
    ('A_B_', '_aux.py', 'auxiliary.py')
    """
    name = re.sub(r'[<>:"/\\|?*\x00-\x1f]|[. ]$', "_", name)
    return f"_{name}" if ntpath.isreserved(name) else name


def in_order[AnyPath: PurePath](paths: Iterable[AnyPath]) -> list[AnyPath]:
    """The paths in the order of Linux and macOS. On Windows, `sorted` would ignore their case."""
    return sorted(paths, key=lambda path: path.parts)


@contextmanager
def scratch_folder(prefix: str, parent: Path | None = None) -> Iterator[Path]:
    """A temporary folder for other people's files, such as aux.py or one with a very long path."""
    parent = parent or Path(gettempdir()).resolve()
    if parent.drive[1:] == ":":
        parent = Path(rf"\\?\{parent}")  # turns off Windows' rules for names and their length
    # A virus scanner may still hold a file. That is no reason to lose the work that was done.
    with TemporaryDirectory(prefix=prefix, dir=parent, ignore_cleanup_errors=True) as name:
        yield Path(name)

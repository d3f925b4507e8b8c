"""Collects the files for a student's copy of the labs: notebooks, tests, starters and documents.

JupyterLab can follow a relative link only within its own folder, so linked files are copied too.
The copy is the same whether the lab runs from a clone of the repository or from a wheel.

Below, a file's `name` is its path in the repository, such as "labs/00_tour.ipynb".
"""

import posixpath
import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

_PACKAGES = Path(__file__).parents[2]
_LABS_IN_WHEEL = _PACKAGES / "raftcore" / "labs"
LABS = _LABS_IN_WHEEL if _LABS_IN_WHEEL.is_dir() else _PACKAGES / "labs"
"""The folder with the original notebooks. The folder `docs` is beside it."""

TOUR = "00_tour.ipynb"
REFERENCE = "reference"
"""The folder for linked files. Beside a notebook, a copied package would hide the installed one."""

NOT_FOR_STUDENTS = (
    "docs/README.md",
    "docs/teach/",
    "docs/develop/",
    "docs/decisions/",
    "docs/pictures/grades.png",
    "docs/pictures/feedback.png",
)
_GUIDE_TO_THE_CODE = "docs/develop/reading_the_code.md"

PARENTS = {"labs": LABS.parent, "docs": LABS.parent, "raftcore": _PACKAGES, "widgets": _PACKAGES}
"""Maps each top-level folder of the repository to the folder in which it is installed."""

_COURSE_PATTERNS = "**/*.ipynb", "test_raft.py", "pytest.ini", "project/*.py", "project/*.go"

_LINK = re.compile(
    r"(?P<image>!?)\[(?P<text>[^][]+)\]\((?P<path>[\w-]*[./][\w./-]+)(?P<anchor>#[\w-]+)?\)"
)
"""A relative link or image in Markdown, such as `[the guide](../docs/guide.md#votes)`.

The path must contain a dot or a slash, so that code such as `rules[0](me)` does not match.
"""


def lab_files() -> dict[str, bytes]:
    """The contents of each file by its path in a copy, such as "project/raft.py".

    Raises:
        OSError: The originals are missing or can't be read.
    """
    if not (LABS / TOUR).is_file():
        raise FileNotFoundError(f"the notebooks are not in {LABS}; install the lab with pip")
    pending_names = originals()
    files: dict[str, bytes] = {}

    def follow(name: str, link: str) -> str | None:
        """Queue the target of a link in the file `name`; return the new link or None."""
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), link))
        if target.partition("/")[0] not in PARENTS or not original(target).is_file():
            return None
        if not is_for_students(target):
            return None
        pending_names.append(target)
        return posixpath.relpath(
            f"/{_path_in_copy(target)}", posixpath.dirname(f"/{_path_in_copy(name)}")
        )

    while pending_names:
        name = pending_names.pop()
        if _path_in_copy(name) not in files:
            contents = original(name).read_bytes()
            if name.endswith((".ipynb", ".md")):
                contents = rewrite_links(contents.decode(), partial(follow, name)).encode()
            files[_path_in_copy(name)] = contents
    return dict(sorted(files.items()))


def is_for_students(name: str) -> bool:
    """Whether a copy of the labs or a handout may include the file with this path."""
    return name == _GUIDE_TO_THE_CODE or not name.startswith(NOT_FOR_STUDENTS)


def originals() -> list[str]:
    """The notebooks, tests and starters, by their paths in the repository."""
    paths = [path for pattern in _COURSE_PATTERNS for path in LABS.glob(pattern)]
    names = [f"labs/{path.relative_to(LABS).as_posix()}" for path in paths]
    return [name for name in names if "/." not in name]  # without hidden files and folders


def rewrite_links(text: str, new_path: Callable[[str], str | None]) -> str:
    """Change the path of each relative link. If `new_path` gives None, the link becomes text."""

    def rewrite(link: re.Match[str]) -> str:
        path = new_path(link["path"])
        if path:
            return f"{link['image']}[{link['text']}]({path}{link['anchor'] or ''})"
        return link["text"]

    return _LINK.sub(rewrite, text)


def original(name: str) -> Path:
    """Where the file with this path in the repository is installed."""
    return PARENTS[name.partition("/")[0]] / name


def _path_in_copy(name: str) -> str:
    """Convert a path in the repository to the path in a student's copy."""
    return name.removeprefix("labs/") if name.startswith("labs/") else f"{REFERENCE}/{name}"

"""Packs the lab for students, without the teacher's documents or files that solve their work."""

import posixpath
from base64 import urlsafe_b64encode
from hashlib import sha256
from pathlib import Path

from raftcore._support.lab_files import PARENTS, is_for_students, original, rewrite_links
from raftcore.course.classroom.common.archives import zip_bytes
from raftcore.course.classroom.teacher.released_files import released_names, without_outputs

ROOT = PARENTS["raftcore"]
PROJECT_SOLUTIONS = ("raftcore/course/tutorial_raft.py", "labs/14_other_rafts.ipynb")

SETUP_FILES = ("pyproject.toml", "constraints.txt", "environment.yml", "Makefile", "LICENSE")
WHEEL_METADATA = ("METADATA", "WHEEL", "entry_points.txt", "licenses/LICENSE")

SOURCE_INSTRUCTIONS = r"""On Linux and macOS, run `make lab` in the lab's folder.
On Windows, run these commands there in PowerShell, and next time only the last one:

    py -m venv $HOME\raft-env
    & $HOME\raft-env\Scripts\python -m pip install --constraint constraints.txt .
    & $HOME\raft-env\Scripts\raft-lab

If you have uv, this one command does the same on every system:

    uv tool run --from . --constraints constraints.txt raft-lab
"""
WHEEL_INSTRUCTIONS = r"""Run these commands in this folder, and next time only the last one.
On Linux and macOS:

    python3 -m venv ~/raft-env
    ~/raft-env/bin/python -m pip install --only-binary :all: {wheel}
    ~/raft-env/bin/raft-lab

On Windows, in PowerShell:

    py -m venv $HOME\raft-env
    & $HOME\raft-env\Scripts\python -m pip install --only-binary :all: {wheel}
    & $HOME\raft-env\Scripts\raft-lab

If you have uv, this one command does the same on every system:

    uv tool run --from ./{wheel} raft-lab
"""
README = f"""# The Raft lab

{SOURCE_INSTRUCTIONS}
If that fails, see [troubleshooting](docs/use/troubleshooting.md).
""".encode()


def lab_archive(*, for_project: bool) -> tuple[str, bytes]:
    """The name and contents of a ZIP file of the source, or a wheel if the lab came from one.

    Raises ConfigError if a file in `labs` was edited, and OSError.
    """
    files = _student_files(PROJECT_SOLUTIONS if for_project else ())
    dist_info = next(ROOT.glob("raft_lab-*.dist-info"), None)
    name, members = _as_wheel(files, dist_info) if dist_info else _as_source(files)
    return name, zip_bytes(members.items())


def how_to_start(archive: str) -> str:
    """Instructions, in Markdown, for a student who has the archive with this name."""
    if archive.endswith(".whl"):
        return WHEEL_INSTRUCTIONS.format(wheel=archive)
    return f"Unpack `{archive}`. {SOURCE_INSTRUCTIONS}"


def _student_files(excluded_names: tuple[str, ...]) -> dict[str, bytes]:
    """The contents of the files that students get, by path relative to ROOT."""
    names = {
        name for name in released_names() if is_for_students(name) and name not in excluded_names
    }
    return {
        original(name).relative_to(ROOT).as_posix(): _without_dead_links(name, names)
        for name in sorted(names)
    }


def _without_dead_links(name: str, names: set[str]) -> bytes:
    """The contents of the file `name`, without its links to files that are not among `names`."""

    def link_if_included(link: str) -> str | None:
        return link if posixpath.normpath(f"{name}/../{link}") in names else None

    contents = original(name).read_bytes()
    if name.endswith(".ipynb"):
        contents = without_outputs(contents)
    has_links = name.endswith((".ipynb", ".md"))
    return rewrite_links(contents.decode(), link_if_included).encode() if has_links else contents


def _as_source(files: dict[str, bytes]) -> tuple[str, dict[str, bytes]]:
    setup = {name: (ROOT / name).read_bytes() for name in SETUP_FILES} | {"README.md": README}
    members = {f"raft-lab/{name}": contents for name, contents in (files | setup).items()}
    return "raft-lab.zip", members


def _as_wheel(files: dict[str, bytes], dist_info: Path) -> tuple[str, dict[str, bytes]]:
    files = files | {
        f"{dist_info.name}/{name}": (dist_info / name).read_bytes() for name in WHEEL_METADATA
    }
    # A wheel's RECORD lists each file with its hash and size, and itself without them.
    record = f"{dist_info.name}/RECORD"
    rows = [f"{record},,\n"]
    for name, contents in files.items():
        digest = urlsafe_b64encode(sha256(contents).digest()).decode().rstrip("=")
        rows.append(f"{name},sha256={digest},{len(contents)}\n")
    return f"{dist_info.stem}-py3-none-any.whl", files | {record: "".join(rows).encode()}

"""The lab as students get it: without the teacher's documents and what would solve their work."""

import posixpath
from base64 import urlsafe_b64encode
from hashlib import sha256
from pathlib import Path

from raftcore._support.hidden_files import is_hidden
from raftcore._support.lab_files import PARENTS, is_for_students, original, originals, rewrite_links
from raftcore.course.classroom.archives import zip_bytes

ROOT = PARENTS["raftcore"]
SOLVE_THE_PROJECT = ("raftcore/course/tutorial_raft.py", "labs/14_other_rafts.ipynb")

CONTENTS = {
    "raftcore": (".py", ".typed", ".go", ".json", ".jinja"),
    "widgets": (".py", ".typed", ".js", ".css", ".json"),
    "docs": (".md", ".json", ".png"),
}
"""Besides the labs. Other folders may have model solutions, or the teacher's own files."""

FOR_SETUP = ("pyproject.toml", "constraints.txt", "environment.yml", "Makefile", "LICENSE")
FOR_PIP = ("METADATA", "WHEEL", "entry_points.txt", "licenses/LICENSE")

FROM_SOURCE = r"""On Linux and macOS, run `make lab` in the lab's folder.
On Windows, run these commands there, and next time only the last one:

    py -m venv .venv
    .venv\Scripts\python -m pip install --constraint constraints.txt .
    .venv\Scripts\raft-lab
"""
FROM_WHEEL = r"""Run these commands in this folder, and next time only the last one.
On Linux and macOS:

    python3 -m venv .venv
    .venv/bin/python -m pip install --only-binary :all: {wheel}
    .venv/bin/raft-lab

On Windows:

    py -m venv .venv
    .venv\Scripts\python -m pip install --only-binary :all: {wheel}
    .venv\Scripts\raft-lab
"""
README = f"""# The Raft lab

{FROM_SOURCE}
If that fails, see [troubleshooting](docs/use/troubleshooting.md).
""".encode()


def lab_archive(*, for_project: bool) -> tuple[str, bytes]:
    """The name and contents of a ZIP file of the source, or a wheel if the lab came from one."""
    files = _student_files(SOLVE_THE_PROJECT if for_project else ())
    installed = next(ROOT.glob("raft_lab-*.dist-info"), None)
    name, members = _as_wheel(files, installed) if installed else _as_source(files)
    return name, zip_bytes(members.items())


def how_to_start(archive: str) -> str:
    """Instructions, in Markdown, for a student who has the archive with this name."""
    if archive.endswith(".whl"):
        return FROM_WHEEL.format(wheel=archive)
    return f"Unpack `{archive}`. {FROM_SOURCE}"


def _student_files(left_out: tuple[str, ...]) -> dict[str, bytes]:
    """The contents of the files that students get, by path relative to ROOT."""
    found = originals() + [
        path.relative_to(PARENTS[top]).as_posix()
        for top, suffixes in CONTENTS.items()
        for path in original(top).rglob("*")
        if path.suffix in suffixes
        if top == "docs" or not path.is_relative_to(original("docs"))  # it is, in a wheel
    ]
    names = {
        name
        for name in found
        if is_for_students(name) and name not in left_out and not is_hidden(Path(name))
    }
    return {
        original(name).relative_to(ROOT).as_posix(): _without_dead_links(name, names)
        for name in sorted(names)
    }


def _without_dead_links(name: str, names: set[str]) -> bytes:
    def kept(link: str) -> str | None:
        return link if posixpath.normpath(f"{name}/../{link}") in names else None

    contents = original(name).read_bytes()
    has_links = name.endswith((".ipynb", ".md"))
    return rewrite_links(contents.decode(), kept).encode() if has_links else contents


def _as_source(files: dict[str, bytes]) -> tuple[str, dict[str, bytes]]:
    setup = {name: (ROOT / name).read_bytes() for name in FOR_SETUP} | {"README.md": README}
    return "raft-lab.zip", {f"raft-lab/{name}": data for name, data in (files | setup).items()}


def _as_wheel(files: dict[str, bytes], info: Path) -> tuple[str, dict[str, bytes]]:
    files = files | {f"{info.name}/{name}": (info / name).read_bytes() for name in FOR_PIP}
    record = f"{info.name}/RECORD"
    rows = [f"{record},,\n"]
    for name, data in files.items():
        digest = urlsafe_b64encode(sha256(data).digest()).decode().rstrip("=")
        rows.append(f"{name},sha256={digest},{len(data)}\n")
    return f"{info.stem}-py3-none-any.whl", files | {record: "".join(rows).encode()}

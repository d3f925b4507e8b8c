"""Finds a student's Raft among the submitted files, by names and text. Nothing is run."""

import re
from collections.abc import Sequence
from os.path import commonpath
from pathlib import Path

from msgspec import Struct

from raftcore._support.backup_names import is_backup
from raftcore._support.lab_files import LABS
from raftcore._support.printable import printable

STARTERS = LABS / "project"
GO_PROTOCOL = STARTERS / "protocol.go"

MAX_SOURCE_BYTES = 1 << 20
"""A larger file can't be a student's source file, and is ignored."""

MAX_MODULES = 50

DEFINES_RAFT = {
    ".py": re.compile(rb"^[ \t]*class\s+(Raft\b|\w+\s*\([^()]*\bNode\b)", re.MULTILINE),
    ".go": re.compile(rb"^[ \t]*type\s+Raft\b", re.MULTILINE),
}
"""No part may match again from each of many lines: a search would take hours."""

NO_RAFT = (
    "There is neither a raft.py nor a raft.go, nor another file that defines `Raft`, of at most "
    f"{MAX_SOURCE_BYTES >> 20} MB."
)

_GO_MAIN = re.compile(rb"^func main\(", re.MULTILINE)


class SubmittedRaft(Struct, frozen=True):
    """main: the name of the file with the Raft. sources: it and those that it needs, by their paths
    from its folder. counted, ignored: that file and other Rafts, as the student knows them.
    """

    main: str
    sources: dict[str, bytes]
    counted: str
    ignored: tuple[str, ...]


def find_raft(files: Sequence[Path]) -> SubmittedRaft | None:
    """Choose a Raft: prefer an edited one, then no backup, the starter's name, and more lines."""
    top = Path(commonpath([file.parent for file in files])) if files else Path()
    own_lines = {
        file.relative_to(top): len(_lines(file) - _lines(STARTERS / f"raft{file.suffix}"))
        for file in sorted(files)
        if is_raft(file)
    }
    if not own_lines:
        return None
    main = max(
        own_lines,
        # of two unchanged starters take Python, since the teacher may not have Go
        key=lambda file: (
            own_lines[file] > 0,
            not is_backup(str(file)),
            file.stem == "raft",
            own_lines[file],
            file.suffix == ".py",
        ),
    )
    sources = read_sources(top / main)
    ignored = [
        printable(name)
        for name, lines in own_lines.items()
        if lines and name not in [main.parent / file for file in sources]
    ]
    return SubmittedRaft(main.name, sources, printable(main), tuple(ignored))


def is_raft(file: Path) -> bool:
    """Whether a file's name or text suggests that it contains a Raft."""
    if file.suffix not in DEFINES_RAFT or not _is_source(file):
        return False
    return file.stem.lower() == "raft" or bool(DEFINES_RAFT[file.suffix].search(file.read_bytes()))


def read_sources(main: Path) -> dict[str, bytes]:
    """The file and those that it needs, by their paths from its folder."""
    return _go_files(main) if main.suffix == ".go" else _python_files(main)


def _lines(file: Path) -> set[bytes]:
    return {b"".join(line.split()) for line in file.read_bytes().splitlines()} - {b""}


def _is_source(file: Path) -> bool:
    return file.is_file() and file.stat().st_size <= MAX_SOURCE_BYTES


def _python_files(main: Path) -> dict[str, bytes]:
    """The file, and the modules and packages that its `import` lines name, recursively."""
    needed = [main]
    beside = sorted(main.parent.iterdir())
    for importer in needed:  # it grows
        lines = (line for line in importer.read_bytes().splitlines() if b"import" in line)
        words = set(re.findall(r"\w+", b" ".join(lines).decode(errors="replace"))) - {"raftcore"}
        named = [
            file
            for place in beside
            if place.stem in words
            for file in (sorted(place.rglob("*.py")) if place.is_dir() else [place])
            if file.suffix == ".py" and file not in needed and _is_source(file)
        ]
        needed += named[: MAX_MODULES - len(needed)]
    return {file.relative_to(main.parent).as_posix(): file.read_bytes() for file in needed}


def _go_files(main: Path) -> dict[str, bytes]:
    """The file and the others of its package, with the starter's protocol.go if that is missing."""
    files = filter(_is_source, sorted(main.parent.glob("[!.]*.go")))
    beside = {file.name: file.read_bytes() for file in (main, *files)}
    others = (
        name
        for name, text in beside.items()
        if not name.endswith("_test.go")
        and not DEFINES_RAFT[".go"].search(text)
        and not _GO_MAIN.search(text)
    )
    sources = {name: beside[name] for name in [main.name, *others][:MAX_MODULES]}
    if not _GO_MAIN.search(beside[main.name]):
        sources["protocol.go"] = beside.get("protocol.go") or GO_PROTOCOL.read_bytes()
    return sources

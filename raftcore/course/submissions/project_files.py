"""Finds a student's Raft among the submitted files, by names and text. Nothing is run."""

import re
from collections.abc import Sequence
from os.path import commonpath
from pathlib import Path

from msgspec import Struct

from raftcore._support.printable import printable
from raftcore.course.lab_files import LABS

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
    """Among several, prefer an edited one, then one with the starter's name, then the longest."""
    top = Path(commonpath([file.parent for file in files])) if files else Path()
    texts = {
        file.relative_to(top): file.read_bytes()
        for file in sorted(files)
        if file.suffix in DEFINES_RAFT and file.stat().st_size <= MAX_SOURCE_BYTES
    }
    own_lines = {
        name: len(_lines(text) - _lines((STARTERS / f"raft{name.suffix}").read_bytes()))
        for name, text in texts.items()
        if name.stem.lower() == "raft" or DEFINES_RAFT[name.suffix].search(text)
    }
    if not own_lines:
        return None
    main = max(
        own_lines, key=lambda file: (own_lines[file] > 0, file.stem == "raft", own_lines[file])
    )
    beside = {
        name.relative_to(main.parent): text
        for name, text in texts.items()
        if name.suffix == main.suffix and name.is_relative_to(main.parent)
    }
    needed = _go_files if main.suffix == ".go" else _python_files
    sources = needed(Path(main.name), beside)
    ignored = [
        printable(name)
        for name, lines in own_lines.items()
        if lines and name not in [main.parent / file for file in sources]
    ]
    return SubmittedRaft(main.name, sources, printable(main), tuple(ignored))


def _lines(text: bytes) -> set[bytes]:
    return {b"".join(line.split()) for line in text.splitlines()} - {b""}


def _python_files(main: Path, beside: dict[Path, bytes]) -> dict[str, bytes]:
    """The file, and the modules and packages that its `import` lines name, recursively."""
    needed = [main]
    for name in needed:  # it grows
        lines = (line for line in beside[name].splitlines() if b"import" in line)
        words = set(re.findall(r"\w+", b" ".join(lines).decode(errors="replace")))
        named = [
            file for file in beside if Path(file.parts[0]).stem in words and file not in needed
        ]
        needed += named[: MAX_MODULES - len(needed)]
    return {str(name): beside[name] for name in needed}


def _go_files(main: Path, beside: dict[Path, bytes]) -> dict[str, bytes]:
    """The file and the others of its package, with the starter's protocol.go if that is missing."""
    others = (
        name
        for name, text in beside.items()
        if len(name.parts) == 1
        and not name.stem.endswith("_test")
        and not DEFINES_RAFT[".go"].search(text)
        and not _GO_MAIN.search(text)
    )
    sources = {name.name: beside[name] for name in [main, *others][:MAX_MODULES]}
    if not _GO_MAIN.search(beside[main]):
        sources["protocol.go"] = beside.get(Path("protocol.go"), GO_PROTOCOL.read_bytes())
    return sources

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
"""The maximum number of source files of one Raft."""

DEFINES_RAFT = {
    ".py": re.compile(rb"^[ \t]*class\s+(Raft\b|\w+\s*\([^()]*\bNode\b)", re.MULTILINE),
    ".go": re.compile(rb"^[ \t]*type\s+Raft\b", re.MULTILINE),
}
"""Patterns that find the definition of a Raft, by file suffix.

They must not rescan the same text from many starting lines, or a search could take hours.
"""

NO_RAFT = (
    "There is neither a raft.py nor a raft.go, nor another file that defines `Raft`, of at most "
    f"{MAX_SOURCE_BYTES >> 20} MB."
)

_GO_MAIN = re.compile(rb"^func main\(", re.MULTILINE)


class SubmittedRaft(Struct, frozen=True):
    """The files that make up a student's Raft.

    Attributes:
        main: The name of the file that defines the Raft.
        sources: The contents of that file and of those that it needs, by path from its folder.
        counted: The path of the main file in the submission, for the teacher's report.
        ignored: The paths of other Rafts in the submission, which are not graded.
    """

    main: str
    sources: dict[str, bytes]
    counted: str
    ignored: tuple[str, ...]


def find_raft(files: Sequence[Path]) -> SubmittedRaft | None:
    """Choose the Raft to grade among these files, or return None if there is none.

    The starter is the raft.py or raft.go that students begin with. In order of importance, the
    chosen file should differ from the starter, not be a backup, have the starter's name, and have
    the most lines that the starter lacks.
    """
    root = Path(commonpath([file.parent for file in files])) if files else Path()
    own_line_counts = {
        file.relative_to(root): len(_lines(file) - _lines(STARTERS / f"raft{file.suffix}"))
        for file in sorted(files)
        if is_raft(file)
    }
    if not own_line_counts:
        return None
    main = max(
        own_line_counts,
        # of two unchanged starters take Python, since the teacher may not have Go
        key=lambda file: (
            own_line_counts[file] > 0,
            not is_backup(str(file)),
            file.stem == "raft",
            own_line_counts[file],
            file.suffix == ".py",
        ),
    )
    sources = read_sources(root / main)
    ignored_files = [
        printable(name)
        for name, line_count in own_line_counts.items()
        if line_count and name not in [main.parent / file for file in sources]
    ]
    return SubmittedRaft(main.name, sources, printable(main), tuple(ignored_files))


def is_raft(file: Path) -> bool:
    """Whether a file's name or text suggests that it contains a Raft."""
    if file.suffix not in DEFINES_RAFT or not _is_source(file):
        return False
    return file.stem.lower() == "raft" or bool(DEFINES_RAFT[file.suffix].search(file.read_bytes()))


def read_sources(main: Path) -> dict[str, bytes]:
    """The contents of this file and of those that it needs, by path from its folder."""
    return _go_files(main) if main.suffix == ".go" else _python_files(main)


def decode_source(source: bytes) -> str:
    """The text of a student's file, without a byte order mark and with Unix line ends."""
    # Replace invalid bytes, since an é in a comment may have another encoding.
    return re.sub(r"\r\n?", "\n", source.decode("utf-8-sig", errors="replace"))


def is_starter(file: Path, name: str) -> bool:
    """Whether there is a starter of this name, to which the file adds nothing but white space."""
    return (STARTERS / name).is_file() and _lines(file) <= _lines(STARTERS / name)


def _lines(file: Path) -> set[bytes]:
    """The distinct lines of a file that are not blank, with all white space removed."""
    return {b"".join(line.split()) for line in file.read_bytes().splitlines()} - {b""}


def _is_source(file: Path) -> bool:
    return file.is_file() and file.stat().st_size <= MAX_SOURCE_BYTES


def _python_files(main: Path) -> dict[str, bytes]:
    """The file, and the modules and packages that its `import` lines name, recursively."""
    source_files = [main]
    siblings = sorted(main.parent.iterdir())
    for importer in source_files:  # the loop appends to this list
        lines = (line for line in importer.read_bytes().splitlines() if b"import" in line)
        words = set(re.findall(r"\w+", decode_source(b" ".join(lines)))) - {"raftcore"}
        # Any word on an import line may name a file or a package in the main file's folder.
        imported_files = [
            file
            for sibling in siblings
            if sibling.stem in words
            for file in (sorted(sibling.rglob("*.py")) if sibling.is_dir() else [sibling])
            if file.suffix == ".py" and file not in source_files and _is_source(file)
        ]
        source_files += imported_files[: MAX_MODULES - len(source_files)]
    return {file.relative_to(main.parent).as_posix(): file.read_bytes() for file in source_files}


def _go_files(main: Path) -> dict[str, bytes]:
    """The file and the others of its package, with the starter's protocol.go if that is missing."""
    files = filter(_is_source, sorted(main.parent.glob("[!.]*.go")))
    texts_by_name = {file.name: file.read_bytes() for file in (main, *files)}
    helper_names = (
        name
        for name, text in texts_by_name.items()
        if not name.endswith("_test.go")
        and not DEFINES_RAFT[".go"].search(text)
        and not _GO_MAIN.search(text)
    )
    sources = {name: texts_by_name[name] for name in [main.name, *helper_names][:MAX_MODULES]}
    # protocol.go provides `func main`, so it is needed unless the student's file has its own.
    if not _GO_MAIN.search(texts_by_name[main.name]):
        sources["protocol.go"] = texts_by_name.get("protocol.go") or GO_PROTOCOL.read_bytes()
    return sources

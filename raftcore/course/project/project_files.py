"""Finds a student's Raft among the submitted files, by names and text. Nothing is run."""

import re
from collections.abc import Iterator, Sequence
from json import detect_encoding
from os.path import commonpath
from pathlib import Path

from msgspec import Struct

from raftcore._support.backup_names import is_backup
from raftcore._support.lab_files import LABS
from raftcore._support.portable_paths import in_order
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

_IMPORT = re.compile(
    r"(?:\bfrom +(?P<dots>\.*+)(?P<base>[\w.]*+) +)?\b(?:import|__import__)\b *+"
    r"(?P<names>\([^()]*+|[^;\n]*)"
)
"""Finds import statements, also in a file that is too long or too broken to be parsed."""

_GO_MAIN = re.compile(rb"^func main\(", re.MULTILINE)


class SubmittedRaft(Struct, frozen=True):
    """The files that make up a student's Raft.

    Attributes:
        file: The file that defines the Raft.
        main: That file's name.
        sources: The contents of that file and of those that it needs, by path from its folder.
        counted: The path of the main file in the submission, for the teacher's report.
        ignored: The paths of other Rafts in the submission, which are not graded.
        own_line_count: The number of lines in the sources that the starters lack.
    """

    file: Path
    main: str
    sources: dict[str, bytes]
    counted: str
    ignored: tuple[str, ...]
    own_line_count: int


def find_raft(files: Sequence[Path]) -> SubmittedRaft | None:
    """Choose the Raft to grade among these files, or return None if there is none.

    The starter is the raft.py or raft.go that students begin with. In order of importance, the
    chosen file should differ from the starter, not be a backup, have the starter's name, and have
    the most lines that the starter lacks.
    """
    root = Path(commonpath([file.parent for file in files])) if files else Path()
    own_line_counts = {
        file.relative_to(root): len(_lines(file) - _lines(STARTERS / f"raft{file.suffix}"))
        for file in in_order(files)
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
        printable(name.as_posix())
        for name, line_count in own_line_counts.items()
        if line_count and name not in [main.parent / file for file in sources]
    ]
    lines = set[bytes]().union(*map(_lines_of_text, sources.values()))
    own_lines = lines - _lines(STARTERS / f"raft{main.suffix}") - _lines(GO_PROTOCOL)
    return SubmittedRaft(
        root / main,
        main.name,
        sources,
        printable(main.as_posix()),
        tuple(ignored_files),
        len(own_lines),
    )


def is_raft(file: Path) -> bool:
    """Whether a file's name or text suggests that it contains a Raft."""
    if file.suffix not in DEFINES_RAFT or not _is_source(file):
        return False
    return file.stem.lower() == "raft" or bool(DEFINES_RAFT[file.suffix].search(_read(file)))


def read_sources(main: Path) -> dict[str, bytes]:
    """The contents of this file and of those that it needs, by path from its folder."""
    return _go_files(main) if main.suffix == ".go" else _python_files(main)


def decode_source(source: bytes) -> str:
    """The text of a student's file, without a byte order mark and with Unix line ends."""
    # Replace invalid bytes, since an é in a comment may have another encoding.
    return re.sub(r"\r\n?", "\n", source.decode(detect_encoding(source), errors="replace"))


def _read(file: Path) -> bytes:
    """A source file's text in UTF-8."""
    return decode_source(file.read_bytes()).encode()


def is_starter(file: Path, name: str) -> bool:
    """Whether there is a starter of this name, to which the file adds nothing but white space."""
    return (STARTERS / name).is_file() and _lines(file) <= _lines(STARTERS / name)


def _lines(file: Path) -> set[bytes]:
    return _lines_of_text(_read(file))


def _lines_of_text(text: bytes) -> set[bytes]:
    """The distinct lines that are not blank, with all white space removed."""
    return {b"".join(line.split()) for line in text.splitlines()} - {b""}


def _is_source(file: Path) -> bool:
    return file.is_file() and file.stat().st_size <= MAX_SOURCE_BYTES


def _python_files(main: Path) -> dict[str, bytes]:
    """The file, and the modules that its import statements name, recursively."""
    source_files = [main]
    for importer in source_files:  # the loop appends to this list
        files = dict.fromkeys(_imported_files(importer, main.parent))
        new_files = [file for file in files if file not in source_files and _is_source(file)]
        source_files += new_files[: MAX_MODULES - len(source_files)]
    return {file.relative_to(main.parent).as_posix(): _read(file) for file in source_files}


def _imported_files(importer: Path, root: Path) -> Iterator[Path]:
    """The files below `root` that the imports of this file would run, if they exist."""
    package = importer.relative_to(root).parts[:-1]
    text = re.sub(r"#.*|\\\n", " ", _read(importer).decode())
    for statement in _IMPORT.finditer(text):
        level = len(statement["dots"] or "")
        start = package[: len(package) + 1 - level] if level else ()
        base = (*start, *re.findall(r"\w+", statement["base"] or ""))
        names = re.findall(r"[\w.]+", re.sub(r"\bas +\w+", "", statement["names"]))
        for name in ("", *names):
            path = root
            for part in (*base, *re.findall(r"\w+", name)):
                if path == root and part == "raftcore":
                    break
                path /= part
                yield path.with_suffix(".py")
                if not path.is_dir() or path.is_symlink():
                    break
                yield path / "__init__.py"


def _go_files(main: Path) -> dict[str, bytes]:
    """The file and the others of its package, with the starter's protocol.go if that is missing."""
    files = filter(_is_source, in_order(main.parent.glob("[!.]*.go")))
    texts_by_name = {file.name: _read(file) for file in (main, *files)}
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

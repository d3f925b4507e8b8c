"""Runs in Pyodide (pack.mjs), and writes to /mount what the page loads.

introduction.json   for each widget's model, what changes in each frame of the first minute
library             a zip of the packages of the standard library that this minute has imported
packages            everything in sources.zip

Modules that this minute has imported are bytecode, since compiling takes most of the time of a
start. The others stay source, which is smaller.
"""

import json
import marshal
import sys
from collections.abc import Iterator
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import kernel

# isort: split
import traitlets.config  # noqa: F401  ipywidgets imports it to log an exception
from page import Page

WORK = Path("/mount")
FRAMES = 600

UNCHECKED = MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
"""The header of bytecode that is not compared with its source (PEP 552)."""


def record() -> dict[str, list[object]]:
    """Model by model, since that compresses three times as well as frame by frame."""
    page = Page()
    frames = []
    for _ in range(FRAMES):
        page.take_over()
        frames.append(kernel.take_changes())
        page.follow_recording()
    assert not page.lab.notice, page.lab.notice
    assert all(frame.keys() <= frames[0].keys() for frame in frames)
    return {model: [frame.get(model, {}) for frame in frames] for model in frames[0]}


def compiled(archive: Path, place: str, optimize: int) -> Iterator[tuple[str, bytes]]:
    """The files of an archive. place: from where its modules are imported."""
    imported = {getattr(module, "__file__", None) for module in list(sys.modules.values())}
    with ZipFile(archive) as files:
        for name in files.namelist():
            content = files.read(name)
            path = f"{place}/{name}"
            if not name.endswith(".py") or path not in imported:
                yield name, content
                continue
            code = compile(content, path, "exec", dont_inherit=True, optimize=optimize)
            yield f"{name}c", UNCHECKED + marshal.dumps(code)


def pack_library() -> None:
    """Without docstrings and assertions."""
    with ZipFile(WORK / "library", "w") as library:
        for name, content in compiled(Path(kernel.STDLIB), kernel.STDLIB, optimize=2):
            if name.split("/")[0].partition(".")[0] in sys.modules:
                library.writestr(ZipInfo(name), content)


def pack_packages() -> None:
    """A line of JSON with names and sizes, and then the files. A zip takes long to unpack."""
    files = dict(compiled(WORK / "sources.zip", str(Path.cwd()), optimize=0))
    sizes = json.dumps([(name, len(content)) for name, content in files.items()])
    (WORK / "packages").write_bytes(b"".join([f"{sizes}\n".encode(), *files.values()]))


(WORK / "introduction.json").write_text(json.dumps(record(), separators=(",", ":")))
pack_library()
pack_packages()

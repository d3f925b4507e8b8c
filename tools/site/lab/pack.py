"""Runs in Pyodide (pack.mjs), and writes to /work what the page loads.

introduction.json   for each widget's model, what changes in each frame of the first minute
library.zip         the packages of the standard library that this minute has imported
packages.zip        everything in sources.zip

Modules that this minute has imported are bytecode, since compiling takes most of the time of a
start. The others stay source, which is smaller.
"""

import json
import marshal
import sys
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import kernel

# isort: split
from page import Page

WORK = Path("/work")
FRAMES = 600

SHOWN_SOURCE = "raftcore/consensus/"
"""The editor and error messages show these files."""

UNCHECKED = MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
"""The header of bytecode that is not compared with its source (PEP 552)."""


def record() -> dict[str, list[object]]:
    """Model by model, since that compresses three times as well as frame by frame."""
    page, frames = Page(), []
    for _ in range(FRAMES):
        page.take_over()
        frames.append(kernel.take_changes())
        page.follow_recording()
    assert not page.lab.notice, page.lab.notice
    assert all(frame.keys() <= frames[0].keys() for frame in frames)
    return {model: [frame.get(model, {}) for frame in frames] for model in frames[0]}


def pack(source: Path, place: str, target: str, *, is_library: bool) -> None:
    """place: the folder or archive from which the modules in `source` are imported."""
    imported = {getattr(module, "__file__", None) for module in list(sys.modules.values())}
    with ZipFile(source) as files, ZipFile(WORK / target, "w") as packed:
        for name in files.namelist():
            if is_library and name.split("/")[0].removesuffix(".py") not in sys.modules:
                continue
            content, path = files.read(name), f"{place}/{name}"
            if name.endswith(".py") and path in imported and not name.startswith(SHOWN_SOURCE):
                # the standard library needs neither its docstrings nor its assertions
                code = compile(content, path, "exec", dont_inherit=True, optimize=2 * is_library)
                packed.writestr(ZipInfo(f"{name}c"), UNCHECKED + marshal.dumps(code))
            else:
                packed.writestr(ZipInfo(name), content)


(WORK / "introduction.json").write_text(json.dumps(record(), separators=(",", ":")))
pack(Path(kernel.LIBRARY), kernel.LIBRARY, "library.zip", is_library=True)
pack(WORK / "sources.zip", str(Path(kernel.__file__).parent), "packages.zip", is_library=False)

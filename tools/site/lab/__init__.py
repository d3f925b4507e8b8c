"""Builds the lab as a page: the project's own `Lab` in Pyodide, in a worker of the browser.

page.js, models.js    show widgets, as JupyterLab does elsewhere, and play the recorded introduction
link.js               opens the run in the address, and asks before its code runs
worker.js             starts Python
python/page.py        decides which widgets there are
python/kernel.py      does for them what a notebook's kernel does
pack.mjs, pack.py     run the same Python in Node, to record the introduction and to make bytecode
"""

import gzip
import shutil
import subprocess
from collections.abc import Iterator
from html import escape
from pathlib import Path
from string import Template
from zipfile import ZipFile

from raftcore.course.challenges import CHALLENGES
from tools.site.paths import ROOT, WORK
from tools.site.pyodide import RUNTIME, wheel

HERE = Path(__file__).parent
PACKAGES = (
    *("anywidget", "cloudpickle", "comm", "ipywidgets", "msgspec", "psygnal", "traitlets"),
    "typing_extensions",
)
RUNTIME_FILES = (
    *("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "pyodide-lock.json"),
    "python_stdlib.zip",
)


def build(folder: Path) -> None:
    work = WORK / "lab"
    for made in (work, folder / "pyodide"):
        made.mkdir(parents=True, exist_ok=True)
    with ZipFile(work / "sources.zip", "w") as sources:
        for name, content in _sources():
            sources.writestr(name, content)
    _run("node", HERE / "pack.mjs", work)
    shutil.copy(work / "introduction.json", folder)
    for name in ("library", "packages"):
        # Compressed as a whole, it is smaller than file by file. Not named .gz, since some servers
        # would make the browser unpack that.
        packed = gzip.compress((work / name).read_bytes(), mtime=0)
        (folder / f"{name}.bin").write_bytes(packed)
    for name in RUNTIME_FILES:
        shutil.copy(RUNTIME / name, folder / "pyodide")
    _run(
        ROOT / "node_modules" / ".bin" / "esbuild",
        *(HERE / name for name in ("page.js", "page.css", "worker.js")),
        *("--bundle", "--minify", "--format=esm", "--log-level=warning", f"--outdir={folder}"),
    )
    challenges = "".join(f"<option>{escape(name)}</option>" for name in CHALLENGES)
    page = Template((HERE / "index.html").read_text(encoding="utf-8"))
    (folder / "index.html").write_text(page.substitute(challenges=challenges), encoding="utf-8")


def _sources() -> Iterator[tuple[str, bytes]]:
    """All files that the page's Python has beside the standard library, with their paths."""
    for package in PACKAGES:
        with ZipFile(wheel(package)) as files:
            for name in files.namelist():
                if name.endswith((".py", ".so", "/METADATA")) and "/tests/" not in name:
                    yield name, files.read(name)
    for pattern in ("raftcore/**/*.py", "widgets/**/*.py", "widgets/**/*.css", "widgets/js/dist/*"):
        for file in sorted(ROOT.glob(pattern)):
            yield file.relative_to(ROOT).as_posix(), file.read_bytes()
    for file in sorted(HERE.glob("python/*.py")):
        yield file.name, file.read_bytes()


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)  # noqa: S603  the project's own tools

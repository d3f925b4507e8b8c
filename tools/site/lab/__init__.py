"""Builds the lab as a page: the project's own `Lab` in Pyodide, in a worker of the browser.

page.js, models.js    show widgets, as JupyterLab does elsewhere, and play the recorded introduction
link.js               opens the run in the address
files.js              downloads the other files, and says what went wrong with one
worker.js             starts Python
python/page.py        decides which widgets there are
python/kernel.py      does for them what a notebook's kernel does
pack.mjs, pack.py     run the same Python in Node, to record the introduction and to make bytecode

Scripts and styles are inside index.html, so whatever else fails, the page can say so. All other
files have a hash in their names, so a page never gets a cached file of another deployment.
"""

import gzip
import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from hashlib import sha256
from html import escape
from pathlib import Path
from string import Template
from zipfile import ZipFile

from raftcore.course.challenges.catalogue import BY_LAB
from tools.site.paths import ROOT, WORK
from tools.site.pyodide import RUNTIME, wheels

HERE = Path(__file__).parent
PACKAGES = (
    *("anywidget", "cloudpickle", "comm", "ipywidgets", "msgspec", "psygnal", "traitlets"),
    "typing_extensions",
)
RUNTIME_FILES = {
    "loader": "pyodide.mjs",
    "runtime": "pyodide.asm.mjs",
    "wasm": "pyodide.asm.wasm",
    "stdlib": "python_stdlib.zip",
}


def build(folder: Path) -> None:
    work = WORK / "lab"
    work.mkdir(parents=True, exist_ok=True)
    with ZipFile(work / "sources.zip", "w") as sources:
        for name, content in _sources():
            sources.writestr(name, content)
    _run("node", HERE / "pack.mjs", work)
    if folder.exists():
        shutil.rmtree(folder)
    folder.mkdir(parents=True)
    files = {key: _publish(folder, name, content) for key, name, content in _files(work)}
    lock = json.loads((RUNTIME / "pyodide-lock.json").read_bytes()) | {"packages": {}}
    worker = _bundle("worker.js", BUILT_FILES=files, BUILT_LOCK=lock)
    script = _bundle("page.js", BUILT_FILES=files, BUILT_WORKER=worker)
    challenges = "".join(
        f'<optgroup label="Lab {lab}">'
        + "".join(f"<option>{escape(challenge.name)}</option>" for challenge in group)
        + "</optgroup>"
        for lab, group in BY_LAB.items()
    )
    page = Template((HERE / "index.html").read_text(encoding="utf-8"))
    text = page.substitute(challenges=challenges, style=_bundle("page.css"), script=script)
    (folder / "index.html").write_text(text, encoding="utf-8")


def _files(work: Path) -> Iterator[tuple[str, str, bytes]]:
    """What the page downloads: the FileId of files.js, a name and the content."""
    yield "introduction", "introduction.json", (work / "introduction.json").read_bytes()
    for name in ("library", "packages"):
        # Compressed as a whole, it is smaller than file by file. Not named .gz, since some servers
        # would make the browser unpack that.
        yield name, f"{name}.bin", gzip.compress((work / name).read_bytes(), mtime=0)
    for key, name in RUNTIME_FILES.items():
        # more servers compress .js
        yield key, name.replace(".mjs", ".js"), (RUNTIME / name).read_bytes()


def _publish(folder: Path, name: str, content: bytes) -> dict[str, object]:
    """Write a file with a hash in its name. Returns its SiteFile of files.js."""
    stem, _, suffix = name.rpartition(".")
    hashed = f"{stem}-{sha256(content).hexdigest()[:10]}.{suffix}"
    (folder / hashed).write_bytes(content)
    return {"name": hashed, "size": len(content)}


def _bundle(name: str, **constants: object) -> str:
    """A script or a style sheet with all that it imports."""
    return _run(
        *(ROOT / "node_modules" / ".bin" / "esbuild", HERE / name),
        *("--bundle", "--minify", "--format=esm", "--log-level=warning"),
        *(f"--define:{constant}={json.dumps(value)}" for constant, value in constants.items()),
    )


def _sources() -> Iterator[tuple[str, bytes]]:
    """All files that the page's Python has beside the standard library, with their paths."""
    for wheel in wheels(*PACKAGES):
        with ZipFile(wheel) as files:
            for name in files.namelist():
                is_code = name.endswith((".py", ".so")) and "/tests/" not in name
                if is_code or re.search(r"\.dist-info/(METADATA|.*LICENSE)", name):
                    yield name, files.read(name)
    for pattern in ("raftcore/**/*.py", "widgets/**/*.py", "widgets/**/*.css", "widgets/js/dist/*"):
        for file in sorted(ROOT.glob(pattern)):
            yield file.relative_to(ROOT).as_posix(), file.read_bytes()
    for file in sorted(HERE.glob("python/*.py")):
        yield file.name, file.read_bytes()


def _run(*command: str | Path) -> str:
    """Run one of the project's own tools, and return what it prints."""
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout  # noqa: S603

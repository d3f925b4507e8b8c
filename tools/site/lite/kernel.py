"""JupyterLite's kernel: Pyodide, and one archive with all packages, so that it installs nothing."""

import json
import shutil
import subprocess
import sys
import tomllib
from hashlib import sha256
from importlib.metadata import distribution
from pathlib import Path
from zipfile import ZipFile

from raftcore import __version__
from tools.site.paths import ROOT
from tools.site.pyodide import RUNTIME, wheels

HERE = Path(__file__).parent
SITE_PACKAGES = "/lib/python3.14/site-packages"

# fmt: off
PURE_PYTHON = (
    "anywidget", "asttokens", "cloudpickle", "comm", "executing", "ipython",
    "ipython_pygments_lexers", "ipywidgets", "prompt_toolkit", "psygnal", "pure_eval", "pygments",
    "pysyncobj", "sidecar", "stack_data", "traitlets", "typing_extensions", "wcwidth",
)
# fmt: on
"""Copied from this environment, without compiled parts, which are optional."""

PRELOADED = ["micropip", "piplite", "ipykernel", "comm", "pyodide-kernel", "jedi", "ipython"]
"""The kernel installs each of these unless Pyodide has loaded a package of that name. Here they
are empty, and depend on the archive. That has no jedi: IPython completes names without its 5 MB.
"""

RUN_IN_PYODIDE = """
const [runtime, work, packages, code] = process.argv.slice(1);
process.on("uncaughtException", (error) => { console.error(error.message); process.exit(1); });
const python = await (await import(runtime)).loadPyodide();
python.mountNodeFS("/mount", work);
python.mountNodeFS(packages, `${work}/packages`);
python.runPython(code);
"""


def write_kernel(folder: Path, work: Path) -> dict[str, object]:
    """Write the kernel's files. Returns the options with which Pyodide must be loaded."""
    lock = json.loads((RUNTIME / "pyodide-lock.json").read_text(encoding="utf-8"))
    _collect(work / "packages", micropip_version=lock["packages"]["micropip"]["version"])
    shutil.unpack_archive(RUNTIME / "python_stdlib.zip", work / "stdlib")
    node = ["node", "--input-type=module", "--eval", RUN_IN_PYODIDE]
    code = (HERE / "write_bytecode.py").read_text(encoding="utf-8")
    subprocess.run(  # noqa: S603
        [*node, (RUNTIME / "pyodide.mjs").as_uri(), work, SITE_PACKAGES, code], check=True
    )

    for compiled in (work / "stdlib").rglob("*.pyc"):
        compiled.with_suffix(".py").unlink()

    folder.mkdir()
    for name in ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm"):
        shutil.copy(RUNTIME / name, folder)
    shutil.make_archive(str(folder / "python_stdlib"), "zip", work / "stdlib")
    shutil.make_archive(str(folder / "packages"), "zip", work / "packages")
    ZipFile(folder / "empty.zip", "w").close()
    lock["packages"] = {"raft-lab": _lock_entry("raft-lab", folder / "packages.zip", [])} | {
        name: _lock_entry(name, folder / "empty.zip", ["raft-lab"]) for name in PRELOADED
    }
    (folder / "pyodide-lock.json").write_text(json.dumps(lock), encoding="utf-8")
    return {
        "packages": PRELOADED,
        "env": {"PYTHONSTARTUP": f"{SITE_PACKAGES}/startup.py"},
        "convertNullToNone": True,  # else the kernel passes on `jsnull` in the views' commands
    }


def _collect(packages: Path, micropip_version: str) -> None:
    for name in PURE_PYTHON:
        for file in distribution(name).files or ():
            is_for_jupyterlab = {"..", "labextension", "nbextension"} & set(file.parts)
            if not is_for_jupyterlab and file.suffix not in (".pyc", ".so", ".pyd"):
                (packages / file).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(file.locate(), packages / file)
    # It asks for a kind of clock that a browser does not have. The lab gives it its own anyway.
    (packages / "pysyncobj" / "monotonic.py").write_text("from time import monotonic\n")
    own = Path(sys.prefix, "share/jupyter/labextensions/@jupyterlite/pyodide-kernel-extension")
    for file in (*wheels("msgspec", f"micropip=={micropip_version}"), *own.rglob("*.whl")):
        if not file.name.startswith("widgetsnbextension"):
            shutil.unpack_archive(file, packages, "zip")

    left_out = shutil.ignore_patterns("__pycache__", "live")  # it needs processes and sockets
    for name in ("raftcore", "widgets"):
        shutil.copytree(ROOT / name, packages / name, ignore=left_out)
    _write_metadata(packages / "raft_lab.dist-info")
    shutil.copy(HERE / "needs_installed_lab.py", packages)
    (packages / "startup.py").write_text(
        'get_ipython().extension_manager.load_extension("needs_installed_lab")\n'
        "get_ipython().Completer.use_jedi = False\n",
        encoding="utf-8",
    )


def _write_metadata(folder: Path) -> None:
    """The lab finds its viewers there."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    folder.mkdir()
    (folder / "METADATA").write_text(f"Name: {project['name']}\nVersion: {__version__}\n")
    with (folder / "entry_points.txt").open("w") as file:
        for group, points in project["entry-points"].items():
            file.writelines([f"[{group}]\n", *(f"{name} = {it}\n" for name, it in points.items())])


def _lock_entry(name: str, file: Path, depends: list[str]) -> dict[str, object]:
    return {
        "name": name,
        "version": "0",
        "file_name": file.name,
        "sha256": sha256(file.read_bytes()).hexdigest(),
        "install_dir": "site",
        "package_type": "package",
        "imports": [],
        "depends": depends,
    }

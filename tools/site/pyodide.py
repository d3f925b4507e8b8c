"""Python for the browser: the runtime from npm, and wheels for it from PyPI."""

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tools.site.paths import ROOT, WORK

RUNTIME = ROOT / "node_modules" / "pyodide"
"""package.json has its version, which must fit the next line."""

TARGET = ("--python-version", "3.14", "--platform", "pyemscripten_2026_0_wasm32")


def wheel(name: str) -> Path:
    """The wheel of a package for Pyodide, in the version of constraints.txt."""
    with TemporaryDirectory() as folder:
        _pip(
            *("download", "--no-deps", "--only-binary", ":all:", *TARGET, "--dest", folder),
            *("--constraint", str(ROOT / "constraints.txt"), name),
        )
        [file] = Path(folder).iterdir()
        kept = WORK / "wheels" / file.name
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_bytes(file.read_bytes())
    return kept


def _pip(*words: str) -> None:
    command = [sys.executable, "-m", "pip", "--disable-pip-version-check", "-qq", *words]
    subprocess.run(command, check=True)  # noqa: S603  pip, with this file's own arguments

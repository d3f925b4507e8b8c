"""Python for the browser: the runtime from npm, and wheels for it from PyPI."""

import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tools.site.paths import ROOT, WORK

RUNTIME = ROOT / "node_modules" / "pyodide"
"""package.json has its version, which must fit the next line."""

TARGET = ("--python-version", "3.14", "--platform", "pyemscripten_2026_0_wasm32")


def wheels(*names: str) -> list[Path]:
    """The wheels of these packages for Pyodide, in the versions of constraints.txt."""
    kept = WORK / "wheels"
    with TemporaryDirectory() as folder:
        _pip(
            *("download", "--no-deps", "--only-binary", ":all:", *TARGET, "--dest", folder),
            *("--constraint", str(ROOT / "constraints.txt"), *names),
        )
        shutil.copytree(folder, kept, dirs_exist_ok=True)
        return sorted(kept / file.name for file in Path(folder).iterdir())


def _pip(*words: str) -> None:
    command = [sys.executable, "-m", "pip", "--disable-pip-version-check", "-qq", *words]
    subprocess.run(command, check=True)  # noqa: S603  pip, with this file's own arguments

"""A student's Windows laptop, as far as Wine can stand in for one: Python, and the installed lab.

Wine's own faults are worked around here, and never in the lab.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from helpers.paths import ROOT
from helpers.tracked import git

PYTHON_VERSION = "3.14"  # conda-forge's mirrors don't all have 3.15 for Windows
USER = "Jürgen Müller"

FOLDER = ROOT / "build/wine"
PREFIX = FOLDER / "prefix"
DRIVE_C = PREFIX / "drive_c"
BASE_PYTHON = DRIVE_C / "Python"
HOME = DRIVE_C / "users" / USER
DOCUMENTS = HOME / "OneDrive - Technische Universität München/Dokumente"
SOURCE = DOCUMENTS / "Verteilte Systeme (WS 26)/raft-lab-main"
"""Its path is too long for a `.venv` inside it, on a Windows without long paths."""

VENV = HOME / "raft-env"
PYTHON = VENV / "Scripts/python.exe"
RAFT_LAB = VENV / "Scripts/raft-lab.exe"

UNSET = ("PYTHON", "PYTEST_", "PIP_FIND_LINKS", "LC_", "DISPLAY", "WAYLAND_DISPLAY")
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(UNSET)} | {
    "WINEPREFIX": str(PREFIX),
    "WINEDEBUG": "-all",
    # NumPy needs Microsoft's ucrtbase, which comes with this Python. mountmgr slows each `stat`.
    "WINEDLLOVERRIDES": "ucrtbase=n,b;mscoree,mshtml,winedbg.exe,winemenubuilder.exe,mountmgr.sys=",
    "LANG": "C.UTF-8",
    "USER": USER,
}

ON_ONE_CORE = "taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))
"""Each use of a file is a call to Wine's server, which takes four times as long across cores."""


def windows_path(path: Path) -> str:
    return "C:\\" + str(path.relative_to(DRIVE_C)).replace("/", "\\")


def command(*words: str | Path) -> list[str]:
    """The command that runs these words under Wine, which gets each Path as Windows writes it."""
    arguments = (windows_path(word) if isinstance(word, Path) else word for word in words)
    return [*ON_ONE_CORE, "wine", *arguments]


def run(*words: str | Path, folder: Path = SOURCE, code: int = 0) -> str:
    """Run a Windows program, check its exit code, and return what it has printed."""
    process = subprocess.run(
        command(*words),
        cwd=folder,
        env=ENVIRONMENT,
        input=b"",
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    output = process.stdout.decode("cp1252", errors="replace").replace("\r\n", "\n")
    assert process.returncode == code, output
    return output


def _run_on_linux(*words: str | Path) -> None:
    subprocess.run(words, cwd=ROOT, env=ENVIRONMENT, stdin=subprocess.DEVNULL, check=True)


def start() -> None:
    """Start Wine's own processes, which would otherwise keep the pipe of some command open."""
    PREFIX.mkdir(parents=True, exist_ok=True)
    stop()  # after a check that was killed
    with (FOLDER / "wine.log").open("wb") as log:
        server = [*ON_ONE_CORE, "wineserver", "-p"]
        for words in (server, command("wineboot"), command("winecfg", "-v", "win10")):
            subprocess.run(words, env=ENVIRONMENT, input=b"", stdout=log, stderr=log, check=True)


def stop() -> None:
    """End all processes of this Windows."""
    subprocess.run(["wineserver", "-k"], env=ENVIRONMENT, check=False)  # it fails if none runs
    _run_on_linux("wineserver", "-w")


def install_python() -> None:
    if (BASE_PYTHON / ".ready").exists():
        return
    shutil.rmtree(BASE_PYTHON, ignore_errors=True)
    _run_on_linux(
        *("micromamba", "create", "--yes", "--quiet", "--root-prefix", FOLDER / "mamba"),
        *("--prefix", BASE_PYTHON, "--platform", "win-64", "--channel", "conda-forge"),
        f"python={PYTHON_VERSION}",
    )
    for linux_folder in ("lib", "bin"):  # Wine could take lib for Lib
        shutil.rmtree(BASE_PYTHON / linux_folder, ignore_errors=True)
    (BASE_PYTHON / "DLLs/_wmi.pyd").unlink()  # under Wine, it hangs or crashes
    # Wine 8 has neither CopyFile2, which shutil uses, nor ProcessPrng, which wheels in Rust use.
    module = BASE_PYTHON / "Lib/shutil.py"
    source = module.read_bytes().replace(b'hasattr(_winapi, "CopyFile2")', b"False")
    module.unlink()  # it is a hard link into micromamba's cache
    module.write_bytes(source)
    exports = FOLDER / "prng.def"
    exports.write_bytes(
        b"LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n"
    )
    library = DRIVE_C / "windows/system32/bcryptprimitives.dll"
    _run_on_linux("ld", "-m", "i386pep", "--shared", "-e", "0", exports, "-o", library)
    (BASE_PYTHON / ".ready").touch()


def copy_source() -> None:
    shutil.rmtree(DOCUMENTS, ignore_errors=True)
    for name in git("ls-files"):
        (SOURCE / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, SOURCE / name)


def readme_commands() -> list[list[str | Path]]:
    """The README's three commands for PowerShell, with its variable and `py` filled in."""
    readme = (ROOT / "README.md").read_text("utf-8")
    [block] = re.findall(r"    py -m venv.*\n(?:    .*\n)+", readme)
    commands = []
    for line in block.splitlines():
        words = line.strip().removeprefix("& ").split()
        program, *arguments = (word.replace("$HOME", windows_path(HOME)) for word in words)
        commands.append(
            [BASE_PYTHON / "python.exe" if program == "py" else f"{program}.exe", *arguments]
        )
    return commands


def install_lab() -> None:
    """Follow the README. pip would take many minutes for the dependencies, so uv brings those."""
    make_environment, install, _ = readme_commands()
    pins = (ROOT / "constraints.txt").read_bytes()
    installed_pins = VENV / "constraints.txt"
    if not installed_pins.exists() or installed_pins.read_bytes() != pins:
        shutil.rmtree(VENV, ignore_errors=True)
        run(*make_environment)
        _install_dependencies()
        installed_pins.write_bytes(pins)
    run(*install)


def _install_dependencies() -> None:
    packages = FOLDER / "packages"
    shutil.rmtree(packages, ignore_errors=True)
    _run_on_linux(
        *(ROOT / "build/uv/bin/uv", "pip", "install", "--quiet", "--python", sys.executable),
        *("--python-version", PYTHON_VERSION, "--python-platform", "x86_64-pc-windows-msvc"),
        *("--target", packages, "--constraint", "constraints.txt"),
        *("--requirements", "pyproject.toml", "--extra", "test"),
    )
    shutil.rmtree(packages / "bin")  # scripts for Linux
    for path in packages.iterdir():
        path.move_into(VENV if path.name in ("share", "etc") else VENV / "Lib/site-packages")

"""The command `raft-lab open`, which copies the labs that are missing and opens the tour."""

import argparse
import json
import os
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import quote

from raftcore._support.program_name import program_name
from raftcore.course.copy_labs import TOUR, copy_missing, lab_files
from raftcore.vocabulary.errors import ConfigError, FileError

WORKSPACE = Path(__file__).with_name("jupyterlab_workspace.json")
"""It has the file browser closed, which leaves more room for the lab."""

NO_NEWS = {"disabledExtensions": {"@jupyterlab/apputils-extension:announcements": True}}


def add_commands(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Describe the command."""
    command = commands.add_parser(
        "open", help="copy the notebooks that are missing, and open the tour in JupyterLab"
    )
    command.set_defaults(run=run)
    command.add_argument(
        "folder",
        type=Path,
        nargs="?",
        default="." if Path(TOUR).is_file() else "labs",
        metavar="FOLDER",
        help="where your notebooks are kept (default: labs, or this folder if it has the tour)",
    )
    command.add_argument(
        "--port", type=int, default=8888, help="if it is in use, another is taken (default: 8888)"
    )
    command.add_argument("--no-browser", action="store_true", help="only print the address")


def run(wanted: argparse.Namespace) -> int:
    """Run JupyterLab until it is stopped. Raises ConfigError and FileError."""
    if not 0 < wanted.port < 2**16:
        raise ConfigError(f"--port must be between 1 and 65535, not {wanted.port}")
    folder = wanted.folder.resolve()
    copied = _fill(folder)
    browser = _has_screen() and not wanted.no_browser
    sys.stdout.write(
        f"The labs are in {folder}{f' (files copied: {copied})' if copied else ''}.\n"
        f"{'The tour opens in your browser. If it does not, open' if browser else 'Open'} "
        "the address shown below. Press Ctrl-C twice to stop.\n"
    )
    sys.stdout.flush()
    # In a clone, the labs link to the documents beside their folder.
    root = folder.parent if folder.parent == Path.cwd().resolve() else folder
    _run_jupyterlab(root, (folder / TOUR).relative_to(root), wanted.port, browser)
    return 0


def _fill(folder: Path) -> int:
    """Copy what is missing, unless the folder is used for something else."""
    advice = f"name another folder: {program_name()} open FOLDER"
    has_labs = any((folder / name).exists() for name in lab_files())
    try:
        if has_labs or not any(folder.glob("[!.]*")):
            return copy_missing(folder)
    except (OSError, FileError) as error:
        raise FileError(f"the labs can't be copied to {folder} ({error}); {advice}") from error
    raise FileError(f"{folder} has other files, and none of the labs; {advice}")


def _has_screen() -> bool:
    """Without one, a browser for the terminal might start and hide the address."""
    variables = "DISPLAY", "WAYLAND_DISPLAY", "BROWSER"
    return any(map(os.environ.get, variables)) or sys.platform != "linux"


def _run_jupyterlab(root: Path, notebook: Path, port: int, browser: bool) -> None:
    """Run it in this process, so that it handles Ctrl-C itself.

    Its settings are in a temporary folder, so the user's own stay as they are.
    """
    # These take seconds to import, which --help does not need.
    from ipykernel.kernelspec import write_kernel_spec  # noqa: PLC0415
    from jupyterlab.labapp import LabApp  # noqa: PLC0415
    from jupyterlab_server.workspaces_handler import WorkspacesManager  # noqa: PLC0415

    with TemporaryDirectory(prefix="raft-lab-", ignore_cleanup_errors=True) as name:
        settings = Path(name)
        # The user may have a kernel of this name for a Python without the lab.
        write_kernel_spec(settings / "kernels" / "python3")
        (settings / "labconfig").mkdir()
        (settings / "labconfig" / "page_config.json").write_text(json.dumps(NO_NEWS), "utf-8")
        WorkspacesManager(name).save("default", WORKSPACE.read_text(encoding="utf-8"))
        for variable in ("JUPYTER_PATH", "JUPYTER_CONFIG_PATH"):
            os.environ[variable] = os.pathsep.join(filter(None, [name, os.environ.get(variable)]))
        LabApp.launch_instance(
            [
                "--ip=127.0.0.1",
                f"--port={port}",
                "--allow-root",  # as in a container
                "--log-level=WARN",
                f"--ServerApp.root_dir={root}",
                f"--LabApp.workspaces_dir={settings}",
                f"--LabApp.default_url=/lab/tree/{quote(notebook.as_posix())}",
                *([] if browser else ["--no-browser"]),
            ]
        )

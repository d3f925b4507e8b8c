"""The course in JupyterLite. docs/decisions/screen.md has the reasons."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

from raftcore._support.lab_files import TOUR, lab_files
from raftcore.cli.open_tour import WORKSPACE
from tools.site.lite.kernel import write_kernel
from tools.site.paths import WORK

EXTENSIONS = (
    "@jupyterlite/pyodide-kernel-extension",
    "@jupyter-widgets/jupyterlab-manager",
    "@jupyter-widgets/jupyterlab-sidecar",
    "anywidget",
)
TOUR_NOTE = (
    "Parts 6 and 7 need the installed lab: on the website, Python has no plotly and no pandas."
)
"""Only the site's copy of the tour has it: it would puzzle a beginner who has installed the lab."""


def runs_in_browser(notebook: Path) -> bool:
    """Whether a notebook runs in JupyterLite, except for the parts that its first cell names."""
    first = json.loads(notebook.read_text(encoding="utf-8"))["cells"][0]
    return "This notebook needs the installed lab" not in "".join(first["source"])


def course_files() -> dict[str, bytes]:
    """The contents of each file in JupyterLite, by its path."""
    files = lab_files()
    tour = json.loads(files[TOUR])
    tour["cells"][0]["source"].append(f"\n\n{TOUR_NOTE}")
    files[TOUR] = json.dumps(tour, indent=1).encode()
    return files


def build(folder: Path) -> None:
    source = WORK / "lite"
    for old in (source, folder):
        if old.exists():
            shutil.rmtree(old)
    _copy_course(source / "files")
    (source / "workspaces").mkdir()
    shutil.copy(
        WORKSPACE,
        source / "workspaces" / "default.jupyterlab-workspace",
    )
    kernel = {
        "pyodideUrl": "./pyodide/pyodide.mjs",
        "disablePyPIFallback": True,
        "loadPyodideOptions": write_kernel(source / "pyodide", WORK / "lite" / "kernel"),
    }
    page = {
        "appName": "Raft lab",
        # its spinner turns whenever a lab plays, and the status bar says the same
        "disabledExtensions": ["@jupyterlite/apputils-extension:kernel-status"],
        "litePluginSettings": {"@jupyterlite/pyodide-kernel-extension:kernel": kernel},
    }
    installed = Path(sys.prefix, "share", "jupyter", "labextensions")
    options = {
        "apps": ["lab"],
        "no_sourcemaps": True,
        "no_unused_shared_packages": True,
        "ignore_sys_prefix": ["federated_extensions"],  # plotly's is among them
        "federated_extensions": [str(installed / name) for name in EXTENSIONS],
        "output_dir": str(folder),
    }
    for name, content in {
        "jupyter-lite.json": {"jupyter-lite-schema-version": 0, "jupyter-config-data": page},
        "jupyter_lite_config.json": {"LiteBuildConfig": options},
    }.items():
        (source / name).write_text(json.dumps(content), encoding="utf-8")
    command = [sys.executable, "-m", "jupyterlite_core", "build"]
    done = subprocess.run(command, cwd=source, capture_output=True, text=True, check=False)  # noqa: S603
    if done.returncode:
        sys.exit(done.stdout + done.stderr)
    shutil.move(source / "pyodide", folder)
    _leave_file_browser_closed(folder)
    _name_the_labs_page(folder / "lab" / "index.html")
    _check_host(folder / "lab" / "index.html")


def _leave_file_browser_closed(folder: Path) -> None:
    """JupyterLite opens it for `?path=`, and has no setting for that. The lab needs the room."""
    scripts = (folder / "build").glob("*.js")
    [opener] = (it for it in scripts if b"Opens documents from URL path" in it.read_bytes())
    call = rb'\w+\.execute\("docmanager:show-in-file-browser"\),'
    script, count = re.subn(call, b"", opener.read_bytes())
    assert count == 1, "this version of JupyterLite opens the file browser in another way"
    opener.write_bytes(script)


def _name_the_labs_page(index: Path) -> None:
    """Share → Copy link makes its links from that address."""
    page = index.read_text(encoding="utf-8")
    assert page.count("<html>") == 1, "this version of JupyterLite begins its page in another way"
    index.write_text(page.replace("<html>", '<html data-rl-page="../../lab/">'), encoding="utf-8")


def _check_host(index: Path) -> None:
    """JupyterLite itself does not say what its host lacks."""
    script = Path(__file__).with_name("check_host.js").read_text(encoding="utf-8")
    page = index.read_text(encoding="utf-8")
    checked = page.replace("</body>", f'<script type="module">{script}</script></body>')
    index.write_text(checked, encoding="utf-8")


def _copy_course(files: Path) -> None:
    for name, contents in course_files().items():
        (files / name).parent.mkdir(parents=True, exist_ok=True)
        (files / name).write_bytes(contents.replace(b'"name": "python3"', b'"name": "python"'))

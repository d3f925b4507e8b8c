"""The notebooks as pages, with a picture below each cell that opens a lab.

Other outputs are left out: they would give away what the reader is asked to predict.
"""

import io
import re
import shutil
from contextlib import chdir, redirect_stdout
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import nbformat
from nbformat import NotebookNode
from nbformat.v4 import new_output

from raftcore.live import LiveCluster
from tools.site.docs.documents import download_link, save
from tools.site.lite import runs_in_browser
from tools.site.paths import ROOT
from widgets.jupyter import cell_outputs

LABS = ROOT / "labs"
OPENS_LAB = re.compile(r"^lab = ", re.MULTILINE)
PICTURE = "A still picture of the lab that this cell opens"


def write(sources: Path) -> None:
    for file in sorted(LABS.glob("**/*.ipynb")):
        if file.parent.name == ".ipynb_checkpoints":
            continue
        notebook = nbformat.read(file, as_version=4)
        _add_pictures(notebook, file)
        title, _, text = notebook.cells[0].source.partition("\n")
        notebook.cells[0].source = f"{title}\n\n{_ways_to_run(file, sources)}\n{text}"
        notebook.metadata["language_info"] = {"name": "python"}
        save(sources / file.relative_to(ROOT), nbformat.writes(notebook))


def _ways_to_run(file: Path, sources: Path) -> str:
    path = file.relative_to(LABS)
    root = "../" * len(path.parts)
    if runs_in_browser(file):
        address = f"{root}lite/lab/index.html?path={path.as_posix()}"
        way = f'<a class="button" href="{address}">Run it in your browser</a>'
    else:
        way = f"[Install the lab to run it]({root}README.md#start)"  # its first cell says why
    return f"```{{container}} ways-to-run\n{way} {download_link(file, sources)}\n```"


def _add_pictures(notebook: NotebookNode, file: Path) -> None:
    """Run the cells up to the last one that opens a lab, without a kernel, which is faster."""
    cells = [cell for cell in notebook.cells if cell.cell_type == "code"]
    while cells and not OPENS_LAB.search(cells[-1].source):
        cells.pop()
    names: dict[str, Any] = {"__name__": "__main__"}
    with TemporaryDirectory() as folder, chdir(folder), redirect_stdout(io.StringIO()):
        for starter in file.parent.glob("*.py"):
            shutil.copy(starter, folder)
        try:
            for number, cell in enumerate(cells, 1):
                code = compile(cell.source, f"<{file.name}, code cell {number}>", "exec")
                exec(code, names)  # noqa: S102  the project's own notebooks
                if OPENS_LAB.search(cell.source):
                    names["lab"].pause()
                    picture = {"image/svg+xml": names["lab"].snapshot().data}
                    cell.outputs = [new_output("display_data", picture)]
                    cell.metadata["mystnb"] = {
                        "image": {"alt": PICTURE},
                        "figure": {"caption": PICTURE},
                    }
        finally:
            live = [value for value in names.values() if isinstance(value, LiveCluster)]
            for opened in (*cell_outputs.all_outputs(), *live):
                opened.close()

"""The notebooks as pages, with their results."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import nbformat

from raftcore._support.lab_files import LABS
from tools.site.docs import outputs
from tools.site.docs.documents import download_link, save
from tools.site.docs.execution import execute
from tools.site.lite import runs_in_browser
from tools.site.paths import ROOT, tracked


def write(sources: Path, html: Path) -> None:
    """Write the pages among the sources, and the files that they load into the built site."""
    files = tracked("labs/**/*.ipynb")
    outputs.write_plotly(html)
    with ThreadPoolExecutor(min(os.process_cpu_count() or 1, 4)) as pool:
        for file, notebook in zip(files, pool.map(execute, files), strict=True):
            outputs.prepare(notebook, file, html)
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

"""Runs a notebook in a kernel, so that its cells have their outputs."""

import os
import re
import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

import nbformat
from nbclient import NotebookClient
from nbformat import NotebookNode

from raftcore.course.student_seed import PLACEHOLDER

FOR_STUDENTS_TO_SOLVE = ("exercises", "project")
FEWER_RUNS = "RUNS = max(RUNS // 10, 2)  # only in this draft of the site"


def execute(file: Path) -> NotebookNode:
    """The notebook with its outputs, and with those of tools/site/stills.py.

    An exercise runs only up to its last lab, since the rest would grade an empty solution.
    If SITE_DRAFT is set, a study uses fewer seeds, and its code shows that.
    """
    notebook = nbformat.read(file, as_version=4)
    cells = [cell for cell in notebook.cells if cell.cell_type == "code"]
    if file.parent.name in FOR_STUDENTS_TO_SOLVE:
        while cells and "lab = " not in cells[-1].source:
            cells.pop()
    if file.parent.name == "studies" and os.environ.get("SITE_DRAFT"):
        for cell in cells:
            cell.source = re.sub(r"(?m)^RUNS = .*", rf"\g<0>\n{FEWER_RUNS}", cell.source)
    running = nbformat.v4.new_notebook()
    running.cells = [nbformat.v4.new_code_cell("%load_ext tools.site.stills")]
    for cell in cells:
        running.cells.append(cell)
        if PLACEHOLDER in cell.source:  # questions refuse it, but the page must still show it
            running.cells.append(nbformat.v4.new_code_cell('student = "ada"'))
    with TemporaryDirectory() as folder:
        for starter in file.parent.glob("*.py"):
            shutil.copy(starter, folder)
        NotebookClient(
            running,
            timeout=600,
            coalesce_streams=True,
            store_widget_state=False,
            extra_arguments=["--IPKernelApp.log_level=ERROR"],
        ).execute(cwd=folder)
    return notebook

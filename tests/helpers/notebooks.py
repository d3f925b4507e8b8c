"""The labs' notebooks, as source code."""

import json
from pathlib import Path
from typing import Any

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from widgets.jupyter.dock_pane import dock_pane


def code_cells(name: str) -> list[str]:
    """The code of each code cell of this notebook in `labs`."""
    cells = json.loads((LABS / name).read_text(encoding="utf-8"))["cells"]
    return ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]


def experiment(name: str, number: int) -> str:
    """The code of one code cell of a lab.

    number: 1 for the first one; those with only a question do not count.
    """
    return [
        code
        for code in code_cells(name)
        if not code.startswith("from widgets.course import predict\n")
    ][number - 1]


def cluster_of(name: str, number: int) -> Cluster:
    """Runs this experiment of a lab, alone, and returns its cluster."""
    return run_cell(experiment(name, number))


def run_cell(code: str) -> Cluster:
    """Runs the code of a cell, closes its lab, and returns its cluster."""
    cluster = names_after(code)["cluster"]
    assert isinstance(cluster, Cluster)
    return cluster


def names_after(code: str) -> dict[str, Any]:
    """Runs the code of a cell, closes its lab, and returns the names that it has defined."""
    names: dict[str, Any] = {"display": print}  # IPython has it built in
    exec(code, names)
    if "lab" in names:
        names["lab"].close()
        dock_pane.close()
    return names


def names_after_analysis(name: str) -> dict[str, Any]:
    """Runs the cells of a lab that open no lab and ask no question, and returns their names."""
    cells = [code for code in code_cells(name) if "lab = " not in code and "predict(" not in code]
    return names_after("\n".join(cells))


def write_notebook(path: Path, *cells: str, kind: str = "code") -> Path:
    made = [{"cell_type": kind, "source": cell.splitlines(keepends=True)} for cell in cells]
    path.write_text(json.dumps({"cells": made}))
    return path

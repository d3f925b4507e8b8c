"""Tells front ends apart by the metadata of their requests. Their styles are in js/front_ends.css.

VS Code and Colab are the *editors*: unlike the other front ends, they are not built on JupyterLab.
"""

from typing import Any


def cell_id(request: dict[str, Any]) -> str | None:
    """The id of the cell that this request runs, if the front end sends one."""
    metadata = request.get("metadata", {})
    cell: str | None = metadata.get("cellId") or metadata.get("colab", {}).get("cell_id")
    return cell


def is_from_editor(request: dict[str, Any]) -> bool:
    """Whether this request runs a cell of VS Code or Colab.

    We can't ask an editor whether it has panes, as dock_output.py asks the others: VS Code waits
    a minute for sidecar's module, and Colab lacks a model that the question needs.
    """
    cell = str(cell_id(request))
    return cell.startswith("vscode-notebook-cell:") or "colab" in request.get("metadata", {})

"""Tells front ends apart by their requests' metadata. Their styles are in js/front_ends.css."""

from typing import Any


def cell_id(request: dict[str, Any]) -> str | None:
    """The id of the cell that this request runs, if the front end sends one."""
    cell: str | None = request.get("metadata", {}).get("cellId")
    return cell


def is_from_vs_code(request: dict[str, Any]) -> bool:
    """Whether this request runs a cell of VS Code, which is not built on JupyterLab.

    We can't ask VS Code whether it has panes, as dock_output.py asks the others: it would wait a
    minute for sidecar's module.
    """
    return str(cell_id(request)).startswith("vscode-notebook-cell:")

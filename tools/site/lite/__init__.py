"""The course in JupyterLite."""

import json
from pathlib import Path


def runs_in_browser(notebook: Path) -> bool:
    """Whether all or most of a notebook runs in JupyterLite. Its first cell says if not."""
    first = json.loads(notebook.read_text(encoding="utf-8"))["cells"][0]
    return "This notebook needs the installed lab" not in "".join(first["source"])

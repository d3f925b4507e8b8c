"""Links and pictures in notebooks and documents."""

import json
import re
from pathlib import Path


def dead_links(folder: Path) -> list[tuple[str, str]]:
    """The relative links that do not lead to a file in this folder, each with its page."""
    files = {file.resolve() for file in folder.rglob("*")}
    return [
        (page.name, link)
        for page in sorted(files)
        if page.suffix in (".ipynb", ".md")
        for link in re.findall(r"\]\(([^)#]+)", _markdown(page))
        if ":" not in link and (page.parent / link).resolve() not in files
    ]


def _markdown(page: Path) -> str:
    text = page.read_text(encoding="utf-8")
    if page.suffix == ".md":
        return text
    cells = json.loads(text)["cells"]
    return "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown")

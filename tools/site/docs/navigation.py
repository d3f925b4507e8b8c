"""The navigation, which is made from the links in docs/README.md and labs/README.md."""

import posixpath
import re
from pathlib import Path

SITE_ONLY_PAGES = {"Use it": ["api"], "Develop it": ["licences"]}
"""The pages that docs/README.md can't link to, by the heading of their section."""

_LINK = re.compile(r"\[([^]]+)\]\(([\w./-]+)\)")


def write(sources: Path) -> None:
    """List the documents below the front page, and the labs below their index."""
    documents = (sources / "docs" / "README.md").read_text(encoding="utf-8")
    for section in documents.split("\n## ")[1:]:
        heading, _, text = section.partition("\n")
        entries = [
            f"{title} <{posixpath.normpath(f'docs/{path}')}>" for title, path in _LINK.findall(text)
        ]
        entries += SITE_ONLY_PAGES.get(heading, [])
        _append_toctree(sources / "index.md", entries, f":caption: {heading}")

    labs = sources / "labs" / "README.md"
    links = _LINK.findall(labs.read_text(encoding="utf-8"))
    _append_toctree(labs, [path for _, path in links if path.endswith(".ipynb")])


def _append_toctree(page: Path, entries: list[str], *options: str) -> None:
    lines = ["", "```{toctree}", ":hidden:", *options, "", *entries, "```", ""]
    with page.open("a", encoding="utf-8") as file:
        file.write("\n".join(lines))

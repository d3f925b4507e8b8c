"""Tells the lab's own files from those that a teacher has added to it, or has solved in place.

`make tidy` writes the list of the lab's files. Those in `labs`, where the tasks are, have a
checksum. A file's `name` is its path in the repository, such as "labs/00_tour.ipynb".
"""

import json
from hashlib import sha256
from pathlib import Path
from typing import Any

from raftcore._support.lab_files import original, rewrite_links
from raftcore.errors import ConfigError

RELEASED = Path(__file__).with_suffix(".json")
"""Maps the name of each file to its checksum, or to "" if it is not in `labs`."""


def released_names() -> list[str]:
    """The lab's files that this installation has.

    Raises ConfigError if one in `labs` was edited, and OSError.
    """
    checksums: dict[str, str] = json.loads(RELEASED.read_bytes())
    names = [name for name in checksums if original(name).is_file()]
    edited_files = [
        str(original(name))
        for name in names
        if checksums[name] and checksum(name) != checksums[name]
    ]
    if edited_files:
        raise ConfigError(
            f"a handout could give away what you wrote in {', '.join(edited_files)}. Keep a copy "
            "elsewhere, and restore the original with git restore, or by installing the lab again. "
            "If students should get your changes, run make tidy in a clone of the repository"
        )
    return names


def checksum(name: str) -> str:
    """Hash what a person may write in a file. Running a notebook does not change that."""
    text = original(name).read_text(encoding="utf-8", errors="replace")
    if name.endswith(".ipynb"):
        try:
            text = "\n".join("".join(cell["source"]) for cell in _cleared(text)["cells"])
        except ValueError, LookupError, TypeError:  # a damaged notebook matches no checksum
            return ""
    # The lab in a handout lacks some links, and can make a handout too.
    return sha256(rewrite_links(text, lambda _link: None).encode()).hexdigest()


def without_outputs(notebook: bytes) -> bytes:
    """The notebook without what running it has added, since outputs may show answers."""
    return notebook_bytes(_cleared(notebook.decode()))


def _cleared(text: str) -> dict[str, Any]:
    notebook: dict[str, Any] = json.loads(text)
    notebook["metadata"].pop("widgets", None)
    notebook["cells"] = [cell for cell in notebook["cells"] if cell["source"]]
    for cell in notebook["cells"]:
        if cell["cell_type"] == "code":
            cell.update(outputs=[], execution_count=None)
    return notebook


def notebook_bytes(notebook: dict[str, Any]) -> bytes:
    """The contents of a notebook's file, in Jupyter's formatting."""
    text = json.dumps(notebook, indent=1, ensure_ascii=False, sort_keys=True)
    return f"{text}\n".encode()

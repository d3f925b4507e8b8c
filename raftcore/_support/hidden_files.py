"""Identifies the files in a folder of submissions that did not come from a student."""

from pathlib import Path

MACOS_FOLDER = "__MACOSX"
"""The folder that macOS adds to an archive.

It has a hidden file for each real one, such as `._01.ipynb`, which is not a notebook.
"""


def is_hidden(path: Path) -> bool:
    """Whether a submitted path is hidden, like Jupyter's checkpoints, or was added by macOS."""
    return any(name.startswith(".") or name == MACOS_FOLDER for name in path.parts)

"""The names of the files and folders that students hand in, and those that are never read."""

import re
from pathlib import Path

from raftcore._support.hidden_files import is_hidden

FOLDER_NAME = re.compile(r"\w([\w .@+'-]{0,98}\w)?")
"""Matches a valid id or assignment name. Each of these becomes a folder's name."""


FOLDER_NAME_ADVICE = "use up to 100 letters and digits, with spaces or . @ + ' - _ between them"


RECEIPT = "receipt.txt"
"""The file that marks a ZIP file as made by a notebook's last cell. The grader ignores its text."""


NOT_BY_STUDENTS = {"site-packages", "raftcore", "widgets", "tests", "__pycache__"}
"""Folders of installed packages and of this project. Some students submit everything."""


def why_skipped(path: Path) -> str:
    """Why the grader does not read a student's file or folder; "" if it does."""
    if path.is_symlink() or not (path.is_dir() or path.is_file()):
        return "it is a link or a device"  # a link could lead to somebody else's file
    if is_hidden(Path(path.name)):
        return "it is hidden"
    if path.name in NOT_BY_STUDENTS:
        return "a folder with this name belongs to the lab or to Python"
    return ""


PROJECT_FILE = "raft.py"

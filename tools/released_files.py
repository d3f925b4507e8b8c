"""Prints the list of the lab's files, by which a handout leaves out a teacher's own."""

import json
import subprocess
import sys
from pathlib import Path

from raftcore._support.lab_files import originals
from raftcore.course.classroom.teacher.released_files import checksum

ROOT = Path(__file__).parents[1]

SUFFIXES_BY_FOLDER = {
    "raftcore": (".py", ".typed", ".go", ".json", ".jinja"),
    "widgets": (".py", ".typed", ".js", ".css", ".json"),
    "docs": (".md", ".json", ".png"),
}
"""The files that students may get besides the labs. Other folders hold model solutions."""


def main() -> None:
    command = ["git", "ls-files", "-z"]
    listing = subprocess.check_output(command, cwd=ROOT, encoding="utf-8")  # noqa: S603  only git
    lab_names = originals()
    checksums = {}
    for name in sorted(listing.split("\0")):
        if name in lab_names:
            checksums[name] = checksum(name)
        elif name.endswith(SUFFIXES_BY_FOLDER.get(name.partition("/")[0], ())):
            checksums[name] = ""
    sys.stdout.write(json.dumps(checksums, indent=2) + "\n")


if __name__ == "__main__":
    main()

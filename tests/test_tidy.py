"""The state of every file: no notes to self, no notebook with outputs."""

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

from helpers.paths import ROOT

NOTES_TO_SELF = re.compile("|".join([r"\bTO" + "DO", r"\bFIX" + "ME", r"\bX" + r"XX\b"]))
LAB_LINE = 65
"""So many characters of a code cell are visible beside a docked lab, in a window of 1366 pixels
without the file browser.
"""

CELL_LINES = 18
"""What students read before they run a cell."""

NOT_OURS = {"build", "node_modules", "__pycache__"}


def files(*endings: str) -> Iterator[Path]:
    for folder, folders, names in os.walk(ROOT):
        folders[:] = sorted(
            name
            for name in folders
            if name not in NOT_OURS and not name.startswith(".") and not name.endswith(".egg-info")
        )
        yield from (Path(folder, name) for name in sorted(names) if name.endswith(endings))


def short(path: Path) -> str:
    return path.relative_to(ROOT).as_posix()


def listed(lines: list[str]) -> str:
    return "\n".join(["", *lines])


def test_nothing_is_left_as_a_note_to_self():
    texts = files(".py", ".js", ".css", ".md", ".toml", ".yml", ".ipynb", "Makefile")
    notes = [
        f"{short(path)}: {line.strip()}"
        for path in texts
        for line in path.read_text(encoding="utf-8").splitlines()
        if NOTES_TO_SELF.search(line)
    ]
    assert not notes, listed(notes)


def test_code_of_labs_fits_beside_a_docked_lab():
    cells = [
        (short(path), "".join(cell["source"]).splitlines())
        for folder in ("labs", "labs/exercises", "labs/project")
        for path in sorted((ROOT / folder).glob("*.ipynb"))
        for cell in json.loads(path.read_text(encoding="utf-8"))["cells"]
        if cell["cell_type"] == "code"
    ]
    long = [
        f"{name}: {line.strip()}" for name, lines in cells for line in lines if len(line) > LAB_LINE
    ]
    long += [
        f"{name}: the cell with {lines[-1]} has {len(lines)} lines"
        for name, lines in cells
        if len(lines) > CELL_LINES
    ]
    assert not long, listed(long)


def test_notebooks_are_kept_without_their_outputs():
    used = [
        short(path)
        for path in files(".ipynb")
        for cell in json.loads(path.read_text(encoding="utf-8"))["cells"]
        if cell.get("outputs") or cell.get("execution_count")
    ]
    assert not used, listed(["make tidy clears the outputs of", *used])

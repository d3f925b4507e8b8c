"""What students write can control neither the teacher's terminal nor a spreadsheet."""

import csv
from pathlib import Path

import pytest
from helpers.sandboxes import real_sandbox

from raftcore._support.spreadsheet import rows_as_csv
from raftcore.cli.main import main


@pytest.mark.parametrize("separator", ",;")
def test_no_cell_is_a_formula_with_either_separator(separator):
    texts = ["=1", "a;=1", "a,+A1", 'a;"@A1', "a; -A1", "a\n=1", "a\r=1", "a\t=1", "\x1b=1"]
    Path("table.csv").write_bytes(rows_as_csv([["ada", text, text] for text in texts]))
    with Path("table.csv").open(encoding="utf-8-sig", newline="") as file:
        cells = [cell for row in csv.reader(file, delimiter=separator) for cell in row]
    assert not [cell for cell in cells if cell.lstrip(' "').startswith(tuple("=+-@"))]


@pytest.mark.slow
def test_file_names_put_no_control_character_on_the_terminal(capsys):
    real_sandbox()
    for name in ("ada/\x1b[2Jx\x9b.zip", "ada/\x1b[2Jraft.py.txt", "b\x1b[2Job/notes.md"):
        Path("in", name).parent.mkdir(parents=True, exist_ok=True)
        Path("in", name).touch()
    main(["grade", "in", "--project", "elections", "--cores", "1"])
    said = "".join(capsys.readouterr())
    assert "[2J" in said
    assert said.replace("\n", "").isprintable()

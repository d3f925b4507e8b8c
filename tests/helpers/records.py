"""A record of what a release did is a file with a name and its value on each line."""

from collections.abc import Mapping
from pathlib import Path

ARROW = " => "


def read_record(file: Path) -> dict[str, str]:
    lines = file.read_text(encoding="utf-8").splitlines()
    assert lines, f"{file} is empty"
    return dict(line.split(ARROW, 1) for line in lines)


def write_record(file: Path, values: Mapping[str, str]) -> None:
    text = "".join(f"{name}{ARROW}{value}\n" for name, value in values.items())
    file.write_text(text, encoding="utf-8", newline="\n")

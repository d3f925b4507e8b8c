"""Lays out the same work as each platform delivers it."""

from collections.abc import Callable, Mapping
from pathlib import Path

from helpers.example_class import zipped

Work = Mapping[str, bytes]
"""One student's files, by name."""

ID, NAME = "1001", "Inès Mörlow"


def write_bytes(folder: Path, files: Work) -> None:
    for name, contents in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(contents)


def hand_in(work: Work) -> bytes:
    """The ZIP file that a student's last cell makes."""
    return zipped({**work, "receipt.txt": "Everything is solved."})


def folder(assignment: str, work: Work) -> Work:
    return {f"{assignment}/{ID}/{name}": contents for name, contents in work.items()}


def canvas(assignment: str, work: Work) -> Work:
    files = {
        f"morlowines_{ID}_{number}_{name}": contents
        for number, (name, contents) in enumerate(work.items(), start=815)
    }
    return {f"{assignment}.zip": zipped(files)}


def moodle(assignment: str, work: Work) -> Work:
    files = {f"{NAME}_7_assignsubmission_file_/{name}": contents for name, contents in work.items()}
    return {f"{assignment}.zip": zipped(files)}


def gradescope(assignment: str, work: Work) -> Work:
    files = {f"submission_5/{name}": contents for name, contents in work.items()}
    metadata = f"submission_5:\n  :submitters:\n  - :name: {NAME}\n    :sid: '{ID}'\n"
    files["submission_metadata.yml"] = metadata.encode()
    export = {f"assignment_7_export/{name}": contents for name, contents in files.items()}
    return {f"{assignment}.zip": zipped(export)}


def nbgrader(assignment: str, work: Work) -> Work:
    files = {
        **work,
        "timestamp.txt": b"2027-01-04 22:39:46.971133 UTC",
        "submission_secret.txt": f"secret of {assignment}".encode(),
    }
    return {f"{ID}/{assignment}/{name}": contents for name, contents in files.items()}


PLATFORMS: tuple[Callable[[str, Work], Work], ...] = (folder, canvas, moodle, gradescope, nbgrader)

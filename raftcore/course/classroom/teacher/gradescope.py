"""Reads who handed in each numbered folder of Gradescope's export."""

import re
from pathlib import Path

import msgspec
from msgspec import Struct

from raftcore.arguments.file_sizes import check_file_size
from raftcore.errors import ConfigError

EXPORT = re.compile(r"assignment_\d+_export")
SUBMISSION = re.compile(r"submission_\d+")
METADATA = "submission_metadata.yml"


class Submitter(Struct, rename=":{}".format):
    """A student in Gradescope's export. `sid` is the school's id, if Gradescope has it."""

    name: str
    sid: str = ""
    email: str = ""


class _Submission(Struct, rename=":{}".format):
    submitters: list[Submitter]


def read_submitters(export: Path) -> dict[str, list[Submitter]]:
    """The submitters by the name of their folder. Raises ConfigError, FileError and OSError."""
    import yaml  # type: ignore[import-untyped]  # noqa: PLC0415  autograders don't install it

    check_file_size(export / METADATA, "Gradescope's list of submissions", b"submission_")
    advice = "use Export Submissions of a programming assignment in Gradescope"
    try:
        # some exports have document markers between the submissions
        text = re.sub(r"(?m)^(---|\.\.\.) *$", "", (export / METADATA).read_text(encoding="utf-8"))
        content = yaml.load(text, yaml.BaseLoader)  # noqa: S506  only strings, so 007 stays 007
        submissions = msgspec.convert(content, dict[str, _Submission])
    except (UnicodeError, RecursionError, yaml.YAMLError, msgspec.ValidationError) as error:
        raise ConfigError(f"{METADATA} can't be read ({error}); {advice}") from None
    folders = {path.name for path in export.iterdir() if SUBMISSION.fullmatch(path.name)}
    if unmatched_folders := folders ^ submissions.keys():
        raise ConfigError(
            f"{min(unmatched_folders)!r} needs both a folder and an entry in {METADATA}; {advice}"
        )
    return {folder: submission.submitters for folder, submission in submissions.items()}

"""Compares text with a golden file: a file that holds the expected wording."""

from dataclasses import dataclass
from difflib import unified_diff
from pathlib import Path

import pytest


@dataclass(frozen=True)
class Golden:
    """The fixture `golden`. With `pytest --rewrite` it updates the file instead of comparing."""

    default_path: Path
    rewrite: bool

    def __call__(self, text: str, path: Path | None = None) -> None:
        """Fail with a diff unless the file holds `text`."""
        path = path or self.default_path
        actual = text.removesuffix("\n") + "\n"
        if self.rewrite:
            path.parent.mkdir(exist_ok=True)
            path.write_text(actual, encoding="utf-8", newline="\n")
            return

        expected = path.read_text(encoding="utf-8") if path.exists() else ""
        if actual != expected:
            diff = unified_diff(
                expected.splitlines(), actual.splitlines(), path.name, "actual", lineterm=""
            )
            hint = "If the new text is right, run this test with --rewrite."
            pytest.fail("\n".join([*diff, hint]), pytrace=False)

"""A sample of `make fuzz`: whatever the input, only documented errors come of it, and what is
refused changes nothing.
"""

from random import Random

import pytest

from raftcore.vocabulary.errors import FileError
from tools.input_fuzz import inputs
from tools.input_fuzz.inputs import INPUT_KINDS

CASES = {
    "command": 2_000,
    "scenario": 500,
    "history": 300,
    "recording": 100,
    "page": 60,
    "calls": 60,
    "makes": 1_000,
    "figures": 300,
    "screens": 300,
    "ui_commands": 4,
    "studies": 300,
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", INPUT_KINDS)
def test_junk_gets_documented_errors(kind: str) -> None:
    for number in range(CASES[kind]):
        INPUT_KINDS[kind](Random(f"{kind} {number}"))


@pytest.mark.parametrize("kind", ["recording", "page"])
@pytest.mark.parametrize(
    "function", ["recording.parquet_file.check_columns", "recording.recording.outages_frame"]
)
def test_an_error_with_a_sound_recording_is_a_failure(
    kind: str, function: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object) -> None:
        raise FileError("it is damaged")

    monkeypatch.setattr(f"raftcore.{function}", refuse)
    inputs._recordings.cache_clear()
    inputs._parsed.cache_clear()
    with pytest.raises(FileError, match="it is damaged"):
        INPUT_KINDS[kind](Random(0))

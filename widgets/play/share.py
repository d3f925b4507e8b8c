"""Sharing a run: as a link, as code for a notebook cell, as a test for pytest, or as files."""

from collections.abc import Callable
from importlib.util import find_spec
from itertools import count
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.errors import ControlError
from raftcore.formats.scenario import Scenario
from raftcore.trace.run import Run
from widgets.play.run_adapter import adapt_run


def run_as_text(
    run: Run,
    at_ms: float,
    text_format: object,
    caption: str = "",
    challenge_of: Callable[[Scenario], str] = lambda _: "",
    *,
    hide_fates: bool = False,
) -> str:
    """A text that repeats the run up to `at_ms`.

    `text_format` is "link" for a URL's fragment, "code" for a notebook cell, or "test" for pytest.
    A link also carries the caption, `hide_fates`, and the name of the challenge that `challenge_of`
    finds for the scenario. Raises ControlError and ConfigError.
    """
    adapter = adapt_run(run)
    match text_format:
        case "link":
            shared_run = adapter.shared_run(at_ms)
            challenge = challenge_of(shared_run.scenario)
            link = replace(shared_run, caption=caption, challenge=challenge, hide_fates=hide_fates)
            return link.fragment()
        case "code":
            return adapter.as_code(at_ms)
        case "test":
            return adapter.as_test(at_ms)
        case other:
            raise ControlError(
                f"a run can't be copied as {short_repr(other)}; choose link, code or test"
            )


def save_run(run: Run, folder: Path) -> tuple[Path, Path | None]:
    """Write the run's scenario and recording to new files in this folder, and return their paths.

    Without pandas and pyarrow there is no recording. Raises OSError and ControlError.
    """
    adapter = adapt_run(run)
    stem = f"run-seed{run.scenario.seed}-{int(run.now_ms)}ms"
    names = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
    # Choose an unused name, so that no file is overwritten.
    name = next(name for name in names if not any(folder.glob(f"{name}.*")))
    scenario_path = folder / f"{name}.json"
    recording_path = folder / f"{name}.parquet"
    if adapter.cluster and not (find_spec("pandas") and find_spec("pyarrow")):
        run.scenario.save(scenario_path)
        return scenario_path, None
    recording = adapter.recording
    with recording.paused:  # so that both files end at the same moment
        run.scenario.save(scenario_path)
        recording.save(recording_path)
    return scenario_path, recording_path

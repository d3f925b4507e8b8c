"""No export replaces a saved recording, whatever the recording's file is called."""

from pathlib import Path

import pytest

from raftcore import Cluster, FileError, Recording, diff
from widgets import Step, Story, to_html

EXPORTS = {
    "page": to_html,
    "story": lambda run, path: Story("A run", run, [Step(at_ms=100, caption="Wait")]).to_html(path),
    "history": lambda run, path: run.to_edn(path),
    "scenario": lambda run, path: run.scenario.save(path),
}


@pytest.fixture(scope="module")
def run() -> Recording:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    return cluster.recording


@pytest.mark.parametrize("name", ["run.parquet", "RUN.PARQUET", "run"])
@pytest.mark.parametrize("export", EXPORTS)
def test_an_export_does_not_replace_a_recording(
    run: Recording, export: str, name: str, tmp_path: Path
):
    path = tmp_path / name
    run.save(path)
    with pytest.raises(FileError, match="give another path"):
        EXPORTS[export](run, path)
    assert diff(Recording.load(path), run) is None


@pytest.mark.parametrize("export", EXPORTS)
def test_an_export_replaces_an_earlier_one(run: Recording, export: str, tmp_path: Path):
    path = tmp_path / "export"
    path.write_text("old", encoding="utf-8")
    EXPORTS[export](run, path)
    assert path.read_text(encoding="utf-8") not in ("old", "")

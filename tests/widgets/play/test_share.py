"""A run that was copied as code or saved can be repeated."""

import sys
from pathlib import Path
from threading import Thread

import pytest

from raftcore import Cluster, Scenario
from raftcore.errors import ControlError
from raftcore.recording import Recording
from widgets import Lab
from widgets.play import share
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(1_000)
    cluster.crash("S1")
    cluster.run_for(1_000)
    cluster.restart("S1")
    cluster.run_for(500)
    return cluster


def test_code_repeats_the_run_up_to_the_moment(cluster: Cluster):
    names: dict = {}
    exec(share.run_as_text(cluster, 1_500, "code"), names)
    past = cluster.trace[: cluster.trace.position_at(1_500)]
    assert list(names["cluster"].trace) == list(past)
    assert names["cluster"].now_ms == 1_500


def test_the_copied_test_asserts_the_outcome_at_the_moment(cluster: Cluster):
    text = share.run_as_text(cluster, 1_500, "test")
    names: dict = {}
    exec(text, names)
    name = next(name for name in names if name.startswith("test_"))
    names[name]()
    exec(text.replace("seed=2", "seed=3"), names)
    with pytest.raises(AssertionError):
        names[name]()


def test_an_unknown_format_is_refused(cluster: Cluster):
    with pytest.raises(ControlError, match="choose link, code or test"):
        share.run_as_text(cluster, 0, "poem")


def test_a_saved_run_is_two_new_files_that_repeat_it(cluster: Cluster, tmp_path: Path):
    scenario, recording = share.save_run(cluster, tmp_path)
    assert [path.name for path in (scenario, recording)] == [
        "run-seed2-2500ms.json",
        "run-seed2-2500ms.parquet",
    ]
    assert Scenario.load(scenario) == cluster.scenario
    assert Recording.load(recording).trace.to_bytes() == cluster.trace.to_bytes()
    again, _ = share.save_run(cluster, tmp_path)
    assert again.name == "run-seed2-2500ms-2.json"
    assert len(list(tmp_path.iterdir())) == 4


def test_a_run_that_goes_on_is_saved_as_of_one_moment(
    cluster: Cluster, tmp_path: Path, monkeypatch
):
    """Otherwise the recording would have actions that the scenario lacks."""

    def save(scenario: Scenario, path: Path) -> None:
        thread = Thread(target=cluster.crash, args=("S1",))
        thread.start()
        thread.join(0.2)
        path.write_text(scenario.to_json())

    monkeypatch.setattr(Scenario, "save", save)
    scenario, recording = share.save_run(cluster, tmp_path)
    assert Recording.load(recording).scenario.actions == Scenario.load(scenario).actions


def test_the_lab_shows_the_copied_text_and_where_it_saved_or_why_not(
    cluster: Cluster, tmp_path: Path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    with Lab(cluster, playing=False) as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToTime", "at_ms": 1_500})
        handle_command(player, {"type": "CopyRun", "what": "code"})
        assert player.lab_state(player.playhead.moments).clipboard.text == share.run_as_text(
            cluster, 1_500.0, "code"
        )
        handle_command(player, {"type": "SaveRun"})
        assert str(tmp_path) in player.confirmation
        monkeypatch.setattr(Path, "cwd", lambda: tmp_path / "gone")
        handle_command(player, {"type": "SaveRun"})
        assert "gone" in lab.notice
        assert player.confirmation == ""


def test_a_link_opens_at_the_moment_on_display(cluster: Cluster):
    opened = Cluster.from_url(share.run_as_text(cluster, 1_500.0, "link"))
    assert opened.now_ms == 1_500
    assert opened.trace.to_bytes() == cluster.fork(1_500).trace.to_bytes()


def test_without_pandas_the_scenario_is_saved_alone(cluster: Cluster, tmp_path: Path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "pandas", None)
    with Lab(cluster, playing=False):
        player = Player.of(cluster)
        handle_command(player, {"type": "SaveRun"})
        assert "needs pandas and pyarrow" in player.confirmation
    assert [Scenario.load(file) for file in tmp_path.iterdir()] == [cluster.scenario]

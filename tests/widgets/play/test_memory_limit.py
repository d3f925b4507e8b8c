"""A playing lab pauses before the memory runs out."""

import sys

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.errors import ConfigError
from widgets import Lab
from widgets.play import memory_limit
from widgets.play.memory_limit import LIMIT_VARIABLE, MemoryLimit, used_mb
from widgets.play.player_commands import handle_command
from widgets.views.status.status_line import status_state


def warning(lab: Lab) -> str:
    lab._player.flush()
    return status_state(lab._player.playhead.main._frame)["memory_warning"]


def test_a_lab_pauses_at_the_limit_saves_continues_and_pauses_again(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv(LIMIT_VARIABLE, raising=False)
    monkeypatch.setattr(memory_limit, "used_mb", lambda: 1_234)
    with Lab(Cluster(size=3)) as lab:
        wait_until(lambda: not lab.playing)
        handle_command(lab._player, {"type": "SaveRun"})
        assert {file.suffix for file in tmp_path.iterdir()} == {".json", ".parquet"}
        assert "1,234 MB" in warning(lab)

        handle_command(lab._player, {"type": "PlayRun"})
        lab._player._pause_at_memory_limit()
        assert lab.playing
        assert not warning(lab)

        monkeypatch.setattr(memory_limit, "used_mb", lambda: 1_500)
        wait_until(lambda: not lab.playing)
        assert "1,500 MB" in warning(lab)


def test_a_new_lab_shows_no_warning():
    with Lab(Cluster(size=3), playing=False) as lab:
        assert not warning(lab)


def test_playing_the_past_is_not_limited(monkeypatch):
    monkeypatch.setenv(LIMIT_VARIABLE, "1")
    cluster = Cluster(size=3)
    cluster.run_for(10_000)
    with Lab(cluster, playing=False) as lab:
        lab.shown_ms = 0
        lab.play()
        lab._player._pause_at_memory_limit()
        assert lab.playing


def test_large_values_count():
    before_mb = used_mb()
    value = "x" * 100_000_000
    assert used_mb() - before_mb > len(value) / 2e6


def test_pyodide_needs_no_psutil_and_never_pauses(monkeypatch):
    monkeypatch.setenv(LIMIT_VARIABLE, "1")
    assert MemoryLimit().take_warning()
    monkeypatch.setattr(sys, "platform", "emscripten")
    monkeypatch.setitem(sys.modules, "psutil", None)
    assert not MemoryLimit().take_warning()


@pytest.mark.parametrize("text", ["2 GB", "0", "-1"])
def test_an_invalid_limit_is_refused(monkeypatch, text: str):
    monkeypatch.setenv(LIMIT_VARIABLE, text)
    with pytest.raises(ConfigError, match=LIMIT_VARIABLE):
        Lab(Cluster(size=3))


@pytest.mark.parametrize(
    "own_mb, hub_bytes, pause_mb",
    [
        ("", "1000000000", 600),
        ("", "2000000000", 1_200),
        ("", "64000000000", 1_200),
        ("900", "1000000000", 900),
        ("", "", 1_200),
        ("", "0", 1_200),
        ("", "1G", 1_200),
    ],
)
def test_a_hub_can_lower_the_default_limit(monkeypatch, own_mb: str, hub_bytes: str, pause_mb: int):
    monkeypatch.setenv(LIMIT_VARIABLE, own_mb)
    monkeypatch.setenv("MEM_LIMIT", hub_bytes)
    limit = MemoryLimit()
    monkeypatch.setattr(memory_limit, "used_mb", lambda: pause_mb - 1)
    assert not limit.take_warning()
    monkeypatch.setattr(memory_limit, "used_mb", lambda: pause_mb + 1)
    assert limit.take_warning()


@pytest.mark.parametrize("current_mb, has_next_pause", [(700, True), (900, False)])
def test_no_pause_is_promised_beyond_the_limit_of_a_hub(
    monkeypatch, current_mb: int, has_next_pause: bool
):
    monkeypatch.delenv(LIMIT_VARIABLE)
    monkeypatch.setenv("MEM_LIMIT", "1000000000")
    monkeypatch.setattr(memory_limit, "used_mb", lambda: current_mb)
    text = MemoryLimit().take_warning()
    assert "1,000 MB" in text
    assert (f"{current_mb * 1.2:,.0f} MB" in text) == has_next_pause

"""The playback bar holds frames back while the browser is behind."""

import weakref
from collections.abc import Iterator

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from widgets import Lab
from widgets.play.schedule import DRAWING_SHARE
from widgets.views.playback import playback_bar
from widgets.views.playback.playback_bar import (
    FRAMES_PER_CONFIRMATION,
    MAX_WAIT_S,
    PlaybackBar,
)

Screen = tuple[Lab, PlaybackBar]


@pytest.fixture
def shown() -> Iterator[Screen]:
    """A lab that plays, and its playback bar, which a browser shows."""
    with Lab(Cluster(size=3, seed=2)) as lab:
        (bar,) = (one for one in lab._player.playhead.observers if isinstance(one, PlaybackBar))
        confirm(bar)
        yield lab, bar


def confirm(bar: PlaybackBar) -> None:
    bar._handle_custom_msg({"type": "ConfirmFrame", "frame": bar.state["frame"]}, [])


def pass_seconds(bar: PlaybackBar, seconds: int) -> None:
    for second in range(seconds):
        bar.beat(second)


def test_frames_go_on_if_a_confirmation_was_lost(shown: Screen):
    _, bar = shown
    wait_until(lambda: bar.is_behind)
    pass_seconds(bar, MAX_WAIT_S + 1)
    assert not bar.is_behind


def test_frames_wait_for_a_slow_browser_while_time_goes_on(
    shown: Screen, monkeypatch: pytest.MonkeyPatch
):
    lab, bar = shown
    monkeypatch.setattr(playback_bar, "MAX_UNCONFIRMED", 2)
    lab.speed = 1
    wait_until(lambda: bar.is_behind)
    with bar._lock:  # the last frame may still be on its way into the state
        shown_ms = bar.state["now_ms"]
    wait_until(lambda: lab.cluster.now_ms > shown_ms + 100)
    assert bar.state["now_ms"] == shown_ms
    confirm(bar)
    wait_until(lambda: bar.state["now_ms"] > shown_ms)


def test_the_player_learns_how_long_the_browser_takes_to_draw(shown: Screen):
    lab, bar = shown
    schedule = lab._player._schedule
    bar._handle_custom_msg({"type": "ConfirmFrame", "frame": 1, "draw_ms": 80}, [])
    wait_until(lambda: schedule._interval_s == pytest.approx(0.08 / DRAWING_SHARE))


def test_few_frames_are_sent_ahead_of_a_browser_that_draws_slowly(shown: Screen):
    lab, bar = shown
    lab.pause()
    with lab._player._lock:  # only this test sends frames
        message = {"type": "ConfirmFrame", "frame": bar.state["frame"], "draw_ms": 500}
        bar._handle_custom_msg(message, [])
        for _ in range(FRAMES_PER_CONFIRMATION):
            assert not bar.is_behind  # or it would wait for a confirmation that never comes
            lab._player.publish()
        assert bar.is_behind


def test_the_end_of_a_run_calls_no_code_in_which_an_interrupt_would_be_lost(shown: Screen):
    lab, _ = shown
    lab._player.publish()
    assert not any(reference.__callback__ for reference in weakref.getweakrefs(lab.run.trace))

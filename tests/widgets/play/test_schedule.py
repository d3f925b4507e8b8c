"""When frames are due: less often for a slow browser, and at once after a command."""

from types import SimpleNamespace

import pytest

from widgets.play import schedule as schedule_module
from widgets.play.schedule import TICK_INTERVAL_S, Schedule

TICKS_PER_S = 1024  # so that the times are exact


def frames_in_a_second(monkeypatch: pytest.MonkeyPatch, draw_s: float, commands: int = 0) -> int:
    """Count the frames of a playing lab that gets so many commands, at equal intervals."""
    tick = 0
    clock = SimpleNamespace(monotonic=lambda: tick / TICKS_PER_S)
    monkeypatch.setattr(schedule_module, "time", clock)
    schedule = Schedule()
    frames = 0
    for tick in range(TICKS_PER_S):
        woken = commands > 0 and tick % (TICKS_PER_S // commands) == 0
        schedule.update(woken, 1.0, draw_s)
        frames += schedule.take_frame()
    return frames


@pytest.mark.parametrize("draw_s, frames", [(0.0, 10), (0.015, 10), (0.05, 4), (3.0, 2)])
def test_a_slow_browser_gets_fewer_frames(
    monkeypatch: pytest.MonkeyPatch, draw_s: float, frames: int
):
    assert frames_in_a_second(monkeypatch, draw_s) == frames


def test_each_command_gets_its_frame_also_in_a_slow_browser(monkeypatch: pytest.MonkeyPatch):
    assert frames_in_a_second(monkeypatch, draw_s=3.0, commands=8) == 8


def test_a_postponed_frame_does_not_wait_for_a_whole_interval():
    schedule = Schedule()
    schedule.update(False, 0.0, 3.0)
    assert schedule.take_frame()
    schedule.postpone_frame()
    assert schedule.wait_s(False) == pytest.approx(0, abs=2 * TICK_INTERVAL_S)

"""After a click, some views get their frame first. None is left behind, or sees a gap in events."""

from random import Random
from unittest.mock import patch

import pytest
from helpers.frame_list import FrameList
from helpers.seeds import seeds

from raftcore import Cluster
from widgets import Lab
from widgets.play import player, schedule
from widgets.play.pacer import start_pacer
from widgets.views.base import View
from widgets.views.commands.command_bar import CommandBar
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring

CLICKS = [
    {"type": "PlayRun"},
    {"type": "PlayRun"},
    {"type": "PauseRun"},
    {"type": "StepForward"},
    {"type": "SetSpeed", "speed": 0.1},
]


class Clock:
    now_s = 0.0

    def monotonic(self):
        return self.now_s


@pytest.fixture
def clock(monkeypatch):
    monkeypatch.setattr(schedule, "time", Clock())
    return schedule.time


@pytest.fixture
def lab(clock):
    with patch.object(player, "start_pacer", lambda _: start_pacer(lambda _: None)):
        lab = Lab(Cluster(size=3, seed=2))
    with lab:
        yield lab


def views_of(lab):
    observers = lab._player.playhead.main.observers
    return {type(view): view for view in observers if isinstance(view, View) and view.watched}


def tick(lab, clock, woken=False):
    clock.now_s += 0.2
    return lab._player.tick(woken)


@pytest.mark.parametrize("clicked", [Ring, CommandBar, LogGrid])
@pytest.mark.parametrize("earlier_frames", [1, 2])
def test_the_ring_and_the_clicked_view_go_first(clicked, earlier_frames, lab, clock):
    others = FrameList()
    lab._player.attach(others)
    for _ in range(earlier_frames):  # the logs leave out every other one
        tick(lab, clock)
    views = views_of(lab)
    frame_count = len(others.frames)

    views[clicked]._handle({"type": "SetSpeed", "speed": 0.1})
    wait_s = tick(lab, clock, woken=True)

    assert len(others.frames) == frame_count
    assert views[Ring]._latest_frame is views[clicked]._latest_frame
    assert views[Ring]._latest_frame.lab.speed == 0.1
    assert 0 < wait_s <= 0.05
    clock.now_s += wait_s
    lab._player.tick(False)
    assert others.frames[frame_count:] == [views[Ring]._latest_frame]
    tick(lab, clock)
    assert others.frames[-1] is views[Ring]._latest_frame, "a click splits only one frame"


@pytest.mark.parametrize("seed", seeds(10, weekly=100))
def test_all_get_each_frame_in_order_and_a_paused_lab_shows_one_moment(seed, lab, clock):
    random = Random(seed)
    others = FrameList()
    lab._player.attach(others)
    views = views_of(lab)
    for _ in range(40):
        is_click = random.random() < 0.5
        if is_click:
            random.choice(list(views.values()))._handle(random.choice(CLICKS))
        if random.random() < 0.2:
            lab._player.publish()  # as a cell's call does
        tick(lab, clock, woken=is_click)
        if not lab.playing:
            assert {view._latest_frame.view.at_ms for view in views.values()} == {
                lab.cluster.now_ms
            }
            assert others.frames[-1] is views[Ring]._latest_frame
    numbers = [frame.number for frame in others.frames]
    assert numbers == list(range(numbers[0], numbers[-1] + 1))

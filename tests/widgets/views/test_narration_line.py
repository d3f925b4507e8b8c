"""The narration's state: which sentence is shown, and when."""

import pytest
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from widgets import Lab
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.text.narration import BEGINNING
from widgets.views.narration.narration import NarrationLine, narrated_position, narration_of


@pytest.fixture
def led() -> Cluster:
    """Paused a while after the election, during heartbeats."""
    cluster = Cluster(size=3, seed=2)
    cluster.run_until(lambda view: view.leader is not None)
    cluster.run_for(300)
    return cluster


def line_of(cluster: Cluster) -> NarrationLine:
    return NarrationLine().follow(Player.of(cluster))


def test_after_a_step_it_tells_the_latest_event(led: Cluster):
    with Lab(led, playing=False):
        line, player = line_of(led), Player.of(led)
        handle_command(player, {"type": "StepForward"})
        player.publish()
        assert "heartbeat" in line.state["text"] or "answer" in line.state["text"]
        assert line.state["servers"]


def test_while_time_passes_it_tells_the_latest_notable_event(led: Cluster):
    with Lab(led, playing=False):
        paused = line_of(led)._latest_frame
        assert paused
        playing = replace(paused, lab=replace(paused.lab, playing=True))
        assert f"{led.leader} leads term" in narration_of(playing).text
        assert narrated_position(playing) < paused.position


def test_the_steps_go_to_notable_events_and_are_disabled_at_the_beginning(led: Cluster):
    with Lab(led, playing=False):
        line, player = line_of(led), Player.of(led)
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert f"{led.leader} leads term" in line.state["text"]
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert f"{led.leader} becomes a candidate" in line.state["text"]
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert (line.state["text"], line.state["has_previous"], line.state["has_next"]) == (BEGINNING.text, False, True)


def test_a_violation_is_told_at_its_moment():
    cluster = PLANTED_BUGS["9"].reproduce()
    with Lab(cluster, playing=False):
        line = line_of(cluster)
        first = cluster.violations[0]
        handle_command(Player.of(cluster), {"type": "GoToTime", "at_ms": first.at_ms})
        Player.of(cluster).publish()
        assert line.state["text"].startswith(f"{first.property} is violated ({first.section}): ")

"""The narration's state: which sentence is shown, and when."""

from itertools import groupby

import pytest
from helpers.mentions import Mentions

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.narration import beginning
from raftcore.staging import by_hand
from widgets import Lab, StatusLine
from widgets.play.branch import Branch
from widgets.play.frame import LabState
from widgets.play.frame_source import FrameSource
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.narration.narration import NarrationLine


@pytest.fixture
def led() -> Cluster:
    """Paused a while after the election, during heartbeats."""
    cluster = Cluster(size=3, seed=2)
    cluster.run_until(lambda cluster: cluster.leader is not None)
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


def told_while_playing(cluster: Cluster, span_ms: int) -> list[str]:
    """The sentence of the paused lab, and those that follow it after Play."""
    source, line, told = FrameSource(Branch(1, cluster)), NarrationLine(), []
    source.attach(line)
    for passed_ms in range(span_ms):
        source.publish(source.moment_at(None), LabState(playing=passed_ms > 0), lambda show: show())
        told.append(line.state["text"])
        cluster.run_for(1)
    return [text for text, _ in groupby(told) if text]


def test_play_does_not_go_back_to_an_older_event():
    cluster = Cluster(size=3, seed=2)
    cluster.run_until_elected()
    cluster.run_for(60)
    stepped = cluster.fork(at_ms=cluster.trace[len(cluster.trace) - 1].at_ms)
    (paused,) = told_while_playing(stepped, 100)
    assert "leads term" not in paused


def test_heartbeats_leave_the_line_to_the_status(led: Cluster):
    led.run_for(0.5)
    assert told_while_playing(led, 100) == []


def test_hopeless_elections_do_not_hide_that_no_leader_is_possible():
    cluster = Cluster(size=3, config=FIGURE_2)
    cluster.crash("S1")
    cluster.crash("S2")
    cluster.run_for(1)
    assert told_while_playing(cluster, 600) == []


def test_a_write_is_told_as_asked_copied_committed_and_applied():
    cluster = Cluster(seed=2, config=FIGURE_2)
    cluster.run_for(500)
    cluster.submit("SET x 1", through="S2")
    asked, copied, committed, applied = told_while_playing(cluster, 300)
    assert asked == "C1 asks S2 to SET x 1. §8"
    assert copied == Mentions("S2 appends … “SET x 1” … entry 2")
    assert committed == Mentions("majority … 3 of 5 … entry 2 … S2 commits … answers C1")
    assert applied == Mentions("from S2 … entry 2 is committed … applies")


def test_figure_8_by_hand_tells_what_each_delivered_message_causes():
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"}, senders=["S1"], entries_per_message=1)
    cluster.cut("S1", "S3")
    cluster.time_out("S1")
    told = []
    for _ in range(4):
        cluster.run_for(5)
        cluster.release_message(
            max(number for number, sent in cluster.view.messages.items() if sent.target == "S2")
        )
        told += told_while_playing(cluster, 50)
    assert told[-4].startswith("S2 appends entry 2")
    assert told[-3] == Mentions("2 of 3 … entry 2 … S1 can't commit … §5.4.2")
    assert "S1 commits entries 1–3" in told[-1]


def test_the_steps_go_to_notable_events_and_are_disabled_at_the_beginning(led: Cluster):
    with Lab(led, playing=False):
        line, player = line_of(led), Player.of(led)
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert f"{led.leader} leads term" in line.state["text"]
        for _ in led.followers:
            handle_command(player, {"type": "PreviousNotable"})
            player.publish()
            assert line.state["text"] == Mentions(f"votes for {led.leader} … 1 of 3")
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert line.state["text"] == Mentions(f"{led.leader} … candidate")
        handle_command(player, {"type": "PreviousNotable"})
        player.publish()
        assert (line.state["text"], line.state["has_previous"], line.state["has_next"]) == (
            beginning(led.view).text,
            False,
            True,
        )


def test_a_violation_is_stated_once_and_again_at_its_moment():
    cluster = PLANTED_BUGS["9"].reproduce()
    with Lab(cluster, playing=False):
        line = line_of(cluster)
        first, status = cluster.violations[0], StatusLine(cluster)
        texts = (status.state["notice"], status.state["text"], line.state["text"])
        assert ["violated" in text for text in texts] == [True, False, False]
        handle_command(Player.of(cluster), {"type": "GoToTime", "at_ms": first.at_ms})
        handle_command(Player.of(cluster), {"type": "Dismiss"})
        Player.of(cluster).publish()
        assert status.state["is_violation"]
        assert status.state["notice"] == line.state["text"]
        assert line.state["text"].startswith(f"{first.property} is violated ({first.section}): ")


def test_a_violation_is_the_sentence_of_the_lab():
    def grant_every_vote(me, ask):
        me.voted_for = None
        return Rules().answer_request_vote(me, ask)

    cluster = Cluster(size=3, seed=1, rules=Rules(answer_request_vote=grant_every_vote))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_until(lambda cluster: len(cluster.view.leaders) == 2)
    with Lab(cluster, playing=False):
        state = StatusLine(cluster).state
    assert state["is_violation"]
    assert " is violated" in state["notice"]


@pytest.mark.parametrize("seed", range(3))
def test_a_violation_has_its_banner_after_a_step_too(seed: int):
    rules = Rules(is_quorum=lambda _configuration, _servers: True)
    cluster = Cluster(size=3, seed=seed, rules=rules)
    with Lab(cluster, playing=False):
        player, status = Player.of(cluster), StatusLine(cluster)
        while not cluster.violations:
            assert not status.state["is_violation"]
            handle_command(player, {"type": "NextNotable"})
            player.publish()
        assert status.state["is_violation"]
        assert status.state["notice"].startswith(cluster.violations[0].headline())


@pytest.mark.parametrize("seed", range(3))
def test_a_heal_is_told_while_two_servers_believe_they_lead(seed: int):
    cluster = Cluster(size=3, seed=seed, config=FIGURE_2)
    cluster.isolate(cluster.run_until_elected())
    cluster.run_until(lambda cluster: len(cluster.view.leaders) == 2)
    cluster.run_for(200)
    cluster.heal()
    source, line = FrameSource(Branch(1, cluster)), NarrationLine()
    source.attach(line)
    cluster.run_for(1)
    source.publish(source.moment_at(None), LabState(playing=True), lambda show: show())
    assert line.state["text"].startswith("All links work again")

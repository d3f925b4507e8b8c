"""Answers to a person's questions."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from widgets import Lab
from widgets.play.frame import Frame
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.event_feed.event_feed import EventFeed
from widgets.views.log.log_grid import LogGrid
from widgets.views.status.status_line import StatusLine


@pytest.fixture
def split() -> Cluster:
    """A leader in a minority, with a command that it can't commit."""
    cluster = Cluster(size=5, seed=1)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    leader = cluster.leader
    cluster.client("C1").set("x", 1)
    cluster.partition([leader, next(name for name in cluster.server_ids if name != leader)])
    cluster.submit("SET y 7", through=leader)
    cluster.run_for(60)
    return cluster


def test_the_answer_about_an_entry_stays_until_it_is_closed(split: Cluster):
    leader = split.leader or split.view.leaders[0].id
    index = split.view.servers[leader].log.last_index
    with Lab(split, playing=False):
        player = Player.of(split)
        handle_command(player, {"type": "AskAboutEntry", "server": leader, "index": index})
        assert player.why.question == Mentions(f"entry {index} … {leader} … committed?")
        assert player.why.answer == Mentions("cut off … can't commit … stored")
        assert player.lab_state(player.playhead.moments).why == player.why
        split.heal()
        split.run_for(500)
        assert player.why.answer == Mentions(f"{index} is committed … {leader} knows … §5.3"), (
            "the answer follows the moment"
        )
        handle_command(player, {"type": "CloseAnswer"})
        assert player.why is None


@pytest.mark.parametrize(
    "is_healed, facts", [(True, "C1 … answer … ok"), (False, "C1 … stopped waiting … unknown")]
)
def test_the_answer_about_a_client_ends_with_the_outcome(split: Cluster, is_healed, facts):
    with Lab(split, playing=False):
        player = Player.of(split)
        handle_command(player, {"type": "AskAboutClient", "client": "C1"})
        if is_healed:
            split.heal()
        else:
            split.crash(split.server_ids)
        split.run_until(lambda: not split.view.pending)
        assert player.why.answer == Mentions(facts)


def test_leaders_operations_and_refusals_are_explained(split: Cluster):
    denied = next(
        (at for at, event in enumerate(split.trace) if type(event).__name__ == "MessageDropped"),
        None,
    )
    with Lab(split, playing=False) as lab:
        player = Player.of(split)
        for command, words in (
            ({"type": "AskAboutLeader"}, "lost its majority"),
            ({"type": "AskAboutClient", "client": "C1"}, "can't commit the command"),
            ({"type": "AskAboutEvent", "position": denied}, "was cut"),
        ):
            handle_command(player, command)
            assert (lab.notice, words in player.why.answer) == ("", True), player.why


@pytest.mark.parametrize(
    "command, answer",
    [
        ({"type": "AskAboutEntry", "server": "S1", "index": 99}, "there is no entry 99"),
        ({"type": "AskAboutEntry", "server": "S1", "index": 10**400}, "there is no entry 1000"),
        ({"type": "AskAboutEntry", "server": "S9", "index": 1}, "no server 'S9'"),
        ({"type": "AskAboutClient", "client": "C7"}, "C7 is not waiting"),
        ({"type": "AskAboutEvent", "position": -1}, "no event -1 in this run"),
        ({"type": "AskAboutEvent", "position": 0}, "not a refusal"),
    ],
)
def test_a_question_about_something_that_has_gone_says_so(
    split: Cluster, command: dict, answer: str
):
    with Lab(split, playing=False) as lab:
        handle_command(Player.of(split), command)
        assert answer in Player.of(split).why.answer
        assert lab.notice == ""


def test_an_unknown_question_is_refused(split: Cluster):
    with Lab(split, playing=False) as lab:
        handle_command(Player.of(split), {"type": "AskAboutWeather"})
        assert "Invalid value 'AskAboutWeather'" in lab.notice
        assert Player.of(split).why is None


def test_states_mark_what_can_be_explained(split: Cluster):
    for name in ("S3", "S4", "S5"):
        split.crash(name)
    trace = split.trace
    frame = Frame(view=split.view, trace=trace, events=tuple(trace), position=len(trace))
    assert StatusLine().view_state(frame)["unclear"] is True
    feed = EventFeed()
    feed.show(frame)
    refused = {line["text"].split()[3] for line in feed.state["lines"] if line["refused"]}
    assert "dropped" in refused
    assert LogGrid().view_state(frame)["can_ask"] is True


def test_a_question_that_no_longer_applies_says_so(split: Cluster):
    with Lab(split, playing=False):
        player = Player.of(split)
        handle_command(player, {"type": "AskAboutClient", "client": "C1"})
        handle_command(player, {"type": "GoToTime", "at_ms": 1})
        assert player.why.answer == Mentions("C1 … not … operation")

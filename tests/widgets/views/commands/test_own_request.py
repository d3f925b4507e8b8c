"""The answer line keeps the command that the user has typed, while a cell goes on writing."""

from collections.abc import Iterator
from contextlib import closing

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.staging import cluster_with_leader
from raftcore.vocabulary.events import Completed
from widgets import CommandBar
from widgets.play import own_request
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


class Screen:
    """A command bar on a paused cluster, with a real time that only the test advances."""

    def __init__(self, cluster: Cluster, bar: CommandBar) -> None:
        self.cluster = cluster
        self.bar = bar
        self.player = Player.of(cluster)
        self.real_s = 0.0

    def submit(self, text: str, through: str | None = None) -> None:
        click = {"type": "SubmitText", "client": "C1", "text": text, "through": through}
        handle_command(self.player, click)

    def write_in_a_loop(self, client: str) -> None:
        for number in range(12):
            self.cluster.client(client).set("loop", number)

    def line(self) -> str:
        self.player.flush()
        request = self.bar.state["request"]
        return " ".join([request["command"], request["outcome"], *request["notes"]])


@pytest.fixture
def screen(monkeypatch: pytest.MonkeyPatch) -> Iterator[Screen]:
    cluster = cluster_with_leader(1, clients=2)
    with closing(CommandBar(cluster)) as bar:
        screen = Screen(cluster, bar)
        monkeypatch.setattr(own_request, "monotonic", lambda: screen.real_s)
        yield screen


@pytest.mark.parametrize("loop_client", ["C1", "C2"])
def test_the_answer_stays_for_some_seconds(screen: Screen, loop_client: str):
    follower = screen.cluster.followers[0]
    screen.submit("GET city STALE", through=follower)
    screen.write_in_a_loop(loop_client)
    assert screen.line() == Mentions(f"C1 … city … {follower}")
    screen.real_s += own_request.ANSWER_STAYS_S - 1
    assert screen.line() == Mentions("city")
    screen.real_s += 2
    assert screen.line() == Mentions("loop 11")


@pytest.mark.parametrize("loop_client", ["C1", "C2"])
def test_the_command_stays_while_it_waits(screen: Screen, loop_client: str):
    screen.submit("SET city Oslo")
    screen.cluster.submit("SET loop 1", client=loop_client)
    assert screen.line() == Mentions("Oslo … waiting")
    screen.real_s += 100
    assert screen.line() == Mentions("Oslo … waiting")
    assert screen.bar.state["waiting_client"] == "C1"
    screen.cluster.run_for(500)
    assert screen.line() == Mentions("Oslo … ok")


def test_a_queued_command_stays_too(screen: Screen):
    screen.cluster.partition(["C1", "S1"], ["S2", "S3", "S4", "S5"])  # no other client is like C1
    screen.cluster.submit("SET first 1", client="C1")
    screen.submit("SET city Oslo")
    screen.cluster.submit("SET loop 1", client="C1")
    assert screen.line() == Mentions("Oslo … queued … first")


def test_the_past_shows_neither_a_later_command_nor_a_later_answer(screen: Screen):
    screen.write_in_a_loop("C1")
    screen.cluster.run_for(10)
    submitted_ms = screen.cluster.now_ms
    screen.submit("SET city Oslo")
    screen.write_in_a_loop("C1")
    assert screen.line() == Mentions("Oslo … ok")
    screen.player.playhead.go_to(submitted_ms + 1)
    assert screen.line() == Mentions("Oslo … waiting")
    screen.player.playhead.go_to(submitted_ms - 1)
    assert screen.line() == Mentions("loop 11")


def test_undo_takes_the_answer_away(screen: Screen):
    screen.submit("SET city Oslo")
    screen.cluster.run_for(500)
    assert screen.line() == Mentions("Oslo … ok")
    screen.player.undo_now()
    screen.write_in_a_loop("C1")  # the first of these has the number that the click had
    assert screen.line() == Mentions("loop 11")


def test_a_step_that_ends_at_the_answer_shows_it():
    cluster = cluster_with_leader(1)
    start = len(cluster.trace)
    cluster.submit("SET city Oslo", client="C1")
    request = own_request.OwnRequest(cluster.trace, start, "C1", sequence_num=1)
    cluster.run_for(500)
    events = list(cluster.trace)
    [answer] = [event for event in events if isinstance(event, Completed)]
    shown = request.state_at(events.index(answer) + 1, answer.at_ms)
    assert shown is not None
    assert shown.request == answer

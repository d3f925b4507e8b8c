"""The introduction: an election that one can follow, one write, one invitation.

Whatever a person does ends it.
"""

from collections.abc import Callable
from statistics import median

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.errors import ConfigError
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.commands import Set
from widgets import Lab
from widgets.play import player as player_module
from widgets.play.opening import skip_to_first_election
from widgets.play.pacer import start_pacer
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.speed import DEFAULT_SPEED

TICK_S = 0.02


@pytest.fixture(autouse=True)
def _time_passes_only_in_watch(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))


def open_the_tour() -> Player:
    """The player of the tour's first cell."""
    cluster = Cluster(seed=2)
    skip_to_first_election(cluster)
    player = Player.of(cluster)
    player.play()
    player.introduce()
    return player


@pytest.fixture
def player() -> Player:
    return open_the_tour()


def watch(player: Player, until: Callable[[ClusterView], object], limit_s: float = 60) -> float:
    """The real seconds that a person watches until this holds."""
    seconds = 0.0
    while seconds < limit_s and not until(player.cluster.view):
        player.advance(1000 * TICK_S * player.speed)
        seconds += TICK_S
    return seconds


def caption(player: Player) -> str:
    story = player.lab_state(player.playhead.moments).story
    return story.step.caption if story else ""


def is_my_turn(player: Player) -> bool:
    return "Your turn" in caption(player)


def test_each_caption_is_true_when_it_appears_and_stays_long_enough_to_be_read(player: Player):
    def read(words: str) -> ClusterView:
        text, view = caption(player), player.cluster.view
        assert text == Mentions(words)
        assert 4 <= watch(player, lambda _: caption(player) != text) <= 10
        return view

    assert not read("need a leader").leaders
    assert read("S2 … vote").servers["S2"].role == "candidate"
    view = read("S2 … leads … no-op")
    assert [(one.id, one.log.last_index) for one in view.leaders] == [("S2", 1)]
    leader = read("SET mykey myvalue … entry 3").servers["S2"]
    assert (leader.log[3].command, leader.commit_index) == (Set("mykey", "myvalue"), 2)
    servers = read("entry 3 … committed … S2").servers
    assert sum(server.log.last_index == 3 for server in servers.values()) >= 3
    assert [name for name, server in servers.items() if server.encoded_store] == ["S2"]
    assert all(
        server.encoded_store["mykey"] == "myvalue"
        for server in player.cluster.view.servers.values()
    )
    watch(player, lambda _: False, limit_s=30)
    assert caption(player) == Mentions("Your turn … Crash … leader … S2")
    assert (len(player.cluster.scenario.actions), player.speed) == (1, DEFAULT_SPEED)


def test_a_cell_that_runs_past_the_next_caption_ends_it(player: Player):
    player.cluster.run_for(500)
    watch(player, lambda view: view.at_ms > 900)
    assert (caption(player), player.playing, player.notice) == ("", True, "")


def test_it_is_left_out_if_the_cluster_would_elect_no_leader():
    cluster = Cluster(size=2)
    cluster.crash("S2")
    with Lab(cluster, introduction=True):
        assert caption(Player.of(cluster)) == ""


def follow_the_readme(player: Player, pause_s: float) -> dict[str, float]:
    """The seconds from each click of the README's first minute to its effect.

    pause_s: how long the reader takes before each click.
    """

    def click(until: Callable[[ClusterView], object], **command: object) -> float:
        watch(player, lambda _: False, limit_s=pause_s)
        handle_command(player, command)
        return watch(player, until)

    def stores_2(name: str) -> Callable[[ClusterView], bool]:
        return lambda view: view.servers[name].encoded_store.get("x") == "2"

    watch(player, lambda _: is_my_turn(player))
    seconds = {"Crash": click(lambda view: view.leaders, type="Crash", server="S2")}
    new = player.cluster.view.leaders[0].id
    submit = {"type": "SubmitText", "client": "C1", "text": "SET x 2", "through": new}
    return seconds | {
        "Submit": click(lambda view: len(view.completed) == 2, **submit),
        "Restart": click(stores_2("S2"), type="Restart", server="S2"),
        "Isolate": click(lambda view: len(view.leaders) == 2, type="Isolate", server=new),
        "Heal": click(lambda view: len(view.leaders) == 1, type="Heal"),
    }


def test_each_step_of_the_readme_shows_its_effect_within_five_seconds():
    readers = [follow_the_readme(open_the_tour(), pause_s) for pause_s in range(1, 10, 2)]
    for step in ("Submit", "Restart", "Heal"):
        assert max(seconds[step] for seconds in readers) <= 5, step
    for step in ("Crash", "Isolate"):  # timeouts are random, and a split vote doubles the time
        assert median(seconds[step] for seconds in readers) <= 5, step


@pytest.mark.parametrize(
    "act",
    [
        lambda player: handle_command(player, {"type": "Dismiss"}),
        lambda player: player.cluster.crash("S5"),
    ],
    ids=["a click", "an action in a cell"],
)
def test_whatever_a_person_does_ends_it(player: Player, act: Callable[[Player], None]):
    watch(player, lambda _: False, limit_s=2)
    act(player)
    watch(player, lambda _: False, limit_s=30)
    assert (caption(player), player.speed) == ("", DEFAULT_SPEED)
    assert not any(server.encoded_store for server in player.cluster.view.servers.values())


def test_a_speed_that_a_person_sets_stays(player: Player):
    player.set_speed(1 / 5)
    watch(player, lambda _: False, limit_s=2)
    assert player.speed == 1 / 5


def test_it_needs_a_new_cluster():
    cluster = Cluster()
    cluster.run_for(1)
    with pytest.raises(ConfigError, match="introduction=True needs a new cluster"):
        Lab(cluster, introduction=True)


def test_it_waits_while_it_is_out_of_view(player: Player):
    start_ms = player.cluster.now_ms
    player.hold_introduction(True)
    player.advance(10)
    assert player.cluster.now_ms == start_ms
    player.hold_introduction(False)
    player.advance(10)
    assert player.cluster.now_ms > start_ms
    assert caption(player)

"""The introduction: an election that one can follow, one write, one invitation.

Whatever a person does ends it.
"""

from collections.abc import Callable
from statistics import median

import pytest
from helpers.mentions import Mentions

from raftcore import BASIC, Cluster
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.errors import ConfigError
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
    cluster = Cluster(seed=2, config=BASIC)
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


def invitation(player: Player) -> str:
    return player.lab_state(player.playhead.moments).invitation


def test_an_election_of_three_to_five_seconds_then_one_write_then_the_invitation(player: Player):
    assert 3 <= watch(player, lambda view: view.leaders) <= 5
    assert watch(player, lambda _: invitation(player)) < 15
    assert invitation(player) == Mentions("leader … S2 … Crash")
    assert [dict(server.kv_store) for server in player.cluster.view.servers.values()] == [
        {"x": "1"}
    ] * 5
    watch(player, lambda _: False, limit_s=30)
    assert (len(player.cluster.scenario.actions), player.speed) == (1, DEFAULT_SPEED)


def follow_the_readme(player: Player, pause_s: float) -> dict[str, float]:
    """The seconds from each click of the README's first minute to its effect.

    pause_s: how long the reader takes before each click.
    """

    def click(until: Callable[[ClusterView], object], **command: object) -> float:
        watch(player, lambda _: False, limit_s=pause_s)
        handle_command(player, command)
        return watch(player, until)

    def stores_2(name: str) -> Callable[[ClusterView], bool]:
        return lambda view: view.servers[name].kv_store.get("x") == "2"

    watch(player, lambda _: invitation(player))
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
    readers = [follow_the_readme(open_the_tour(), pause_s) for pause_s in range(1, 10)]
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
    assert (invitation(player), player.speed) == ("", DEFAULT_SPEED)
    assert not any(server.kv_store for server in player.cluster.view.servers.values())


def test_a_speed_that_a_person_sets_stays(player: Player):
    player.set_speed(1 / 5)
    watch(player, lambda _: False, limit_s=2)
    assert player.speed == 1 / 5


def test_it_needs_a_new_cluster():
    cluster = Cluster()
    cluster.run_for(1)
    with pytest.raises(ConfigError, match="introduction=True needs a new cluster"):
        Lab(cluster, introduction=True)

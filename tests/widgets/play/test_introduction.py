"""The introduction: an election that one can follow, one write, one invitation.

Whatever a person does ends it.
"""

from collections.abc import Callable, Iterator

import pytest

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


@pytest.fixture
def player(monkeypatch: pytest.MonkeyPatch) -> Iterator[Player]:
    """That of the tour's first cell. Its time passes only in `watch`."""
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))
    cluster = Cluster(seed=2, config=BASIC)
    skip_to_first_election(cluster)
    player = Player.of(cluster)
    player.play()
    player.introduce()
    yield player
    player.close()


def watch(player: Player, until: Callable[[ClusterView], object], limit_s: float = 60) -> float:
    """The real seconds that a person watches until this holds."""
    seconds = 0.0
    while seconds < limit_s and not until(player.cluster.view):
        player.advance(1000 * TICK_S * player.speed)
        seconds += TICK_S
    return seconds


def invitation(player: Player) -> str:
    return player.lab_state(player.playhead.moments).invitation


def test_an_election_of_four_to_six_seconds_then_one_write_then_the_invitation(player: Player):
    assert 4 <= watch(player, lambda view: view.leaders) <= 6
    assert watch(player, lambda _: invitation(player)) < 15
    assert invitation(player) == "Your turn: click the leader, S2, and then Crash."
    assert [dict(server.kv_store) for server in player.cluster.view.servers.values()] == [
        {"x": "1"}
    ] * 5
    watch(player, lambda _: False, limit_s=30)
    assert (len(player.cluster.scenario.actions), player.speed) == (1, DEFAULT_SPEED)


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

"""No click creates more servers than a lab can show, even if the browser lets it through."""

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from widgets import Lab
from widgets.play.commands import UiCommand
from widgets.play.player_commands import handle_command

REFUSAL = Mentions("at most 9 servers")


def create(server: str, at_ms: float = 0.0) -> UiCommand:
    return {"type": "CreateServer", "server": server, "at_ms": at_ms}


def together(*actions: UiCommand) -> UiCommand:
    return {"type": "TakeActions", "actions": list(actions)}


@pytest.mark.parametrize(
    "ninth", [{"type": "AddServer", "voter": False}, together(create("S9", at_ms=50))], ids=str
)
@pytest.mark.parametrize(
    "tenth",
    [
        {"type": "AddServer", "voter": True},
        {"type": "AddServer", "voter": False},
        create("S10"),
        together({"type": "Crash", "server": "S1"}, create("S10")),
        together(create("S10", at_ms=50)),
    ],
    ids=str,
)
def test_the_ninth_server_is_created_and_the_tenth_is_refused(ninth: UiCommand, tenth: UiCommand):
    cluster = Cluster(size=8, seed=1)
    cluster.run_until_elected()
    with Lab(cluster, playing=False) as lab:
        handle_command(lab._player, ninth)
        handle_command(lab._player, tenth)
        assert lab.notice == REFUSAL
        cluster.run_for(100)
        assert (len(cluster.servers), len(cluster.scenario.actions)) == (9, 1)


def test_a_click_that_would_create_the_ninth_and_the_tenth_creates_neither():
    cluster = Cluster(size=8)
    with Lab(cluster, playing=False) as lab:
        handle_command(lab._player, together(create("S9"), create("S10")))
        assert (lab.notice, len(cluster.servers)) == (REFUSAL, 8)

"""The links panel, and actions that are taken together."""

import pytest
from helpers.view_builders import CUT, split_brain

from raftcore import Cluster
from raftcore.errors import ControlError
from raftcore.vocabulary.actions import Heal, SetLink
from widgets.play.commands import describe_command, parse_command
from widgets.play.frame import Frame
from widgets.play.run_adapter import ClusterAdapter
from widgets.views.links.links_panel import LinksPanel


def test_the_state_has_the_latest_leader_and_the_links_that_are_not_healthy():
    state = LinksPanel().view_state(Frame(view=split_brain()))

    assert (state["servers"], state["leader"]) == (["S1", "S2", "S3", "S4", "S5"], "S4")
    assert [(link["source"], link["target"], link["up"]) for link in state["links"]] == [
        ("S1", "S3", CUT.up)
    ]


def test_several_actions_are_taken_together_and_later_ones_at_their_time():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(100)
    ends = {"source": "S1", "target": "S2"}
    later = {"type": "SetLink", **ends, "at_ms": 50, "up": True}
    command = parse_command(
        {
            "type": "TakeActions",
            "what": "flap",
            "actions": [{"type": "Heal"}, {"type": "SetLink", **ends, "up": False}, later],
        }
    )
    ClusterAdapter(cluster).execute(command)

    assert describe_command(command) == "flap"
    assert cluster.scenario.actions == (Heal(100.0), SetLink(100.0, "S1", "S2", up=False))
    cluster.run_for(50)
    assert cluster.scenario.actions[-1] == SetLink(150.0, "S1", "S2", up=True)


@pytest.mark.parametrize("actions", [None, "all", [1], [{"type": "Fly"}]])
def test_malformed_actions_are_refused(actions):
    with pytest.raises(ControlError, match="not a command"):
        parse_command({"type": "TakeActions", "what": "", "actions": actions})

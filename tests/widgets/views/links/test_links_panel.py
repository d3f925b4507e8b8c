"""The links panel, and actions that are taken together."""

from random import Random

import pytest
from helpers.view_builders import CUT, split_brain

from raftcore import Cluster, Config
from raftcore.errors import ControlError
from raftcore.vocabulary.actions import Heal, SetLink
from widgets import Lab
from widgets.play.commands import describe_command, parse_command
from widgets.play.frame import Frame
from widgets.play.run_adapter import ClusterAdapter
from widgets.views.links.links_panel import LinksPanel
from widgets.views.links.timing import timing_requirement_text
from widgets.views.narration.sentences import narrate


def test_the_state_has_the_latest_leader_and_the_links_that_are_not_healthy():
    state = LinksPanel().view_state(Frame(view=split_brain()))

    assert (state["servers"], state["leader"]) == (["S1", "S2", "S3", "S4", "S5"], "S4")
    assert [(link["source"], link["target"], link["up"]) for link in state["links"]] == [
        ("S1", "S3", CUT.up)
    ]


@pytest.mark.parametrize(
    "delay_ms, said, alarming",
    [
        ((10, 20), "as §5.6 requires", False),
        ((10, 40), "Expect unnecessary elections", True),
        ((80, 90), "Elections may fail", True),
    ],
)
def test_a_round_trip_must_be_much_shorter_than_the_election_timeout(delay_ms, said, alarming):
    text, warns = timing_requirement_text(Config(delay_ms=delay_ms))

    assert said in text
    assert warns == alarming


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


@pytest.mark.parametrize("seed", range(4))
def test_a_dial_keeps_what_was_set_for_one_link(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    slow, lossy = random.sample([("S1", "S2"), ("S2", "S1"), ("C1", "S3"), ("S3", "S2")], 2)
    cluster.set_link(*slow, delay_ms=120)
    cluster.set_link(*lossy, loss=0.5)
    with Lab(cluster, playing=False) as lab:
        cluster.run_for(10)
        panel = LinksPanel().follow(lab._player)
        for change in random.sample([{"delay_ms": [30, 40]}, {"loss": 0.1}], 2):
            panel._handle({"type": "SetConfig", **change})
            text = narrate(cluster.trace, len(cluster.trace)).text
            assert text.startswith("From now on: ")
            assert "of its own keeps it" in text
        links = cluster.view.links
        assert (links[slow].delay_ms, links[slow].loss) == ((120, 120), 0.1)
        assert (links[lossy].delay_ms, links[lossy].loss) == ((30, 40), 0.5)
        lab.undo()
        assert cluster.view.links[slow].delay_ms == (120, 120)
        assert (cluster.view.config.delay_ms == (30, 40)) != (cluster.view.config.loss == 0.1)


@pytest.mark.parametrize("actions", [None, "all", [1], [{"type": "Fly"}]])
def test_malformed_actions_are_refused(actions):
    with pytest.raises(ControlError, match="not a command"):
        parse_command({"type": "TakeActions", "what": "", "actions": actions})

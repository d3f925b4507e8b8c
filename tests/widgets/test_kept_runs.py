"""A lab's runs stay until the user deletes one, whatever else is opened on its cluster."""

from random import Random

import pytest

from raftcore import Cluster
from raftcore.recipes import RECIPES
from widgets import Lab, Step, Story
from widgets.play.player_commands import handle_command


def histories(lab: Lab) -> list[bytes]:
    return [run.trace.to_bytes() for run in lab.runs]


@pytest.mark.parametrize("seed", range(4))
def test_no_story_recipe_or_new_lab_drops_a_run(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    lab = Lab(cluster, playing=False)
    for opened in random.sample(["story", "story", "recipe", "recipe", "lab"], 5):
        cluster.run_for(random.uniform(20, 60))
        if random.random() < 0.5:
            cluster.heal()
            cluster.run_for(10)
            lab.undo()
        before = histories(lab)
        if opened == "recipe":
            name = random.choice(list(RECIPES))
            handle_command(lab._player, {"type": "OpenRecipe", "name": name})
        elif opened == "story":
            lab = Story("So far", cluster, [Step(cluster.now_ms, "Now.")]).lab()
        else:
            lab = Lab(cluster, playing=False)
        assert histories(lab)[: len(before)] == before
    lab.close()


def test_a_story_of_a_fork_shows_its_steps_in_that_fork():
    cluster = Cluster(size=3, seed=1)
    lab = Lab(cluster, playing=False)
    cluster.crash("S1")
    cluster.run_for(100)
    lab.undo()
    cluster.run_for(50)
    story = Story("Without the crash", cluster, [Step(30, "First."), Step(40, "Second.")])
    with story.lab() as lab:
        for command in ({"type": "LeaveStory"}, {"type": "GoToStep", "index": 1, "play": False}):
            handle_command(lab._player, command)
            assert lab._player.playhead.view.servers["S1"].alive
        assert (len(lab.runs), lab._player.playhead.shown_ms, lab.notice) == (3, 40, "")

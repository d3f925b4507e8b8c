"""No story, lab or link shows an answer beside its question."""

import json
import re

import pytest
from browser.screen.lab_cells import build_cluster, lab_cells

from raftcore._support.lab_files import LABS
from raftcore.cluster.api.shared_run import SharedRun
from widgets import Lab, figure_8, raft_in_five_minutes
from widgets.course import predict
from widgets.play.player_commands import handle_command
from widgets.text.cluster_status import chances, lacks_majority
from widgets.views.log.log_grid import log_state

ASKS_SOMETHING_ELSE = {
    ("01_elections.ipynb", "Who tells `S2` to stop?"),
    ("04_partitions.ipynb", "what do the servers do with them?"),
    ("05_safety.ipynb", "which servers will vote for `S1`?"),
    ("06_persistence.ipynb", "can the write get lost?"),
    ("09_clients.ipynb", "notice the mistake?"),
    ("10_breaking_raft.ipynb", "Which single action is enough"),
    ("17_exam_problems.ipynb", "How can `S5` have won term 3 without it?"),
    ("17_exam_problems.ipynb", "which entries are safe?"),  # Its cell prints the solution.
}
"""Questions whose labs open with forecasts that don't answer them."""

each_story = pytest.mark.parametrize("make_story", [raft_in_five_minutes, figure_8])


def forecasts(view) -> list[object]:
    """What the ring and the logs say about who can win or commit, and what will be lost."""
    stuck_leaders = [leader.id for leader in view.leaders if lacks_majority(view, leader)]
    return [*chances(view), *stuck_leaders, *log_state(view)["fate_wordings"]]


def asks(step) -> bool:
    return step.caption.endswith("?") or "?" in step.task


@each_story
def test_a_question_of_a_story_is_not_answered_in_the_step_or_in_the_whole_lab(make_story):
    story = make_story()
    numbers = [number for number, step in enumerate(story.steps, 1) if asks(step)]
    assert numbers
    for number in numbers:
        with story.lab(number) as lab:
            assert forecasts(lab._player.playhead.view) == [], number
            handle_command(lab._player, {"type": "LeaveStory"})
            assert forecasts(lab._player.playhead.view) == [], number


@pytest.mark.parametrize("hide_fates", [False, True])
def test_a_copied_link_hides_what_its_lab_hides(hide_fates: bool):
    with Lab(figure_8().run, playing=False, hide_fates=hide_fates) as lab:
        handle_command(lab._player, {"type": "CopyRun", "what": "link", "caption": "Who wins?"})
        assert SharedRun.read(lab._player.clipboard.text).hide_fates is hide_fates


def predictions():
    """Each lab that opens right below a question, and neither hides its fates nor has a quiz."""
    for name, position in lab_cells():
        cells = json.loads((LABS / name).read_text(encoding="utf-8"))["cells"]
        place = [it for it, cell in enumerate(cells) if cell["cell_type"] == "code"][position]
        text, code = ("".join(cell["source"]) for cell in cells[place - 1 : place + 1])
        question = re.search(r"\*\*Predict.*", text.rpartition("</details>")[2])
        if not question or re.search(r"predict\(|hide_fates=True|PySyncObj", code):
            continue
        if not any(name == lab and words in question[0] for lab, words in ASKS_SOMETHING_ELSE):
            yield name, position


@pytest.mark.parametrize("name, position", list(predictions()))
def test_a_lab_below_a_question_opens_without_a_forecast(name: str, position: int):
    assert forecasts(build_cluster(name, position).view) == []


def test_lab_08_asks_about_a_moment_when_servers_use_different_configurations():
    question = "Who already counts majorities by the new configuration?"
    text = (LABS / "08_membership.ipynb").read_text(encoding="utf-8")
    seed = re.search(rf"(?s){re.escape(question)}.*?seed=(\d+)", text)[1]
    servers = predict(question, seed=int(seed)).prediction.view.servers.values()
    assert len({server.configuration for server in servers}) == 2

"""A lab or a story's step with `hide_fates` gives nothing away until a click on Reveal."""

import json
import re
import zlib
from base64 import b64decode
from math import inf
from pathlib import Path
from random import Random
from typing import Any

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.errors import ConfigError
from raftcore.fuzz.runs.initial_logs import random_logs
from widgets import Lab, Replay, StatusLine, Step, Story
from widgets.course import Challenge
from widgets.example_stories import figure_8
from widgets.play import player as player_module
from widgets.play.pacer import start_pacer
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.base import View
from widgets.views.checks.checks_panel import ChecksPanel
from widgets.views.narration.narration import NarrationLine

FORECAST = re.compile(
    r"overwrit(ten|e )|\bsafe\b|\bbe lost|\b(can|can't) (still )?win|must delete|up-to-date log"
    r'|"fate": "\w|"first_loss": \d|"can_win": (true|false)'
    r"|(can|can't|slow to) commit\b|from an older term|leader is possible"
    r'|"lacks_majority": true|hollow.L|Commit Only Own Term'
)
"""How a view says what will become of an entry, or who can win or commit."""
PARTS = ("ring", "logs", "stores", "plot", "match_index")


@pytest.fixture(autouse=True)
def _no_time_passes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))


def diverging_run(seed: int) -> tuple[Cluster, list[float]]:
    """Random logs, and a leader in a minority while both sides get writes; with some moments."""
    random = Random(seed)
    logs, _ = random_logs(random, 5)
    cluster = Cluster(5, seed=seed, logs=logs)
    moments = [0.0]
    leader = cluster.run_until_elected()
    others = [name for name in cluster.server_ids if name != leader]
    random.shuffle(others)
    cluster.run_for(random.uniform(0, 80))
    cluster.partition([leader, *others[: random.randrange(2)], "C1"])
    cluster.submit("SET x 1", client="C1", through=leader)
    for number in range(3):
        cluster.run_for(random.uniform(20, 300))
        moments.append(cluster.now_ms)
        cluster.submit("SET x 2", client=f"C{number + 2}", through=others[-1])
    cluster.heal()
    cluster.run_for(random.uniform(0, 60))
    return cluster, [*moments, cluster.now_ms]


def click(lab: Lab, kind: str, **fields: object) -> None:
    handle_command(lab._player, {"type": kind, **fields})


def screen(lab: Lab) -> str:
    """All that the views send to the browser, which makes its tooltips and names from it."""
    player = lab._player
    player.publish()
    views = [view for view in player.playhead.observers if isinstance(view, View)]
    states = [view.view_state(player.playhead.main._frame) for view in views]
    states += [view.state for view in views if view.watched]  # A closed panel gets no frames.
    return json.dumps(states) + lab.picture()._repr_html_()


def answers(lab: Lab) -> str:
    """What Why? says about the leader, the waiting clients and the last entry of each log."""
    view = lab._player.playhead.view
    questions: list[dict[str, Any]] = [{"type": "AskAboutLeader"}]
    questions += [{"type": "AskAboutClient", "client": client} for client in view.pending]
    for name, server in view.servers.items():
        questions.append({"type": "AskAboutEntry", "server": name, "index": server.log.last_index})
    texts = []
    for question in questions:
        handle_command(lab._player, question)
        texts.append(lab._player.why.answer)
    return " ".join(texts)


def forecasts(text: str) -> set[str]:
    return {match.group() for match in FORECAST.finditer(text)}


@pytest.mark.parametrize("seed", range(8))
def test_a_lab_gives_nothing_away_until_the_click(seed: int):
    cluster, moments = diverging_run(seed)
    revealed = set()
    opened = Replay(cluster, hide_fates=True) if seed % 2 else Lab(cluster, hide_fates=True)
    with opened as lab:
        for at_ms in moments:
            click(lab, "GoToTime", at_ms=at_ms)
            assert not forecasts(screen(lab) + answers(lab))
            click(lab, "CoverFates", is_covered=False)
            revealed |= forecasts(screen(lab))
            click(lab, "CoverFates", is_covered=True)
    assert revealed > {"Commit Only Own Term"}


@pytest.mark.parametrize("seed", range(2))
def test_open_checks_follow_each_click_on_reveal(seed: int):
    cluster, _ = diverging_run(seed)
    with Lab(cluster, playing=False, hide_fates=True) as lab:
        panel = ChecksPanel().follow(lab._player)
        for is_covered in (True, False, True, False):
            click(lab, "CoverFates", is_covered=is_covered)
            lab._player.publish()
            assert ("Commit Only Own Term" in json.dumps(panel.state)) != is_covered


@pytest.mark.parametrize("seed", range(4))
def test_no_stop_of_a_step_says_whether_a_leader_may_commit(seed: int):
    cluster = diverging_run(seed)[0] if seed else figure_8().run
    revealed = set()
    with Lab(cluster, playing=False, hide_fates=True) as lab:
        views = [NarrationLine().follow(lab._player), StatusLine().follow(lab._player)]
        while lab._player.playhead.shown_ms > 0:
            click(lab, "PreviousNotable")
            for is_covered in (False, True):
                click(lab, "CoverFates", is_covered=is_covered)
                lab._player.publish()
                frame = lab._player.playhead.main._frame
                text = " ".join(view.view_state(frame)["text"] for view in views)
                assert not (is_covered and forecasts(text)), text
                revealed |= forecasts(text)
    assert revealed if seed else "from an older term" in revealed


def test_the_story_of_figure_8_asks_before_it_answers():
    story = figure_8()
    question, answer = story.steps[3:5]
    assert question.caption.endswith("May S1 commit it?")
    assert (question.hide_fates, answer.hide_fates) == (True, False)
    assert question.at_ms == answer.at_ms


@pytest.mark.parametrize("seed", range(3))
def test_two_runs_side_by_side_are_hidden_and_revealed_together(
    seed: int, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(player_module, "start_pacer", start_pacer)  # It makes the fork.
    cluster, moments = diverging_run(seed)
    with Lab(cluster, hide_fates=True) as lab:
        playhead = lab._player.playhead
        click(lab, "GoToTime", at_ms=moments[1])
        click(lab, "ForkRun")
        wait_until(lambda: playhead.is_comparing)
        lab.playing = False
        click(lab, "GoToTime", at_ms=moments[1])
        for is_covered in (True, False, True):
            click(lab, "CoverFates", is_covered=is_covered)
            lab._player.publish()
            for source in playhead.frame_sources:
                views = [view for view in source.observers if isinstance(view, View)]
                states = json.dumps([view.view_state(source._frame) for view in views])
                assert bool(forecasts(states)) != is_covered


def patched(old: Any, patch: Any) -> Any:
    """As `applyPatch` in replay_data.js."""
    if isinstance(patch, list):
        return patch[0]
    new = old.copy()
    for key, change in patch.items():
        place = int(key) if isinstance(old, list) else key
        new[place] = patched(old[place], change)
    return new


@pytest.mark.parametrize("seed", range(3))
def test_a_story_gives_nothing_away_in_its_picture_or_its_page(seed: int, tmp_path: Path):
    cluster, moments = diverging_run(seed) if seed else (figure_8().run, [445.0])
    steps = [Step(at_ms, "And now?", show=PARTS, hide_fates=True) for at_ms in moments]
    story = Story("A question", cluster, steps)
    with story.lab() as lab:
        assert not forecasts(lab._saved_svg(cluster.view))
    story.to_html(tmp_path / "story.html")
    html = (tmp_path / "story.html").read_text(encoding="utf-8")
    page = json.loads(zlib.decompress(b64decode(re.findall("data-replay>(.*?)<", html)[0])))
    assert not forecasts(
        " ".join(told.get("covered_text", told["text"]) for told in page["narrations"])
    )
    state = page["first"]
    revealed = set()
    for patch in [{}, *page["patches"]]:
        state = patched(state, patch)
        assert not forecasts(json.dumps(state | state["covered"]))
        revealed |= forecasts(json.dumps(state))
    assert revealed


def test_a_step_hides_again_on_return_and_the_whole_lab_keeps_its_state():
    cluster, moments = diverging_run(0)
    steps = [Step(moments[1], "And now?", hide_fates=True), Step(moments[1], "This.")]
    with Story("A question", cluster, steps).lab(2) as lab:
        clicks = [
            ("CoverFates", {"is_covered": True}, True),  # This step has no such button.
            ("GoToStep", {"index": 0, "play": False}, False),
            ("CoverFates", {"is_covered": False}, True),
            ("LeaveStory", {}, True),
            ("GoToStep", {"index": 0, "play": False}, False),
            ("LeaveStory", {}, False),
            ("GoToStep", {"index": 1, "play": False}, True),
        ]
        for kind, fields, shows_fates in clicks:
            click(lab, kind, **fields)
            assert bool(forecasts(screen(lab))) == shows_fates


@pytest.mark.parametrize("hide_fates", [False, True])
def test_the_click_does_not_reveal_what_a_quiz_hides(hide_fates: bool):
    cluster, moments = diverging_run(0)
    with Lab(cluster, hide_fates=hide_fates) as lab:
        Player.of(cluster).hide_fates(cluster.now_ms)
        click(lab, "GoToTime", at_ms=moments[1])
        click(lab, "CoverFates", is_covered=False)
        assert not forecasts(screen(lab))
        assert ("until you have answered" in screen(lab)) == hide_fates
        Player.of(cluster).hide_fates(-inf)
        assert forecasts(screen(lab)) >= {"can't commit"}


def test_an_answered_quiz_does_not_reveal_what_the_lab_hides():
    cluster, moments = diverging_run(0)
    with Lab(cluster, hide_fates=True) as lab:
        click(lab, "GoToTime", at_ms=moments[1])
        Player.of(cluster).hide_fates(-inf)
        assert not forecasts(screen(lab))


def test_a_challenge_has_no_button_and_ignores_its_command():
    with Challenge("Two leaders") as lab:
        click(lab, "CoverFates", is_covered=False)
        assert lab._player.fates_covered is None
        assert lab._player.playhead.view.entry_history is None


def test_hide_fates_must_be_true_or_false():
    with pytest.raises(ConfigError, match="hide_fates='no' must be True or False"):
        Lab(Cluster(), hide_fates="no")
    with pytest.raises(ConfigError, match="hide_fates='no' must be True or False"):
        Step(0, "A question.", hide_fates="no")

"""The model explorer: a person chooses each transition."""

import threading
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from random import Random

import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.errors import ConfigError, ControlError
from raftcore.modelcheck import Bounds, ModelPath, explore
from widgets import CommandBar, ModelExplorer, Replay
from widgets.play.branch import Branch
from widgets.play.forks import ForkBuilder
from widgets.play.player import Player
from widgets.play.share import run_as_text, save_run
from widgets.views import kernel_heartbeat
from widgets.views.ring.ring import Ring

ANY_VOTE, UNSAVED = PLANTED_BUGS["10"].rules, PLANTED_BUGS["2"].rules


@pytest.fixture
def explorer() -> ModelExplorer:
    return ModelExplorer(ModelPath(Bounds(crashes=1)))


def ask(explorer: ModelExplorer, **command: object) -> None:
    explorer._choices._on_message(None, command, None)


def test_a_transition_is_chosen_and_taken_back(explorer: ModelExplorer) -> None:
    choices = explorer._choices.state
    assert choices["choices"][0] == "S1 times out"
    ask(explorer, type="ChooseNext", index=0)
    assert explorer.model_path.view.servers["S1"].current_term == 1
    assert explorer._choices.state["history"] == ["S1 times out"]
    assert explorer._choices.state["path"] == "[0]"
    ring = explorer._views[0]
    assert ring._latest_frame is not None
    assert ring._latest_frame.view == explorer.model_path.view
    ask(explorer, type="StepBack")
    assert explorer._choices.state == choices
    assert ring._latest_frame.view.servers["S1"].current_term == 0


def test_the_ring_offers_only_the_actions_of_the_model(explorer: ModelExplorer) -> None:
    ring = explorer._views[0]
    assert ring.state["available_commands"] == [
        "TimeOut",
        "Crash",
        "Restart",
        "ReleaseMessage",
        "DropMessage",
        "DuplicateMessage",
    ]
    for command in ring.state["available_commands"][:3]:
        ask(explorer, type=command, server="S1")
        assert "not possible in a model" not in explorer.notice
    assert Ring(Cluster(3)).state["available_commands"] is None


def test_an_action_on_two_selected_servers_chooses_both(explorer: ModelExplorer) -> None:
    timeouts = [{"type": "TimeOut", "server": server} for server in ("S1", "S2")]
    ask(explorer, type="TakeActions", actions=timeouts)
    servers = explorer.model_path.view.servers
    assert servers["S1"].current_term == servers["S2"].current_term == 1


def test_an_action_on_the_ring_chooses_its_transition_if_it_is_enabled(
    explorer: ModelExplorer,
) -> None:
    ring = explorer._views[0]
    ring._on_message(None, {"type": "Crash", "server": "S2"}, None)
    assert not explorer.model_path.view.servers["S2"].alive
    ring._on_message(None, {"type": "Crash", "server": "S3"}, None)
    assert "S3 crashes is not possible now" in explorer.notice
    ring._on_message(None, {"type": "Restart", "server": "S2"}, None)
    assert explorer.model_path.view.servers["S2"].alive
    assert explorer.notice == ""


def test_an_action_on_a_message_chooses_its_transition() -> None:
    explorer = ModelExplorer(ModelPath(Bounds(losses=1)))
    ring = explorer._views[0]
    ring._on_message(None, {"type": "TimeOut", "server": "S1"}, None)
    first, second = sorted(explorer.model_path.view.messages)
    ring._on_message(None, {"type": "ReleaseMessage", "message": second}, None)
    ring._on_message(None, {"type": "DropMessage", "message": first}, None)
    assert explorer._choices.state["history"][1:] == [
        "deliver RequestVote(term 1, last entry 0 of term 0) S1 -> S3",
        "lose RequestVote(term 1, last entry 0 of term 0) S1 -> S2",
    ]
    ring._on_message(None, {"type": "DropMessage", "message": first}, None)
    assert "not possible in a model" in explorer.notice


def disks(ring: Ring) -> list[list[str]]:
    return [server["disk"]["faults"] for server in ring.state["servers"]]


def test_a_crash_loses_what_the_disk_has_not_synced() -> None:
    explorer = ModelExplorer(ModelPath(Bounds(commands=0, crashes=1, slow_disks=True)))
    ring, _, _ = explorer._views
    ring._on_message(None, {"type": "TimeOut", "server": "S1"}, None)
    assert explorer._choices.state["choices"][0] == "S1's disk syncs"
    assert disks(ring) == [["has not synced"], [], []]
    ask(explorer, type="ChooseNext", index=0)
    assert disks(ring) == [[], [], []]
    assert explorer._choices.state["history"] == ["S1 times out", "S1's disk syncs"]
    ring._on_message(None, {"type": "TimeOut", "server": "S1"}, None)
    assert explorer.model_path.view.servers["S1"].current_term == 2
    ring._on_message(None, {"type": "Crash", "server": "S1"}, None)
    assert disks(ring) == [[], [], []]
    ring._on_message(None, {"type": "Restart", "server": "S1"}, None)
    assert ring.state["servers"][0]["term"] == 1


@pytest.mark.parametrize(
    "command, sentence",
    [
        ({"type": "ChooseNext", "index": 99}, "there is no step 99"),
        ({"type": "ChooseNext", "index": "<script>"}, "there is no step '<script>'"),
        ({"type": "StepBack"}, "no step"),
        ({"type": "Heal"}, "choose a step from the list"),
    ],
)
def test_a_command_that_is_impossible_becomes_the_notice(
    explorer: ModelExplorer, command: dict[str, object], sentence: str
) -> None:
    ask(explorer, **command)
    assert sentence in explorer.notice
    assert explorer._choices.state["notice"] == explorer.notice
    assert explorer.model_path.path == ()


def test_a_violation_is_shown_in_the_state_that_has_it() -> None:
    world = Bounds(rules=ANY_VOTE, commands=0)
    explorer = ModelExplorer(explore(world).model_path())
    assert explorer._choices.state["violation"].startswith("Election Safety is violated: S1 and S2")
    ask(explorer, type="StepBack")
    assert explorer._choices.state["violation"] == ""


@pytest.mark.parametrize(
    "end",
    [
        lambda explorer: explorer._views[0]._on_message(None, {"type": "CloseView"}, None),
        ModelExplorer.close,
    ],
)
def test_heartbeats_are_sent_while_it_is_open_in_a_browser(
    explorer: ModelExplorer, end: Callable[[ModelExplorer], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kernel_heartbeat, "INTERVAL_S", 0.01)
    ring, beats = explorer._views[0], []
    monkeypatch.setattr(ring, "beat", beats.append)
    others = set(threading.enumerate())
    ring._on_message(None, {"type": "OpenView"}, None)
    wait_until(lambda: len(beats) >= 2)
    assert beats[:2] == [1, 2]
    end(explorer)
    wait_until(lambda: set(threading.enumerate()) <= others)


def test_a_client_of_a_model_has_no_time_limit() -> None:
    model_path = ModelPath(Bounds(commands=1))
    random = Random(1)
    while not model_path.view.pending:
        model_path.choose(random.randrange(len(model_path.enabled)))
    with closing(CommandBar(model_path)) as bar:
        Player.of(model_path).playhead.go_to_end()
        Player.of(model_path).flush()
        assert bar.state["request"]["status"] == "waiting"
        assert "at most" not in bar.state["request"]["outcome"]


def test_a_model_path_can_be_replayed_and_not_forked() -> None:
    model_path = explore(Bounds(rules=ANY_VOTE, commands=0)).model_path()
    with Replay(model_path) as lab:
        assert lab.run is model_path
    with pytest.raises(ControlError, match=r"no clock.*ModelExplorer"):
        ForkBuilder(Branch(1, model_path), 10.0)


@pytest.mark.parametrize(
    "world",
    [
        Bounds(rules=ANY_VOTE, commands=0),
        Bounds(rules=UNSAVED, commands=0, terms=1, crashes=1, slow_disks=True),
    ],
    ids=["rule", "server"],
)
def test_a_model_path_is_copied_as_code(world: Bounds) -> None:
    model_path = explore(world).model_path()
    names: dict[str, ModelPath] = {}
    exec(run_as_text(model_path, model_path.now_ms, "code"), names)
    assert names["model_path"].trace.to_bytes() == model_path.trace.to_bytes()
    assert names["model_path"].violation == model_path.violation


def test_a_model_path_is_not_saved(tmp_path: Path) -> None:
    with pytest.raises(ControlError, match=r"file.*copy it as code"):
        save_run(ModelPath(Bounds()), tmp_path)
    assert list(tmp_path.iterdir()) == []


def test_anything_but_a_model_path_is_refused() -> None:
    with pytest.raises(ConfigError, match="is not a ModelPath"):
        ModelExplorer("x")  # type: ignore[arg-type]

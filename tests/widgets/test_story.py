"""A story in a lab: its steps, the way out and back, and the errors that its author gets."""

from collections.abc import Callable, Iterator
from unittest.mock import Mock

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import every_run, run_of

from raftcore import Cluster, Recording
from raftcore.bugs import PLANTED_BUGS
from raftcore.course import can_arise
from raftcore.errors import ConfigError
from raftcore.trace.fold import FOLDS
from raftcore.vocabulary.events import Crashed, MessageSent, RoleChanged
from raftcore.vocabulary.initial_logs import FIGURE_7
from widgets import Lab, Step, Story
from widgets.play import player as player_module
from widgets.play.frame import Frame, LabState
from widgets.play.pacer import start_pacer
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.caption.caption import has_arrived

STEPS = [Step(100, "No leader."), Step(300, "S2 leads.", servers=["S2"]), Step(900, "S2 is down.")]


@pytest.fixture(autouse=True)
def _time_passes_only_in_play(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(player_module, "start_pacer", lambda _: start_pacer(lambda _: None))


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(seed=2)
    cluster.run_for(400)
    cluster.crash("S2")
    cluster.run_for(500)
    return cluster


@pytest.fixture
def lab(cluster: Cluster) -> Iterator[Lab]:
    with Story("A crash", cluster, STEPS).lab() as lab:
        yield lab


def play(player: Player) -> float:
    """The real seconds until it stops."""
    ticks = 0
    while player.playing and ticks < 1000:
        player.advance(20 * player.speed)
        ticks += 1
    return ticks / 50


@pytest.mark.parametrize("as_recording", [False, True])
def test_next_plays_to_the_moment_of_the_step_and_back_jumps(cluster: Cluster, as_recording: bool):
    run = cluster.recording if as_recording else cluster
    with Story("A crash", run, STEPS).lab(2) as lab:
        player = Player.of(run)
        assert (lab.shown_ms, lab.playing) == (300, False)
        handle_command(player, {"type": "GoToStep", "index": 2, "play": True})
        assert (lab.shown_ms, lab.playing) == (300, True)
        assert 1 < play(player) < 5.1
        assert (lab.shown_ms, run.now_ms) == (900, 900)
        handle_command(player, {"type": "GoToStep", "index": 0, "play": False})
        assert (lab.shown_ms, lab.playing) == (100, False)


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_story_opens_at_the_moment_of_its_caption(cluster: Cluster, number: int):
    with Story("A crash", cluster, STEPS).lab(number) as lab:
        assert (lab.shown_ms, lab.playing) == (STEPS[number - 1].at_ms, False)


@pytest.mark.parametrize("at_ms", [399.9999999999999, 900.0000000000001])
def test_it_arrives_at_a_step_despite_a_rounding_error(cluster: Cluster, at_ms: float):
    with Story("A crash", cluster, [Step(at_ms, "S2 is down.")]).lab() as lab:
        player = Player.of(cluster)
        handle_command(player, {"type": "GoToStep", "index": 0, "play": True})
        play(player)
        assert (lab.shown_ms, lab.playing) == (round(at_ms), False)
        assert has_arrived(Frame(view=player.playhead.view, lab=LabState(story=player.story)))


def test_a_violation_does_not_stop_the_way_to_a_step():
    broken = PLANTED_BUGS["9"].reproduce()
    broken.run_for(100)
    assert broken.violations
    with Story("A bug", broken, [Step(broken.now_ms, "Broken.")]).lab() as lab:
        handle_command(Player.of(broken), {"type": "GoToStep", "index": 0, "play": True})
        play(Player.of(broken))
        assert lab.shown_ms == broken.now_ms


def test_the_reader_continues_the_run_at_the_step_and_the_story_stays(cluster: Cluster, lab: Lab):
    player, before = Player.of(cluster), cluster.trace.to_bytes()
    past = list(cluster.trace[: cluster.trace.position_at(300)])
    handle_command(player, {"type": "GoToStep", "index": 1, "play": True})
    handle_command(player, {"type": "LeaveStory"})
    assert not player.is_telling_story
    assert cluster.now_ms == 300
    assert list(cluster.trace) == past
    handle_command(player, {"type": "Crash", "server": "S1"})
    assert not lab.servers["S1"].alive
    handle_command(player, {"type": "GoToStep", "index": 1, "play": False})
    assert lab.servers["S1"].alive
    assert cluster.trace.to_bytes() == before


def test_the_picture_in_a_saved_notebook_sets_no_task(cluster: Cluster):
    with Story("A crash", cluster, [Step(300, "S2 leads.", task="Crash it.")]).lab() as lab:
        picture = lab._saved_svg(cluster.view)
    assert "S2 leads." in picture
    assert "Crash it." not in picture


def test_a_step_that_the_story_lacks_is_refused(cluster: Cluster, lab: Lab):
    handle_command(Player.of(cluster), {"type": "GoToStep", "index": 3, "play": True})
    assert lab.notice == Mentions("1 to 3 … 4")


@pytest.mark.parametrize("text", ["👩\u200d💻", "می\u200cخواهم", "\u200fשלום", "Mehr\xadheit"])
def test_a_caption_may_have_joiners_and_marks(text: str):
    assert Step(0, text).caption == text


def test_a_step_shows_the_actions_of_its_own_moment(cluster: Cluster):
    with Story("A crash", cluster, [STEPS[1], Step(400, "S2 is down.")]).lab(2) as lab:
        assert not lab.servers["S2"].alive


@pytest.mark.parametrize(
    "make, facts",
    [
        (lambda _: Step(-1, "A"), "-1 … negative"),
        (lambda _: Step("A", 0), "'A' … number"),
        (lambda _: Step(0, " "), "caption … text"),
        (lambda _: Step(0, "\ud800"), "caption … text"),
        (lambda _: Step(0, "A", show=["log"]), "log … ring, logs, stores, plot"),
        (lambda _: Step(0, "A", show=[]), "show … one or more"),
        (lambda _: Step(0, "A", servers=[2]), "servers … S1"),
        (lambda _: Step(0, "A", entry=0), "entry … 1 or more"),
        (lambda _: Step(0, "A", entry=1), "entry … logs"),
        (lambda _: Step(0, "A", shows="logs"), "shows … show"),
        (lambda run: Story(run, "T", STEPS), "title"),
        (lambda run: Story("T", run, []), "one or more steps"),
        (lambda run: Story("T", run, [(0, "A")]), "steps … Step"),
        (lambda run: Story("T", run, STEPS[::-1]), "step 2 … 300 … 900"),
        (lambda run: Story("T", run, [Step(901, "A")]), "step 1 … 901 … end … 900"),
        (lambda run: Story("T", run, [Step(0, "A", servers="S6")]), "S6 … S1, S2"),
        (lambda run: Story("T", run, [Step(300, "A", show="logs", entry=2)]), "entry 2 … 1"),
        (lambda run: Story("T", run, STEPS).lab(0), "step=0 … 1 to 3"),
        (lambda run: Story("T", run, STEPS).to_html("x.html", links=["a"]), "links … 3 steps"),
    ],
)
def test_bad_input_is_named(cluster: Cluster, make: Callable[[Cluster], object], facts: str):
    with pytest.raises(ConfigError) as raised:
        make(cluster)
    assert str(raised.value) == Mentions(facts)


def check_stops_at_elections(cluster: Cluster) -> None:
    steps = Story("A run", cluster).steps
    trace = cluster.trace
    wins = [event for event in trace if isinstance(event, RoleChanged) and event.role == "leader"]
    changes = [event for event in trace if isinstance(event, RoleChanged | Crashed)]
    last_changes = {(change.server, change.at_ms): change for change in changes}
    for win in wins:
        (step,) = [step for step in steps if f"{win.server} leads term {win.term}" in step.caption][
            :1
        ]
        assert step.at_ms == win.at_ms
        assert "ring" in step.show
        winner = trace.view_at(step.at_ms).servers[win.server]
        # Without delays, a leader can lose its role at the moment at which it wins.
        if last_changes[win.server, win.at_ms] == win:
            assert (winner.role, winner.current_term) == ("leader", win.term)


@every_run
def test_without_steps_a_story_stops_at_each_election(seed: int):
    check_stops_at_elections(run_of(seed))


def test_without_steps_figure_7_takes_a_few_steps_for_each_term():
    cluster = can_arise(FIGURE_7, term=8, leader="S1").cluster
    check_stops_at_elections(cluster)
    assert len(Story("Figure 7", cluster).steps) <= 6 * 8


def test_without_steps_a_crash_at_the_moment_of_an_election_is_told_with_it(cluster: Cluster):
    election_ms = cluster.recording.leaderships.from_ms[0]
    cluster = cluster.fork(election_ms)
    cluster.crash("S2")
    cluster.run_for(500)
    first_step = Story("A crash", cluster).steps[0]
    assert not cluster.trace.view_at(first_step.at_ms).servers["S2"].alive
    assert first_step.caption == Mentions("S2 leads term 1 … S2 crashes")
    check_stops_at_elections(cluster)


def test_without_steps_the_entries_of_a_new_leader_follow_its_election(cluster: Cluster):
    client = cluster.client()
    for value in range(11):
        client.set("x", value)
    steps = Story("A crash", cluster).steps
    (election,) = [step for step in steps if "leads term 2, with" in step.caption]
    assert cluster.trace.view_at(election.at_ms).servers[cluster.leader].log.last_index == 2
    assert cluster.trace.view_at(steps[-1].at_ms).servers[cluster.leader].log.last_index > 11


def test_without_steps_a_fault_is_shown_before_its_repair(cluster: Cluster):
    cluster.restart("S2")
    cluster.run_for(200)
    steps = Story("A crash", cluster).steps
    runs = {step.caption: cluster.trace.view_at(step.at_ms).servers["S2"].alive for step in steps}
    assert [alive for text, alive in runs.items() if "S2 crashes" in text] == [False]
    assert " ".join(runs) == Mentions("S2 crashes … S2 is restarted … S2 appends entry 2")


def test_without_steps_a_run_needs_something_to_tell():
    with pytest.raises(ConfigError, match="let it run"):
        Story("Nothing", Cluster())


@pytest.mark.parametrize("is_loaded", [False, True])
@pytest.mark.parametrize("seed", range(3))
def test_telling_a_run_folds_its_events_about_once(seed, is_loaded, monkeypatch, tmp_path):
    run = Cluster(seed=seed)
    run.start_workload(rate=30)
    run.start_nemesis("crash", every_ms=1_000, leader_share=1)
    run.run_for(3_000)
    run.stop_nemesis()
    run.run_for(1_000)
    if is_loaded:
        run.recording.save(tmp_path / "run.parquet")
        run = Recording.load(tmp_path / "run.parquet")
    counted_fold = Mock(side_effect=FOLDS[MessageSent])
    monkeypatch.setitem(FOLDS, MessageSent, counted_fold)

    Story("A busy run", run)

    sent_count = sum(type(event) is MessageSent for event in run.trace)
    assert sent_count > 1_000
    # Checking a step goes back to its keyframe, which is a fixed cost for each step.
    assert counted_fold.call_count < 1.6 * sent_count

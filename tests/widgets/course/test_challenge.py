"""The lab of a challenge judges the run that is shown, up to the moment shown."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.mentions import Mentions
from helpers.student import Student

import widgets
from raftcore import Cluster
from raftcore.actions import Crash
from raftcore.cluster.api.shared_run import SharedRun
from raftcore.course.challenges import CHALLENGES, ChallengeSpec, verify
from raftcore.course.challenges.challenge import name_action
from raftcore.errors import ConfigError
from raftcore.recipes import RECIPES
from raftcore.staging import cluster_with_leader
from widgets.course import Challenge
from widgets.course.challenge.challenge_panel import ChallengePanel
from widgets.play.player_commands import handle_command
from widgets.views.ring.ring import Ring


@pytest.fixture
def lab() -> Iterator[Challenge]:
    with Challenge("Two leaders", seed=3) as lab:
        yield lab


def panel(lab: Challenge) -> dict[str, object]:
    """What the panel shows now."""
    lab._player.publish()
    view = lab._panel
    assert isinstance(view, ChallengePanel)
    return view.state


def start_again(lab: Challenge) -> None:
    lab._panel._on_message(None, {"type": "RestartChallenge"}, [])


def status(lab: Challenge) -> tuple[object, ...]:
    shown = panel(lab)
    return shown["verdict"], shown["actions"], shown["points"]


def used(count: int) -> str:
    return f"Actions used: {count} (at most 1 for full points)"


def solve(lab: Challenge) -> None:
    CHALLENGES["Two leaders"].solution(lab.cluster)


def rings(widget: object) -> list[Ring]:
    return (
        [widget]
        if isinstance(widget, Ring)
        else [ring for child in getattr(widget, "children", ()) for ring in rings(child)]
    )


@pytest.mark.parametrize("slice_ms", [1.0, 20.0])
def test_the_lab_pauses_once_when_its_challenge_is_solved(slice_ms: float) -> None:
    student = Student(
        'from widgets.course import Challenge\nlab = Challenge("Two leaders", seed=3)', slice_ms
    )
    [leader] = student.leaders
    student.click("Partition", groups=[[leader]])
    student.play_until(lambda: len(student.leaders) == 2)
    assert not student.is_playing
    student.play_for(100)


def test_the_rings_offer_only_the_allowed_actions(lab: Challenge) -> None:
    lab.compare(lab.cluster.fork())
    lab._player.publish()
    allowed = [kind.__name__ for kind in CHALLENGES["Two leaders"].allowed]
    assert [ring.state["available_commands"] for ring in rings(lab)] == [allowed, allowed]


def test_it_begins_paused_with_the_goal_and_the_hints(lab: Challenge) -> None:
    shown = panel(lab)
    assert not lab.playing
    assert (shown["goal"], shown["status"]) == (
        Mentions("two servers … lead"),
        Mentions("one leader"),
    )
    assert shown["hints"][2].startswith("Isolate S4, and wait")
    assert status(lab) == ("open", used(0), "")


def test_it_shows_the_points_when_it_is_solved(lab: Challenge) -> None:
    solve(lab)
    assert status(lab) == ("solved", used(1), "10 of 10 points")
    assert verify(lab.cluster, "Two leaders", seed=3).solved


def test_it_says_what_earns_full_points_and_what_the_limit_is(lab: Challenge) -> None:
    assert panel(lab)["scoring"] == Mentions("1 action … 10 points … limit … 4 actions")


@pytest.mark.parametrize(
    "name, points", [("Chosen leader", 9), ("Two leaders", 7), ("Figure 8", 5)]
)
def test_it_names_the_fewest_points_that_its_limit_allows(name: str, points: int) -> None:
    with Challenge(name) as lab:
        assert f"down to {points}." in str(panel(lab)["scoring"])


def test_what_is_allowed_is_named_as_its_control_is() -> None:
    scripts = Path(widgets.__file__).parent.glob("[tv]*/**/*.js")  # in text and views
    source = "".join(script.read_text(encoding="utf-8") for script in scripts)
    first_words = {*re.findall(r'"([A-Z][a-z]+)[" ]', source), "Settings"}
    for kind in {kind for challenge in CHALLENGES.values() for kind in challenge.allowed}:
        labels = set(re.findall("[A-Z][a-z]+", name_action(kind)))
        assert labels
        assert labels <= first_words


def test_the_past_has_its_own_status(lab: Challenge) -> None:
    began_ms = lab.cluster.now_ms
    solve(lab)
    handle_command(lab._player, {"type": "GoToTime", "at_ms": began_ms + 1})
    assert status(lab) == ("open", used(1), "")
    handle_command(lab._player, {"type": "GoToTime", "at_ms": began_ms - 1})
    assert status(lab) == ("open", used(0), "")
    handle_command(lab._player, {"type": "GoToEnd"})
    assert status(lab) == ("solved", used(1), "10 of 10 points")


def test_an_action_that_is_taken_back_does_not_count(lab: Challenge) -> None:
    lab.cluster.time_out("S1")
    assert status(lab) == ("over", used(0), "")
    lab.undo()
    assert status(lab) == ("open", used(0), "")
    solve(lab)
    assert status(lab) == ("solved", used(1), "10 of 10 points")


def test_what_was_done_before_the_start_ends_the_attempt(lab: Challenge) -> None:
    fork = lab.cluster.fork(lab.cluster.now_ms / 2)
    fork.crash("S1")
    lab.show(fork, fork.now_ms, playing=False)
    lab.cluster.run_for(1_000)
    assert str(panel(lab)["status"]) == Mentions("differs … challenge … start")


def test_it_starts_again_in_a_new_run(lab: Challenge) -> None:
    first = lab.cluster
    first.crash("S1")
    start_again(lab)
    assert lab.notice == ""
    assert lab.cluster is first
    assert not lab.runs[0].servers["S1"].alive
    assert lab.cluster.scenario == CHALLENGES["Two leaders"].start(3).scenario
    assert status(lab) == ("open", used(0), "")


def test_a_challenge_is_not_taken_for_the_recipe_of_the_same_name() -> None:
    with Challenge("Figure 8") as lab:
        start_again(lab)
        branch = lab._player.playhead.main.branch
        assert "Figure 8" in RECIPES
        assert (branch.name, branch.recipe in RECIPES) == ("Challenge: Figure 8", False)


def test_a_seed_must_be_a_whole_number() -> None:
    with pytest.raises(ConfigError, match="must be a whole number"):
        Challenge("Two leaders", seed="x")  # type: ignore[arg-type]


def test_an_unknown_challenge_opens_no_lab() -> None:
    with pytest.raises(ConfigError, match="there is no challenge 'Two'"):
        Challenge("Two")


def test_a_link_names_the_challenge_only_for_a_run_that_began_as_it_does():
    lab = Challenge("Chosen leader", seed=7)

    def copied() -> SharedRun:
        handle_command(lab._player, {"type": "CopyRun", "what": "link", "caption": "Try it."})
        return SharedRun.read(lab._player.clipboard.text)

    assert (copied().challenge, copied().caption) == ("Chosen leader", "Try it.")
    lab.show(Cluster(size=3), 0, playing=False)
    assert copied().challenge == ""
    lab.close()


def own_spec(**changes: object) -> ChallengeSpec:
    arguments = {
        "start": lambda seed: Cluster(size=3, seed=seed + 100),
        "goal": "Stop {leader} or {other}, but not {S3}.",
        "solved": lambda view: not view.servers["S1"].alive,
    }
    return ChallengeSpec(**(arguments | changes))


def test_a_start_and_a_goal_are_a_challenge() -> None:
    with Challenge(own_spec()) as lab:
        assert panel(lab)["goal"] == "Stop S1 or S2, but not {S3}."
        assert status(lab) == ("open", "Actions used: 0", "")
        start_again(lab)
        lab.cluster.isolate("S2")
        lab.cluster.crash("S1")
        assert status(lab) == ("solved", "Actions used: 2", "10 of 10 points")
        assert not lab._player.challenge_of(lab.cluster.scenario)  # no link could find it


def test_a_run_of_an_own_challenge_is_verified() -> None:
    spec = own_spec(start=lambda seed: Cluster(seed=seed), allowed=[Crash], par=1)
    cluster = spec.start(4)
    cluster.crash("S2")
    assert not verify(cluster, spec)
    cluster.crash("S1")
    assert verify(cluster, spec).points == 9


@pytest.mark.parametrize(
    "changes, facts",
    [
        ({"start": Cluster}, "start.*takes a seed"),
        ({"start": lambda: None}, "start.*takes a seed"),
        ({"start": lambda _: None}, "None.*return the cluster"),
        ({"goal": bool}, "goal.*solved"),
        ({"solved": None}, "solved or judge"),
        ({"solved": None, "judge": lambda _: True}, "generator.*solved"),
        ({"solved": lambda _: True}, "already true"),
        ({"allowed": ["crash"]}, "allowed.*Crash"),
        ({"hints": "Crash it."}, "hints.*list"),
    ],
)
def test_a_mistake_in_an_own_challenge_is_named(changes: dict[str, object], facts: str) -> None:
    with pytest.raises(ConfigError, match=facts):
        Challenge(own_spec(**changes))


def test_an_error_in_the_goal_is_shown_and_is_not_a_solution() -> None:
    spec = own_spec(
        start=cluster_with_leader, solved=lambda view: view.servers[view.leader].current_term > 9
    )
    with Challenge(spec) as lab:
        lab.cluster.crash(lab.cluster.leader)
        lab.cluster.run_for(900)
        assert status(lab) == ("over", "Actions used: 1", "")
        assert panel(lab)["status"] == Mentions("test_challenge.py … KeyError")
        with pytest.raises(KeyError):
            verify(lab.cluster, spec)

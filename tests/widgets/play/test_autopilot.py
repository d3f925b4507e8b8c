"""The autopilot acts at fixed simulated times, and everything that it does belongs to the run's
scenario.
"""

import pytest

from raftcore import Cluster, Config
from raftcore.vocabulary import actions as act
from widgets import Lab
from widgets.play.autopilot import Autopilot
from widgets.play.branch import Branch
from widgets.play.player_commands import handle_command


def flown(strength: str, size: int = 5, slice_ms: float = 50.0, slices: int = 200) -> Cluster:
    cluster = Cluster(size, seed=7)
    branch, autopilot = Branch(1, cluster), Autopilot(strength)
    for _ in range(slices):
        autopilot.run_for(branch, cluster, slice_ms)
    return cluster


def test_the_same_seed_gets_the_same_actions_at_any_speed():
    slow, fast = flown("wild", slice_ms=12.5, slices=400), flown("wild", slice_ms=5_000.0, slices=1)
    assert slow.scenario.actions == fast.scenario.actions
    repeated = Cluster.from_scenario(fast.scenario)
    repeated.run_to(5_000)
    assert repeated.trace.to_bytes() == slow.trace.to_bytes()


def test_the_next_turn_is_never_now():
    """Otherwise it would act for ever at one moment.

    The time of a turn is rounded, and may be a little early.
    """
    cluster, autopilot = (
        Cluster(1, config=Config(election_timeout_ms=(150, 300.1))),
        Autopilot("mild"),
    )
    for _ in range(20):
        before_ms = cluster.now_ms
        cluster.run_to(autopilot._next_turn_ms(cluster))
        assert cluster.now_ms > before_ms


def test_there_are_commands_and_every_fault_with_its_repair():
    kinds = {type(action) for action in flown("medium", slices=600).scenario.actions}
    assert kinds == {act.Submit, act.Crash, act.Restart, act.Partition, act.SetLink, act.Heal}


@pytest.mark.slow
@pytest.mark.parametrize("size", [3, 4, 5, 9])
def test_the_mild_one_never_leaves_the_cluster_without_a_leader_for_long(size: int):
    cluster = Cluster(size, seed=size)
    cluster.run_until(lambda view: view.leader)
    branch, autopilot = Branch(1, cluster), Autopilot("mild")
    led_ms = cluster.now_ms
    while cluster.now_ms < 20_000:
        autopilot.run_for(branch, cluster, 10.0)
        if cluster.leader:
            led_ms = cluster.now_ms
        assert cluster.now_ms - led_ms < 2 * cluster.config.election_timeout_ms[1]


def test_a_stronger_one_causes_more_elections():
    terms = [
        max(server.current_term for server in flown(strength).view.servers.values())
        for strength in ("off", "mild", "medium", "wild")
    ]
    assert terms == sorted(set(terms))


def test_a_person_turns_it_on_and_off_and_takes_back_what_it_did():
    cluster = Cluster(5, seed=7)
    with Lab(cluster, playing=False) as lab:
        player = lab._player
        handle_command(player, {"type": "SetAutopilot", "strength": "wild"})
        assert player.lab_state(player.playhead.moments).autopilot == "wild"
        assert cluster.scenario.actions == ()  # time is paused
        player.playhead.advance(3_000)
        actions = cluster.scenario.actions
        assert actions
        handle_command(player, {"type": "SetAutopilot", "strength": "off"})
        player.playhead.advance(1_000)
        assert cluster.scenario.actions == actions
        lab.undo()
        assert (
            lab.cluster.scenario.actions == actions[: len(lab.cluster.scenario.actions)] != actions
        )


def test_it_leaves_the_past_as_it_is():
    cluster = Cluster(3, seed=7)
    cluster.run_for(2_000)
    with Lab(cluster, playing=False) as lab:
        head = lab._player.playhead
        head.set_autopilot("wild")
        head.go_to(500)
        head.advance(1_000)
        assert (head.shown_ms, cluster.scenario.actions) == (1_500, ())

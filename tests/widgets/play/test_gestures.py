"""One call or click is one step for Undo and for a challenge, also in a file or a link."""

import inspect
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest
from helpers.in_memory_source import InMemorySource
from helpers.mentions import Mentions
from helpers.slow_motion import RandomPace
from msgspec import UNSET
from msgspec.structs import replace

from raftcore import Cluster, Recording, Rules, Scenario
from raftcore.actions import Crash
from raftcore.cluster.api.client_api import Client
from raftcore.cluster.api.handle import simulation_of
from raftcore.course import CHALLENGES, ChallengeSpec, verify
from raftcore.formats.scenario import gesture_numbers
from widgets import Lab
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


def touch(store) -> None:
    store["touched"] = True


def prepared(seed: int = 1) -> Cluster:
    """S1 leads and has messages in flight, S6 and S7 are down, and S8 is paused."""
    cluster = Cluster(size=8, seed=seed, commands=[touch])
    cluster.time_out("S1")
    cluster.run_until_elected()
    cluster.client().set("empty", None)
    cluster.crash("S6", "S7")
    cluster.pause("S8")
    cluster.start_workload(rate=20)
    cluster.start_nemesis(every_ms=10_000)
    cluster.submit("SET x 1")
    return cluster


ENDLESS = ChallengeSpec(start=prepared, goal="Do anything.", solved=lambda _: False)


def message(cluster: Cluster) -> int:
    return max(cluster.view.messages)


def click(cluster: Cluster, kind: str, **fields: object) -> None:
    player = Player.of(cluster)
    handle_command(player, {"type": kind, **fields})
    assert not player.notice


def flap(cluster: Cluster) -> None:
    changes = [
        {"type": "SetLink", "source": source, "target": target, "at_ms": at_ms, "up": up}
        for at_ms, up in [(0, False), (20, True), (200, False)]
        for source, target in [("S1", "S2"), ("S2", "S1")]
    ]
    click(cluster, "TakeActions", actions=[{"type": "Heal"}, *changes], what="flap")


def move_timeout(cluster: Cluster) -> None:
    for shortest in (140, 130, 130, 120):
        click(cluster, "SetConfig", election_timeout_ms=[shortest, shortest + 150])


def raise_link_loss(cluster: Cluster) -> None:
    for loss in (0.01, 0.02, 0.03):
        click(cluster, "SetLink", source="S1", target="S2", loss=loss)


CALLS: dict[str, Callable[[Cluster], object]] = {
    "act": lambda cluster: cluster.act(Crash(cluster.now_ms + 20, "S2")),
    "add_server": lambda cluster: cluster.add_server(),
    "change_membership": lambda cluster: cluster.change_membership(cluster.server_ids[:-1]),
    "crash": lambda cluster: cluster.crash("S1", "S2", "S3"),
    "create_server": lambda cluster: cluster.create_server(),
    "cut": lambda cluster: cluster.cut("S1", "S2"),
    "delay_message": lambda cluster: cluster.delay_message(message(cluster), 5),
    "drop_message": lambda cluster: cluster.drop_message(message(cluster)),
    "duplicate_message": lambda cluster: cluster.duplicate_message(message(cluster)),
    "flip_bit": lambda cluster: cluster.flip_bit("S2"),
    "heal": lambda cluster: cluster.heal(),
    "hold_message": lambda cluster: cluster.hold_message(message(cluster)),
    "isolate": lambda cluster: cluster.isolate("S1"),
    "mend": lambda cluster: cluster.mend("S1", "S2"),
    "partition": lambda cluster: cluster.partition({"S1", "S2"}),
    "pause": lambda cluster: cluster.pause("S1", "S2"),
    "release_message": lambda cluster: cluster.release_message(message(cluster)),
    "remove_server": lambda cluster: cluster.remove_server("S8"),
    "restart": lambda cluster: cluster.restart("S6", "S7"),
    "resume": lambda cluster: cluster.resume("S8"),
    "set_clock_rate": lambda cluster: cluster.set_clock_rate("S1", 2),
    "set_config": lambda cluster: cluster.set_config(loss=0.1, heartbeat_ms=20),
    "set_disk": lambda cluster: cluster.set_disk("S1", sync_ms=5),
    "set_link": lambda cluster: cluster.set_link("S1", "S2", loss=0.5),
    "set_timers": lambda cluster: cluster.set_timers({"S2": 20, "S3": 20}),
    "start_nemesis": lambda cluster: cluster.start_nemesis(every_ms=20),
    "start_workload": lambda cluster: cluster.start_workload(rate=100),
    "stop_nemesis": lambda cluster: cluster.stop_nemesis(),
    "stop_workload": lambda cluster: cluster.stop_workload(),
    "submit": lambda cluster: cluster.submit("SET x 2"),
    "swap_rules": lambda cluster: cluster.swap_rules(Rules()),
    "take_snapshot": lambda cluster: cluster.take_snapshot("S1"),
    "time_out": lambda cluster: cluster.time_out("S2"),
    "transfer_leadership": lambda cluster: cluster.transfer_leadership("S2"),
    "wipe": lambda cluster: cluster.wipe("S6"),
    "append": lambda cluster: cluster.client().append("x", "2"),
    "call": lambda cluster: cluster.client().call("touch"),
    "cas": lambda cluster: cluster.client().cas("empty", None, 1),
    "delete": lambda cluster: cluster.client().delete("x"),
    "get": lambda cluster: cluster.client().get("x"),
    "run": lambda cluster: cluster.client("C2").run("SET x 2"),
    "set": lambda cluster: cluster.client().set("x", 2),
}
CLICKS: dict[str, Callable[[Cluster], object]] = {
    "add a server": lambda cluster: click(cluster, "AddServer", voter=True),
    "hold all": lambda cluster: click(cluster, "HoldMessages"),
    "toggle two pauses": lambda cluster: click(
        cluster,
        "TakeActions",
        actions=[{"type": "Pause", "server": "S2"}, {"type": "Resume", "server": "S8"}],
    ),
    "flap": flap,
    "slider": move_timeout,
    "number field": raise_link_loss,
}
READING_CALLS = {"as_code", "as_test", "client", "close", "files", "fork", "to_url"}
WAITING_CALLS = {
    "run_for",
    "run_to",
    "run_until",
    "run_until_converged",
    "run_until_elected",
    "run_until_finished",
}


def test_every_public_call_that_acts_is_listed():
    methods = {
        name
        for kind in (Cluster, Client)
        for name, _ in inspect.getmembers(kind, inspect.isfunction)
        if not name.startswith("_")
    }
    assert methods - READING_CALLS - WAITING_CALLS - {"step", "sleep"} == set(CALLS)


@pytest.mark.parametrize("name", CALLS | CLICKS)
def test_a_call_or_click_counts_once_and_undo_leaves_the_scenario_as_it_was(name: str):
    cluster = prepared()
    scenario_json = cluster.scenario.to_json()
    with closing(Player.of(cluster)) as player:  # a lab's views would only make this slower
        for wait_ms in (0, 50):
            (CALLS | CLICKS)[name](cluster)
            if wait_ms:
                cluster.run_for(wait_ms)
                assert verify(cluster, ENDLESS).actions == 1
            announced_text = player.lab_state(player.playhead.moments).undo_text
            player.undo_now()
            assert announced_text
            assert f": {announced_text}." in player.confirmation
            assert cluster.scenario.to_json() == scenario_json
        cluster.run_for(250)
        assert cluster.scenario.to_json() == scenario_json


class StoppingPace(RandomPace):
    """Ends the first call that asks for permission to act."""

    def wait_for_action(self, simulation: object, now_ms: float) -> bool:
        raise InterruptedError


@pytest.mark.parametrize("name", CALLS)
def test_in_slow_motion_a_call_waits_for_the_lab_before_it_acts(name: str):
    cluster = prepared()
    scenario_json = cluster.scenario.to_json()
    simulation_of(cluster).pace = StoppingPace(seed=1)
    with pytest.raises(InterruptedError):
        CALLS[name](cluster)
    assert cluster.scenario.to_json() == scenario_json


def test_arrow_keys_on_one_slider_do_not_use_up_a_challenge():
    cluster = CHALLENGES["Fast failover"].start(1)
    for shortest in range(140, 60, -10):
        cluster.set_config(election_timeout_ms=(shortest, shortest + 150))
    assert verify(cluster, "Fast failover").actions == 1


def test_another_slider_a_later_moment_and_a_second_call_are_steps_of_their_own():
    cluster = prepared()
    gestures = [
        lambda: cluster.set_config(election_timeout_ms=(160, 310)),
        lambda: move_timeout(cluster),
        lambda: click(cluster, "SetConfig", election_timeout_ms=[120, 200]),
        lambda: cluster.set_config(loss=0.1),
        lambda: (cluster.run_for(1), cluster.set_config(loss=0.2)),
        lambda: cluster.crash("S2"),
        lambda: cluster.crash("S3"),
        lambda: cluster.set_config(loss=0.3),
    ]
    scenarios = []
    with Lab(cluster, playing=False) as lab:
        for gesture in gestures:
            scenarios.append(cluster.scenario)
            gesture()
        assert verify(cluster, ENDLESS).actions == len(gestures)
        for scenario in reversed(scenarios):
            lab.undo()
            assert cluster.scenario == scenario


def test_undo_names_all_servers_and_the_last_value_of_a_slider():
    cluster = prepared()
    with Lab(cluster, playing=False) as lab:
        cluster.crash("S2", "S3")
        move_timeout(cluster)
        lab.undo()
        assert lab._player.confirmation == Mentions("120 … 270")
        lab.undo()
        assert lab._player.confirmation == Mentions("S2 … S3")


def test_forks_files_and_links_keep_the_steps(tmp_path: Path):
    cluster = CHALLENGES["Two leaders"].start(1)
    scenarios = []
    with Lab(cluster, playing=False):
        for gesture in (CALLS["crash"], flap, lambda cluster: cluster.restart("S1", "S3")):
            scenarios.append(cluster.scenario)
            gesture(cluster)
    cluster.run_for(50)
    cluster.recording.save(tmp_path / "run.parquet")
    copies = [
        cluster.fork(),
        Cluster.from_url(cluster.to_url("https://example.org")),
        Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json())),
    ]
    for copy in copies:
        copy.run_to(cluster.now_ms + 200)
    for run in (*copies, Recording.load(tmp_path / "run.parquet")):
        assert verify(run, "Two leaders").actions == 3
        with Lab(run, playing=False) as lab:
            lab.shown_ms = run.now_ms
            for scenario in reversed(scenarios):
                lab.undo()
                assert lab.cluster.scenario == scenario


def test_a_file_can_not_claim_that_unrelated_actions_were_one_click():
    cluster = CHALLENGES["Two leaders"].start(1)
    cluster.crash("S1")
    cluster.isolate("S3")
    cluster.run_for(1)
    cluster.isolate("S4")
    forgery = replace(cluster.scenario, gestures=(0,) * len(cluster.scenario.actions))
    assert verify(Recording(InMemorySource(cluster.trace, forgery)), "Two leaders").actions == 3


def test_a_scenario_of_an_earlier_release_is_still_equal_and_its_cut_counts_once():
    cluster = CHALLENGES["One cut link"].start(1)
    cluster.cut("S1", "S2")
    old_scenario = replace(cluster.scenario, gestures=UNSET)
    assert (old_scenario == cluster.scenario, old_scenario != cluster.scenario) == (True, False)
    recording = Recording(InMemorySource(cluster.trace, old_scenario))
    assert verify(recording, "One cut link").actions == 1


def test_one_click_that_cuts_several_links_is_not_one_cut_link():
    cluster = CHALLENGES["One cut link"].start(1)
    cut = {"type": "SetLink", "target": "S1", "up": False}
    with Lab(cluster, playing=False):
        cuts = [cut | {"source": source} for source in cluster.server_ids[1:]]
        click(cluster, "TakeActions", actions=cuts, what="cut all that S1 hears")
    assert verify(cluster, "One cut link").over


def test_a_file_can_not_claim_that_two_clients_made_one_call():
    cluster = prepared()
    for client in ("C1", "C2"):
        cluster.client(client).cas("lock", "Ada", "Grace")
    *earlier, first_call, _ = gesture_numbers(cluster.scenario)
    forgery = replace(cluster.scenario, gestures=(*earlier, first_call, first_call))
    assert verify(Recording(InMemorySource(cluster.trace, forgery)), ENDLESS).actions == 2

"""The timing of a running cluster can be changed (§5.6)."""

from itertools import permutations

import pytest
from helpers.samples import sample
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, ReadMode, Role, Scenario
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConfigError, FileError
from raftcore.fuzz import FaultMix
from raftcore.fuzz.runner import run_seed
from raftcore.recording import Recording
from raftcore.trace.diff import diff
from raftcore.vocabulary.actions import SetConfig
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.link_state import Link

SLOW = {"election_timeout_ms": (3_000.0, 6_000.0), "heartbeat_ms": 1_000.0}
FAST = {"election_timeout_ms": (150.0, 300.0), "heartbeat_ms": 50.0}


def led(seed: int = 1, **more: object) -> Cluster:
    cluster = Cluster(5, seed=seed, checks="full", **more)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(400)
    return cluster


def shown_links(cluster: Cluster) -> dict[tuple[str, str], Link]:
    """The state of every link between servers, as the view has it."""
    view = cluster.view
    return {
        pair: view.links.get(pair, view.config.healthy_link)
        for pair in permutations(view.servers, 2)
    }


def test_configuration_and_view_have_the_present_values() -> None:
    cluster = led()
    cluster.set_config(loss=0.25, **SLOW)
    assert cluster.config == cluster.view.config == Config(loss=0.25, **SLOW)
    assert cluster.scenario.config == cluster.trace.view_at(100).config == Config()
    cluster.set_config(loss=0)
    assert cluster.config == cluster.recording.config == Config(**SLOW)


def test_every_link_gets_the_delay_and_the_loss_and_keeps_its_other_faults() -> None:
    cluster = led()
    cluster.set_link("S1", "S2", up=False, loss=0.5)
    cluster.set_link("S1", "S3", delay_ms=(70, 80), duplication=0.5)
    cluster.set_link("S1", "S4", up=False)
    cluster.set_link("S1", "S4", up=True)
    cluster.set_config(loss=0.1)
    slower = Link((10.0, 20.0), loss=0.1)
    changed = {
        ("S1", "S2"): replace(slower, up=False),
        ("S1", "S3"): Link((70.0, 80.0), loss=0.1, duplication=0.5),
    }
    assert shown_links(cluster) == {
        pair: changed.get(pair, slower) for pair in permutations(cluster.server_ids, 2)
    }
    cluster.set_config(delay_ms=(70, 80))
    cluster.heal()
    assert set(shown_links(cluster).values()) == {Link((70.0, 80.0), loss=0.1)}
    assert shown_links(cluster) == {
        pair: cluster._world.network.link(*pair) for pair in permutations(cluster.server_ids, 2)
    }


def test_messages_take_the_new_delay() -> None:
    cluster = led()
    changed = len(cluster.trace)
    cluster.set_config(delay_ms=(40, 41))
    cluster.run_for(200)
    sent = [event for event in cluster.trace[changed:] if isinstance(event, MessageSent)]
    assert {40 <= event.deliver_at_ms - event.at_ms <= 41.001 for event in sent} == {True}


@pytest.mark.parametrize("seed", range(5))
def test_a_leader_survives_other_timeouts(seed: int) -> None:
    cluster = led(seed, config=PRODUCTION)
    leader = cluster.leader
    for timing in (SLOW, FAST, SLOW, FAST):
        cluster.set_config(**timing)
        cluster.run_for(2_345)
    assert cluster.leader == leader
    assert cluster.view.servers[leader].current_term == 1
    assert cluster.violations == ()


@pytest.mark.parametrize("after_ms", range(0, 50, 10))
def test_a_leader_survives_a_heartbeat_interval_close_to_the_new_timeouts(after_ms: int) -> None:
    cluster = led(config=PRODUCTION)
    cluster.run_for(after_ms)
    cluster.set_config(election_timeout_ms=(1_000, 1_100), heartbeat_ms=900)
    cluster.run_for(5_000)
    assert cluster.totals.term == 1
    assert cluster.violations == ()


@pytest.mark.parametrize("after_ms", range(0, 120, 20))
def test_a_leader_on_slow_links_survives_a_narrow_range_of_timeouts(after_ms: int) -> None:
    cluster = led(config=replace(PRODUCTION, delay_ms=(60, 70), heartbeat_ms=120))
    cluster.run_for(2_000 + after_ms)
    term = cluster.totals.term
    cluster.set_config(election_timeout_ms=(1_000, 1_100), heartbeat_ms=50)
    cluster.run_for(3_000)
    assert cluster.totals.term == term


@pytest.mark.parametrize("seed", range(8))
def test_a_leader_on_slow_links_survives_slightly_longer_timeouts(seed: int) -> None:
    cluster = led(
        seed,
        config=Config(delay_ms=(60, 70), heartbeat_ms=120, check_quorum=True, leader_guard=True),
    )
    cluster.run_for(5_000 + 17 * seed)
    term = cluster.totals.term
    cluster.set_config(election_timeout_ms=(160, 310))
    cluster.run_for(1_000)
    assert cluster.totals.term == term


def test_a_new_server_gets_the_whole_new_time_to_catch_up() -> None:
    cluster = led()
    cluster.create_server("S6")
    cluster.pause("S6")
    cluster.add_server("S6")
    cluster.run_for(1_700)
    cluster.set_config(election_timeout_ms=(1_000, 1_100))
    cluster.run_for(10_000)
    cluster.resume("S6")
    cluster.run_for(2_000)
    assert "S6" in cluster.view.configuration.voters


def test_a_slow_round_of_catching_up_does_not_count_as_fast_after_a_change() -> None:
    cluster = Cluster(
        1,
        1,
        Config(max_entries_per_message=1, max_messages_in_flight=1, snapshot_every=0),
    )
    cluster.run_for(500)
    cluster.create_server("S2")
    cluster.pause("S2")
    cluster.add_server("S2")
    for number in range(60):
        cluster.submit(f"SET x {number}")
    cluster.run_for(2_500)
    cluster.set_config(heartbeat_ms=49)
    cluster.resume("S2")
    run_until_view(cluster, lambda view: "S2" in view.servers["S1"].configuration.voters)
    assert cluster.view.servers["S2"].log.last_index > 60


def test_an_isolated_leader_steps_down_a_timeout_after_the_change() -> None:
    cluster = led(config=PRODUCTION)
    leader, changed_ms = cluster.leader, cluster.now_ms
    cluster.isolate(leader)
    cluster.set_config(**SLOW)
    run_until_view(cluster, lambda view: view.servers[leader].role is not Role.LEADER)
    assert cluster.now_ms - changed_ms == pytest.approx(6_000)


def test_all_timers_start_again() -> None:
    cluster = led()
    leader, now_ms = cluster.leader, cluster.now_ms
    cluster.set_config(**SLOW)
    cluster.run_for(1)
    for server in cluster.view.servers.values():
        began_ms, ends_ms = server.timer_ms
        assert began_ms == now_ms
        assert (
            ends_ms - now_ms == pytest.approx(1_000)
            if server.id == leader
            else 3_000 <= ends_ms - now_ms <= 6_000
        )


def test_other_links_leave_the_timers_alone() -> None:
    cluster = led()
    timers = [server.timer_ms for server in cluster.view.servers.values()]
    cluster.set_config(delay_ms=(1, 2), **FAST)
    assert [server.timer_ms for server in cluster.view.servers.values()] == timers


def test_a_transfer_in_progress_gets_a_new_deadline() -> None:
    cluster = led()
    target = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.set_link(cluster.leader, target, up=False)
    cluster.transfer_leadership(target)
    cluster.set_config(**SLOW)
    leader = cluster.view.servers[cluster.leader]
    assert leader.transfer.deadline_ms == cluster.now_ms + 6_000
    assert (
        leader.transfer.deadline_ms
        == cluster._world.servers[leader.id].node.state.leader_state.transfer.deadline_ms
    )


def test_servers_and_clients_that_come_later_use_the_new_values() -> None:
    cluster = led()
    cluster.crash("S1")
    cluster.set_config(**SLOW)
    cluster.restart("S1")
    cluster.create_server("S6")
    for name in ("S1", "S6"):
        assert cluster.view.servers[name].timer_ms[1] >= cluster.now_ms + 3_000


@pytest.mark.parametrize(
    "values, sentence",
    [
        (
            {"heartbeat_ms": 200},
            "heartbeat_ms=200 .*shorter.*election timeout",
        ),
        (
            {"election_timeout_ms": (40, 90)},
            "heartbeat_ms=50 .*shorter.*election timeout",
        ),
        ({"election_timeout_ms": (300, 150)}, "has the longer time first"),
        ({"delay_ms": -5}, "delay_ms=-5 .*pair"),
        ({"loss": 2}, "loss=2 is not a probability"),
        ({"los": 0.2}, "did you mean 'loss'"),
    ],
)
def test_invalid_values_change_nothing(values: dict[str, object], sentence: str) -> None:
    cluster = led()
    events = len(cluster.trace)
    with pytest.raises(ConfigError, match=sentence):
        cluster.set_config(**values)
    assert (cluster.config, len(cluster.trace), cluster.scenario.actions) == (
        Config(),
        events,
        (),
    )


def test_a_run_is_repeated_with_its_changes(tmp_path) -> None:
    cluster = led()
    cluster.set_config(loss=0.1, **SLOW)
    cluster.run_for(5_000)
    cluster.set_config(delay_ms=(1, 2))
    cluster.run_for(5_000)
    assert diff(cluster.fork(), cluster) is None
    cell: dict[str, Cluster] = {}
    exec(cluster.as_code(), cell)
    assert diff(cell["cluster"], cluster) is None
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    assert (loaded.config, loaded.view) == (cluster.config, cluster.view)
    assert loaded.outages.equals(cluster.recording.outages)


def test_a_file_with_contradicting_values_is_refused() -> None:
    actions = (
        SetConfig(10.0, election_timeout_ms=(500.0, 900.0)),
        SetConfig(20.0, heartbeat_ms=400.0),
    )
    assert (
        Scenario.from_json(
            Scenario(size=3, seed=1, actions=actions).to_json()
        ).latest_config.heartbeat_ms
        == 400
    )
    with pytest.raises(ConfigError, match=r"action 1 \(SetConfig at 20.0 ms\): heartbeat_ms=400"):
        Scenario(size=3, seed=1, actions=actions[1:]).to_json()
    with pytest.raises(FileError, match="heartbeat_ms=400 must be shorter"):
        Scenario.from_json(
            Scenario(size=3, seed=1, actions=actions).to_json().replace("500.0", "300.0")
        )


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(6), every=3))
def test_leases_remain_valid_when_timeouts_change(seed: int) -> None:
    faults = replace(FaultMix.only([]), timing=3, reads=4, partitions=2, timeouts=1)
    config = Config(
        election_timeout_ms=(300, 1000),
        heartbeat_ms=100,
        delay_ms=(1, 5),
        sync_ms=0,
        snapshot_every=0,
        reads=ReadMode.LEASE,
        client_retry_ms=60,
        leader_guard=True,
    )
    assert run_seed(seed, faults=faults, size=5, config=config).failure is None

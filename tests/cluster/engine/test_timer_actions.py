"""Setting the remaining time of election timers."""

from typing import Any

import pytest

from raftcore import PRODUCTION, Cluster, Config, Role, Scenario
from raftcore.errors import ConfigError, ControlError, ServerNotFound
from raftcore.vocabulary.events import PreVoteStarted, RoleChanged, TimerSet

SLOW = Config(election_timeout_ms=(1_000, 2_000), check_quorum=True)


def led_by_s1(config: Config = SLOW) -> Cluster:
    cluster = Cluster(5, seed=3, config=config, checks="full")
    cluster.set_timers({"S1": 0})
    cluster.run_until(lambda cluster: cluster.leader == "S1")
    cluster.run_for(200)
    return cluster


def crash_leader(cluster: Cluster) -> None:
    cluster.crash("S1")
    cluster.run_for(50)  # until its last messages have arrived


def candidates_after(cluster: Cluster, at_ms: float) -> list[tuple[float, str]]:
    return [
        (event.at_ms, event.server)
        for event in cluster.trace
        if isinstance(event, RoleChanged) and event.role is Role.CANDIDATE and event.at_ms > at_ms
    ]


def test_a_forced_timeout_comes_before_what_waits_for_the_disk() -> None:
    """Else it would come right after a heartbeat, on whose leader's lease reads rely."""
    cluster = Cluster(3, seed=3, config=PRODUCTION)
    leader = cluster.run_until_elected()
    slow = next(name for name in cluster.server_ids if name != leader)
    cluster.run_for(500)
    cluster.set_disk(slow, sync_ms=1_000)
    cluster.submit("SET x 1")
    cluster.run_for(200)
    begin = len(cluster.trace)
    cluster.time_out(slow)
    cluster.run_for(1_500)
    own = [
        event
        for event in cluster.trace[begin:]
        if isinstance(event, TimerSet | PreVoteStarted) and event.server == slow
    ]
    assert isinstance(own[0], PreVoteStarted)


def test_the_timer_runs_out_at_that_time() -> None:
    cluster = led_by_s1()
    crash_leader(cluster)
    now_ms = cluster.now_ms
    cluster.set_timers({"S3": 70})
    assert cluster.view.servers["S3"].timer_ms == (now_ms, now_ms + 70)
    cluster.run_until(lambda cluster: cluster.leader)
    assert candidates_after(cluster, now_ms) == [(now_ms + 70, "S3")]
    assert cluster.leader == "S3"


def test_equal_times_split_the_vote() -> None:
    cluster = led_by_s1(
        Config(
            election_timeout_ms=(1_000, 2_000),
            delay_ms=(10, 10),
            check_quorum=True,
            leader_guard=True,
        )
    )
    crash_leader(cluster)
    now_ms = cluster.now_ms
    cluster.set_timers(dict.fromkeys(("S2", "S3", "S4", "S5"), 20))
    cluster.run_for(100)
    assert candidates_after(cluster, now_ms) == [
        (now_ms + 20, name) for name in ("S2", "S3", "S4", "S5")
    ]
    assert {server.voted_for for server in cluster.view.servers.values() if server.alive} == {
        "S2",
        "S3",
        "S4",
        "S5",
    }
    assert cluster.leader is None


def test_a_heartbeat_starts_a_new_timeout() -> None:
    cluster = led_by_s1()
    now_ms = cluster.now_ms
    cluster.set_timers({"S3": 900})
    cluster.run_for(2_000)
    assert candidates_after(cluster, now_ms) == []
    assert cluster.violations == ()


def test_a_timer_can_also_be_set_to_a_later_time() -> None:
    cluster = led_by_s1()
    crash_leader(cluster)
    now_ms = cluster.now_ms
    cluster.set_timers({"S2": 2_000, "S3": 2_000, "S4": 1_500, "S5": 2_000})
    cluster.run_until(lambda cluster: cluster.leader)
    assert candidates_after(cluster, now_ms) == [(now_ms + 1_500, "S4")]


@pytest.mark.parametrize(
    "remaining_ms, error, said",
    [
        (
            {"S2": 20, "S1": 20},
            ControlError,
            "S1 .*leader.*no election timer",
        ),
        ({"S2": 20, "S3": 20}, ControlError, "S3 has crashed.*restart"),
        ({"S2": 20, "S4": 20}, ControlError, "S4 is paused.*resume"),
        (
            {"S2": 2_001},
            ControlError,
            "S2 .*at most 2000 ms",
        ),
        ({"S2": 20, "S9": 20}, ServerNotFound, "no server 'S9'"),
        ({"S2": -1}, ConfigError, "'S2' .*-1 ms"),
        ({}, ConfigError, "remaining_ms=.*for example"),
        (20, ConfigError, "remaining_ms=.*for example"),
    ],
)
def test_a_refused_action_changes_no_timer(
    remaining_ms: Any, error: type[Exception], said: str
) -> None:
    cluster = led_by_s1()
    cluster.crash("S3")
    cluster.pause("S4")
    before = len(cluster.trace)
    with pytest.raises(error, match=said):
        cluster.set_timers(remaining_ms)
    assert len(cluster.trace) == before


def test_scenario_repeats_the_run() -> None:
    cluster = led_by_s1()
    crash_leader(cluster)
    cluster.set_timers({"S5": 30, "S2": 20})
    cluster.run_for(500)
    again = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    again.run_to(cluster.now_ms)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()
    assert "cluster.set_timers({'S2': 20.0, 'S5': 30.0})" in cluster.as_code()

"""A rule that answers each message with another one ends a search at once, and is named."""

import re
from collections.abc import Callable

import pytest
from helpers.random_runs import random_runs

from raftcore import FIGURE_2, Cluster, Config, Rules
from raftcore.consensus import replication
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.liveness import message_storm
from raftcore.user_code.common import supervisor
from raftcore.vocabulary.messages import AppendEntriesReply


def answering(times: int) -> Rules:
    def again(me: NodeState, reply: AppendEntriesReply) -> None:
        replication.handle_append_entries_reply(me, reply)
        for _ in range(times if reply.follower_id in me.progress else 0):
            replication.start_heartbeat(me, reply.follower_id)

    return Rules(handle_append_entries_reply=again)


@pytest.mark.slow
def test_a_storm_ends_a_hunt() -> None:
    with pytest.raises(
        RuleError,
        match=r"^seed \d: the rule \w+ \(again\) .*endless run.*idle cluster",
    ):
        hunt(answering(1), seeds=3, cores=1, on_progress=silent, size=5, config=FIGURE_2)


@pytest.mark.slow
def test_heartbeats_are_no_storm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(message_storm, "USUAL_MESSAGES", 0)
    assert not random_runs(range(5), answering(0)).failed


def test_a_storm_that_grows_ends_its_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "MAX_SCHEDULED", 500)
    [(_, failure)] = random_runs(range(1), answering(2)).failed
    assert re.search(r"\(again\) .*endless run: 500 messages", str(failure.violation))


def test_only_a_run_with_many_actions_may_have_many_pending_messages(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(supervisor, "SCHEDULED_AT_FIRST", 100)
    with pytest.raises(RuleError, match=r": \d{3} messages and timers are pending"):
        Cluster(3, rules=answering(2)).run_for(1_000)
    busy = Cluster(3, rules=answering(0))
    for number in range(1, 301):
        busy.submit("SET x 1", client=f"C{number}")
    busy.run_for(1_000)


def test_heartbeats_on_slow_links_are_no_storm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "SCHEDULED_AT_FIRST", 100)
    cluster = Cluster(
        3,
        config=Config(heartbeat_ms=1, delay_ms=(200, 200), election_timeout_ms=(1_000, 2_000)),
        rules=answering(0),
    )
    cluster.run_until_elected()
    assert cluster.client("C1").set("x", 1)


def speed_up_clocks(cluster: Cluster) -> None:
    for name in cluster.server_ids:
        cluster.set_clock_rate(name, 10)


def start_clients(cluster: Cluster) -> None:
    for number in range(1, 31):
        cluster.submit("SET x 1", client=f"C{number}")


@pytest.mark.parametrize("load", [speed_up_clocks, start_clients])
def test_retries_on_slow_links_are_no_storm(
    load: Callable[[Cluster], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(supervisor, "SCHEDULED_AT_FIRST", 100)
    cluster = Cluster(
        9,
        config=Config(delay_ms=(20_000, 20_000), client_retry_ms=50),
        rules=answering(0),
        trace=False,
    )
    load(cluster)
    cluster.run_for(10_000)


def test_a_storm_on_slow_links_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "SCHEDULED_AT_FIRST", 100)
    config = Config(delay_ms=(100, 200), election_timeout_ms=(1_000, 2_000))
    with pytest.raises(RuleError, match="messages and timers are pending"):
        Cluster(3, config=config, rules=answering(2), trace=False).run_for(6_000)


@pytest.mark.slow
def test_a_storm_that_lasts_many_heartbeats_is_reported_at_the_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(supervisor, "SCHEDULED_AT_FIRST", 10_000)
    cluster = Cluster(3, config=Config(heartbeat_ms=2), rules=answering(3), trace=False)
    with pytest.raises(RuleError, match="10,180 messages and timers are pending"):
        cluster.run_for(2_000)
    assert len(cluster._world.clock.queue) < 12_000


def test_commands_that_take_no_time_are_no_storm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "MAX_PER_INSTANT", 300)
    cluster = Cluster(3, config=Config(delay_ms=(0, 0), sync_ms=0), rules=answering(0))
    cluster.run_for(1_000)
    for _ in range(100):
        cluster.client("C1").set("x", 1)
    assert cluster.now_ms == 1_000


@pytest.mark.parametrize("limit", ["MAX_PER_INSTANT", "MAX_PER_INTERVAL"])
def test_a_snapshot_in_many_chunks_is_no_storm(limit: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, limit, 300)
    config = Config(delay_ms=(0, 0), snapshot_every=4, snapshot_chunk_bytes=1)
    catch_up(
        Cluster(3, config=config, rules=answering(0)), [f"{number:2000}" for number in range(8)]
    )


def test_entries_that_are_sent_one_by_one_are_no_storm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "MAX_PER_INSTANT", 300)
    config = Config(delay_ms=(0, 0), sync_ms=0, max_entries_per_message=1)
    catch_up(Cluster(3, config=config, rules=answering(0)), ["1"] * 500)


def catch_up(cluster: Cluster, values: list[str]) -> None:
    """Let a follower miss these writes, and then receive them."""
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(follower)
    for number, value in enumerate(values):
        cluster.client("C1").set(f"key{number}", value)
    cluster.restart(follower)
    cluster.run_for(500)
    assert len(cluster.view.servers[follower].encoded_store) == len(values)

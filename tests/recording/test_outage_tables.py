"""Outages caused by crashes, links, terms and disks."""

from bisect import bisect_right
from itertools import pairwise

import pandas as pd
import pytest
from helpers.answers import answer_to
from helpers.recorded_runs import SEEDS, every_run, run_of
from helpers.samples import sample

from raftcore import PRODUCTION, Cluster, Config
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import SNAPSHOT

DEFAULTS = Config()


def led_by(size: int = 3, seed: int = 2, config: Config = DEFAULTS) -> Cluster:
    """A cluster whose leader has committed its first entry."""
    cluster = Cluster(size=size, seed=seed, config=config)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(200)
    return cluster


def outage_ms(cluster: Cluster, since_ms: float) -> float:
    """How long no leader could commit, from this moment on."""
    outages = cluster.recording.outages
    ends = outages["to_ms"].fillna(cluster.now_ms)
    return float((ends - outages["from_ms"].clip(lower=since_ms)).clip(lower=0).sum())


# ---- compared with a plain look at views


def can_commit(cluster: Cluster, at_ms: float) -> bool:
    """Whether a leader and a majority of its configuration keep what they get and reach each other,
    as a plain look at a view has it.
    """
    view, config = cluster.trace.view_at(at_ms), cluster.config
    patience_ms = config.election_timeout_ms[0 if config.check_quorum else 1]

    def carries(source: str, target: str) -> bool:
        link = view.links.get((source, target))
        return link is None or (
            link.up and link.loss < 1 and sum(link.delay_ms) / 2 < config.election_timeout_ms[1]
        )

    def answers(server: ServerView) -> bool:
        works = server.disk is None or (
            server.disk.sync_ms < patience_ms and not server.disk.sync_fails
        )
        return server.alive and not server.paused and works

    def hear_each_other(leader: ServerView, other: ServerView) -> bool:
        if other.id in leader.progress and leader.progress[other.id].state is SNAPSHOT:
            return False
        return other.id == leader.id or (
            answers(other)
            and other.current_term <= leader.current_term
            and carries(leader.id, other.id)
            and carries(other.id, leader.id)
        )

    return any(
        all(sum(hear_each_other(leader, view.servers[name]) for name in voters) > len(voters) // 2
            for voters in leader.configuration.voter_groups)
        for leader in view.leaders if answers(leader)
    )  # fmt: skip


@pytest.mark.slow
@every_run
def test_an_outage_lasts_as_long_as_no_leader_can_commit(seed: int) -> None:
    cluster = run_of(seed)
    outages = cluster.recording.outages
    moments = sorted({event.at_ms for event in cluster.trace})
    for moment in moments[:: max(1, len(moments) // 150)]:
        out = (outages["from_ms"] <= moment) & ~(outages["to_ms"] <= moment)
        if not can_commit(cluster, moment):
            assert out.any(), moment
        elif out.any():  # the leader has a quorum, but waits for a commit or a transfer
            leaders = cluster.trace.view_at(moment).leaders
            assert any(it.transfer or it.commit_index < it.log.last_index for it in leaders), moment
    assert all(before.to_ms <= after.from_ms for before, after in pairwise(outages.itertuples()))
    assert (outages["duration_ms"].dropna() > 0).all()


# ---- what begins one


def test_outages_have_causes() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_until(lambda cluster: cluster.leader)
    first = cluster.leader
    cluster.crash(first)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.restart(first)
    cluster.run_for(500)
    second = cluster.leader
    cluster.isolate(second)
    cluster.run_until(lambda cluster: cluster.leader not in (None, second))
    cluster.heal()
    cluster.run_for(500)
    cluster.pause(cluster.leader)
    cluster.run_for(50)
    outages = cluster.recording.outages
    assert outages["cause"].tolist() == ["start", "leader crashed", "links cut", "leader paused"]
    assert outages["leader"].tolist()[1:3] == [first, second]
    assert outages["to_ms"].isna().tolist() == [False, False, False, True]


@pytest.mark.parametrize("sync_ms, config", [(20_000, DEFAULTS), (150, PRODUCTION)])
def test_nothing_is_committed_while_all_disks_are_stuck(sync_ms: float, config: Config) -> None:
    cluster = led_by(config=config)
    began_ms = cluster.now_ms
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=sync_ms)
    for number in range(20):
        cluster.submit("SET x 1", client=f"C{number + 1}")
        cluster.run_for(1_000)
    outages = cluster.recording.outages
    assert outage_ms(cluster, began_ms) == cluster.now_ms - began_ms
    assert outages["cause"].tolist()[1].endswith("stuck")
    assert set(cluster.recording.operations["outcome"]) == {"unsent", "pending"}


def test_an_idle_cluster_with_stuck_disks_has_an_outage() -> None:
    cluster = led_by()
    began_ms = cluster.now_ms
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=5_000)
    cluster.run_for(1_000)
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=1)
    cluster.run_for(1_000)
    assert outage_ms(cluster, began_ms) == pytest.approx(1_000)


@pytest.mark.parametrize("fault", [{"sync_ms": 1_000}, {"sync_fails": True}])
def test_only_a_majority_of_stuck_disks_is_an_outage(fault: dict[str, float]) -> None:
    cluster = led_by(size=5)
    followers = [server for server in cluster.server_ids if server != cluster.leader]
    for server in followers[:2]:
        cluster.set_disk(server, **fault)
    cluster.run_for(500)
    assert outage_ms(cluster, 300) == 0
    cluster.set_disk(followers[2], **fault)
    cluster.run_for(500)
    assert outage_ms(cluster, 300) == pytest.approx(500)
    assert cluster.recording.outages["cause"].iloc[-1] == "majority's disks stuck"


@pytest.mark.parametrize("fault, word", [(Cluster.crash, "down"), (Cluster.pause, "paused")])
def test_a_paused_majority_is_not_called_down(fault, word: str) -> None:
    cluster = led_by()
    for follower in cluster.followers:
        fault(cluster, follower)
    cluster.run_for(100)
    assert cluster.recording.outages["cause"].iloc[-1] == f"majority {word}"


def test_without_check_quorum_a_sync_may_take_until_the_longest_timeout() -> None:
    """A leader then waits for as long as its followers do."""
    cluster = led_by(config=Config(pre_vote=True, leader_guard=True))
    began_ms = cluster.now_ms
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=200)
    cluster.run_for(500)
    assert outage_ms(cluster, began_ms) == 0


def test_a_cut_link_stays_cut_when_the_configuration_changes() -> None:
    cluster = led_by()
    began_ms = cluster.now_ms
    cluster.partition({"S1"}, {"S2"}, {"S3"})
    cluster.set_config(heartbeat_ms=20)
    cluster.run_for(500)
    assert outage_ms(cluster, began_ms) == pytest.approx(500)


def test_a_leader_with_a_stuck_disk_causes_an_outage() -> None:
    cluster = led_by()
    leader = cluster.leader
    cluster.set_disk(leader, sync_ms=60_000)
    began_ms = cluster.now_ms
    cluster.submit("SET x 1", through=leader)
    cluster.run_until(lambda cluster: cluster.leader not in (None, leader))
    cluster.run_for(200)
    outage = cluster.recording.outages.iloc[-1]
    assert (outage["cause"], outage["leader"], outage["next_leader"]) == (
        "leader's disk stuck",
        leader,
        cluster.leader,
    )
    assert outage["from_ms"] == began_ms
    assert cluster.client("C2").set("y", 2)


def test_a_repaired_disk_ends_the_outage_at_once() -> None:
    cluster = led_by()
    began_ms = cluster.now_ms
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=60_000)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(100)
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=1)
    cluster.run_for(1_000)
    assert outage_ms(cluster, began_ms) == pytest.approx(100)
    assert cluster.view.servers["S1"].encoded_store["x"] == "1"


def test_a_slightly_slow_disk_is_no_outage() -> None:
    cluster = led_by(config=Config(check_quorum=True))
    began_ms = cluster.now_ms
    for server in cluster.server_ids:
        cluster.set_disk(server, sync_ms=100)
    for number in range(20):
        cluster.submit("SET x 1", client=f"C{number + 1}")
        cluster.run_for(1_000)
    assert outage_ms(cluster, began_ms) == 0
    assert set(cluster.recording.operations["outcome"]) == {"ok"}


def test_links_slower_than_an_election_timeout_are_an_outage() -> None:
    cluster = led_by()
    began_ms = cluster.now_ms
    for one, other in (("S1", "S2"), ("S1", "S3"), ("S2", "S3")):
        cluster.set_link(one, other, delay_ms=(20_000, 20_000))
    cluster.run_for(5_000)
    assert outage_ms(cluster, began_ms) == 5_000
    assert cluster.recording.outages["cause"].iloc[-1] == "links too slow"


def test_disks_slower_than_new_election_timeouts_are_the_cause_of_an_outage() -> None:
    cluster = led_by()
    for server in {"S1", "S2", "S3"} - {cluster.leader}:
        cluster.set_disk(server, sync_ms=140)
    cluster.run_for(1_000)
    cluster.set_config(election_timeout_ms=(100, 130))
    cluster.run_for(1)
    assert cluster.recording.outages["cause"].iloc[-1] == "majority's disks stuck"


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(SEEDS, every=5))
def test_no_leader_commits_anything_during_an_outage_of_disks(seed: int) -> None:
    """But for what was proposed before it."""
    cluster = led_by(size=3 + 2 * (seed % 2), seed=seed)
    for number in range(12):
        for server in cluster.server_ids:
            cluster.set_disk(
                server,
                sync_ms=[1, 3_000][number % 2]
                if (seed + 3 * number + 5 * int(server[1:])) % 4
                else 1,
            )
        cluster.submit(f"SET x {number}", client=f"C{number + 1}")
        cluster.run_for(700)
    outages = cluster.recording.outages
    stuck = [
        (row.from_ms, row.to_ms)
        for row in outages.fillna({"to_ms": cluster.now_ms}).itertuples()
        if row.cause.endswith("stuck")
    ]
    assert stuck
    for entry in cluster.recording.log.dropna(subset="committed_at_ms").itertuples():
        if cluster.trace.view_at(entry.committed_at_ms).leader == entry.server:
            place = bisect_right(stuck, (entry.committed_at_ms,)) - 1
            assert (
                place < 0
                or not stuck[place][0]
                < entry.proposed_at_ms
                <= entry.committed_at_ms
                < stuck[place][1]
            )


def test_links_that_lose_every_message_count_as_cut():
    cluster = led_by()
    cluster.set_config(loss=1.0)
    assert cluster.recording.outages["cause"].iloc[-1] == "links cut"


@pytest.mark.parametrize(
    "quantiles, stuck_ms",
    [((), 3_000), ((0.0,) * 999 + (1.0,), 0)],
    ids=["mostly slow", "rarely slow"],
)
def test_a_link_is_too_slow_if_most_of_its_messages_are(
    quantiles: tuple[float, ...], stuck_ms: float
) -> None:
    cluster = led_by(
        size=2, config=Config(delay_quantiles=quantiles, pre_vote=True, leader_guard=True)
    )
    began_ms, (follower,) = cluster.now_ms, {"S1", "S2"} - {cluster.leader}
    cluster.set_link(follower, cluster.leader, delay_ms=(10, 50_000))
    cluster.submit("SET x 1")
    cluster.run_for(3_000)
    assert bool(cluster.view.pending) == bool(stuck_ms)
    assert outage_ms(cluster, began_ms) == pytest.approx(stuck_ms)


@pytest.mark.parametrize(
    "slow, cause", [("links", "links too slow"), ("disks", "majority's disks stuck")]
)
def test_an_election_timeout_lasts_longer_on_a_slow_clock(slow: str, cause: str) -> None:
    cluster = led_by()
    began_ms, followers = cluster.now_ms, sorted({"S1", "S2", "S3"} - {cluster.leader})
    for server in cluster.server_ids:
        cluster.set_clock_rate(server, 0.1)
    for server in followers:
        if slow == "links":
            cluster.set_link(cluster.leader, server, delay_ms=(400, 400))
        else:
            cluster.set_disk(server, sync_ms=400)
    assert cluster.client("C1").set("x", 1)
    assert outage_ms(cluster, began_ms) == 0
    for server in followers:
        cluster.set_clock_rate(server, 1)
    assert cluster.recording.outages["cause"].iloc[-1] == cause


def test_a_fast_clock_is_no_outage_while_its_server_leads() -> None:
    cluster = led_by(config=Config(pre_vote=True, leader_guard=True))
    began_ms = cluster.now_ms
    cluster.set_clock_rate(cluster.leader, 30)
    assert cluster.client("C1").set("x", 1)
    assert outage_ms(cluster, began_ms) == 0


def test_slow_replies_are_an_outage_on_the_links_that_have_them() -> None:
    cluster = Cluster(
        size=2, config=Config(reply_delays_ms=(50_000, 50_000), pre_vote=True, leader_guard=True)
    )
    cluster.set_link("S1", "S2", delay_ms=(5, 5))
    cluster.set_link("S2", "S1", delay_ms=(5, 5))
    cluster.run_for(1_000)
    cluster.heal()
    committed = cluster.totals.commit_index
    cluster.submit("SET x 1", through=cluster.leader)
    cluster.run_for(3_000)
    assert cluster.totals.commit_index == committed > 0
    assert outage_ms(cluster, 500) == 3_000


def test_late_replies_add_to_the_delay_of_a_link() -> None:
    cluster = led_by(
        config=Config(
            election_timeout_ms=(1_000, 2_000),
            late_replies_ms=(400, 400),
            pre_vote=True,
            leader_guard=True,
        )
    )
    began_ms = cluster.now_ms
    cluster.set_config(election_timeout_ms=(150, 300))
    cluster.run_for(1_000)
    assert outage_ms(cluster, began_ms) == pytest.approx(1_000)


def test_replies_that_are_mostly_late_are_no_outage_since_others_overtake_them() -> None:
    cluster = led_by(
        config=Config(late_replies_ms=(0, 0, 1_000, 2_000), pre_vote=True, leader_guard=True)
    )
    began_ms = cluster.now_ms
    assert cluster.client("C1").set("x", 1)
    assert outage_ms(cluster, began_ms) == 0


@pytest.mark.parametrize("loss, stuck_ms", [(0.5, 0), (0.999, 3_000)])
@pytest.mark.parametrize("only_replies", [False, True])
def test_heavy_loss_is_an_outage_although_the_leader_stays(
    loss: float, stuck_ms: float, only_replies: bool
) -> None:
    cluster = led_by(config=Config(pre_vote=True, leader_guard=True))
    began_ms, leader, committed = cluster.now_ms, cluster.leader, cluster.totals.commit_index
    if only_replies:
        for follower in sorted({"S1", "S2", "S3"} - {leader}):
            cluster.set_link(follower, leader, loss=loss)
    else:
        cluster.set_config(loss=loss)
    cluster.submit("SET x 1", through=leader)
    cluster.run_for(3_000)
    assert [server.id for server in cluster.view.leaders] == [leader]
    assert (cluster.totals.commit_index == committed) == bool(stuck_ms)
    assert outage_ms(cluster, began_ms) == pytest.approx(stuck_ms)


def test_a_majority_that_waits_for_a_snapshot_is_an_outage() -> None:
    cluster = led_by(config=Config(snapshot_chunk_bytes=16))
    leader = cluster.leader
    behind, other = (name for name in cluster.server_ids if name != leader)
    cluster.crash(behind)
    for number in range(12):
        cluster.client("C1").set(f"k{number}", "v" * 100)
    cluster.take_snapshot(leader)
    cluster.crash(other)
    cluster.restart(behind)
    answer = answer_to(cluster, "SET x 1")
    last = cluster.recording.outages.iloc[-1]
    assert (last["cause"], last["next_leader"]) == ("majority waits for a snapshot", leader)
    assert 2_000 < answer.latency_ms - 200 < last["duration_ms"] < answer.latency_ms


@pytest.mark.parametrize("seed", range(3))
def test_an_outage_has_no_next_leader_while_a_transfer_still_fails(seed: int) -> None:
    cluster = led_by(seed=seed)
    leader, target = cluster.leader, cluster.followers[0]
    cluster.crash(target)
    cluster.transfer_leadership(target)
    cluster.run_until(lambda cluster: not cluster.view.servers[leader].transfer)
    cluster.transfer_leadership(target)
    cluster.run_for(100)
    *_, outage = cluster.recording.outages.itertuples()
    assert (outage.cause, outage.leader, outage.open) == ("commits stalled", leader, True)
    assert pd.isna(outage.next_leader)


@pytest.mark.parametrize("sync_ms", [0, 5, 30])
def test_a_sync_that_fails_is_not_called_stuck(sync_ms: float) -> None:
    cluster = led_by(config=Config(sync_ms=sync_ms))
    cluster.set_disk(cluster.leader, sync_fails=True)
    cluster.submit("SET x 1")
    cluster.run_for(1000)
    assert list(cluster.recording.outages["cause"]) == ["start", "leader halted"]


@pytest.mark.parametrize("seed", range(3))
def test_a_crash_at_the_moment_of_an_election_begins_another_outage(seed: int) -> None:
    cluster = led_by(size=5, seed=seed)
    leaders = [cluster.leader]
    cluster.crash(leaders[0])

    def elected(cluster: Cluster) -> list[str]:
        servers = cluster.servers.values()
        return [server.id for server in servers if server.alive and server.role == "leader"]

    cluster.run_until(lambda cluster: bool(elected(cluster)))
    leaders += elected(cluster)
    cluster.crash(leaders[1])
    cluster.run_for(1000)
    outages = cluster.recording.outages.iloc[1:]
    assert list(outages["leader"]) == leaders
    assert list(outages["fault"]) == [1, 2]

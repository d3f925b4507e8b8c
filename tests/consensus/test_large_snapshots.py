"""A large snapshot is sent about once, and arrives despite faults (§7)."""

from typing import Any

import pytest

from raftcore import PRODUCTION, Cluster, Rules
from raftcore.consensus import InstallSnapshot, InstallSnapshotReply, NodeState
from raftcore.consensus.extensions import snapshots
from raftcore.vocabulary.events import MessageSent


def lagging(missing_bytes: int, chunk_bytes: int, seed: int, **link: Any) -> tuple[Cluster, str]:
    """A cluster, and a restarted follower that needs a snapshot over such a link."""
    cluster = Cluster(size=3, seed=seed, config=PRODUCTION, snapshot_chunk_bytes=chunk_bytes)
    leader = cluster.run_until_elected()
    client = cluster.client()
    client.set("first", 1)
    follower = cluster.followers[0]
    cluster.crash(follower)
    for number in range(20):
        client.set(f"key{number}", "x" * (missing_bytes // 20))
    cluster.take_snapshot(leader)
    cluster.set_link(leader, follower, **link)
    cluster.set_link(follower, leader, **link)
    cluster.restart(follower)
    return cluster, follower


def catch_up(cluster: Cluster, follower: str) -> None:
    cluster.run_until(
        lambda _: "key19" in (cluster.servers[follower].kv_store or {}), limit_ms=30_000
    )
    cluster.run_for(500)
    assert all(
        cluster.servers[name].kv_store == cluster.servers[follower].kv_store
        for name in cluster.server_ids
    )
    assert not cluster.violations


def sent_chunks(cluster: Cluster) -> list[InstallSnapshot]:
    messages = [event.message for event in cluster.trace if isinstance(event, MessageSent)]
    return [message for message in messages if isinstance(message, InstallSnapshot)]


@pytest.mark.parametrize("delay_ms", [(1, 1), (60, 60), (10, 120), (250, 250)])
@pytest.mark.parametrize(
    "missing_bytes, chunk_bytes",
    [(70_000, 8_000), (70_000, 65_536), (300_000, 200_000), (1_000_000, 65_536)],
)
def test_without_loss_a_snapshot_is_sent_about_once(
    missing_bytes: int, chunk_bytes: int, delay_ms: tuple[int, int]
) -> None:
    cluster, follower = lagging(missing_bytes, chunk_bytes, seed=1, delay_ms=delay_ms)
    catch_up(cluster, follower)
    chunks = sent_chunks(cluster)
    assert missing_bytes < sum(len(chunk.data) for chunk in chunks) < 1.5 * missing_bytes
    # In Figure 13, offset 0 starts a new file, and `done` installs it. A heartbeat does neither.
    assert all(chunk.offset > 0 and not chunk.done for chunk in chunks if not chunk.data)


def test_snapshot_in_one_chunk_is_always_sent_whole_as_other_rafts_need() -> None:
    cluster, follower = lagging(100_000, 1_000_000, seed=1, delay_ms=(60, 60))
    catch_up(cluster, follower)
    assert {(chunk.offset, chunk.done) for chunk in sent_chunks(cluster)} == {(0, True)}


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("crashed", ["nobody", "follower", "leader"])
@pytest.mark.parametrize("fault", ["loss", "reordering", "duplication"])
def test_snapshot_arrives_despite_faults(fault: str, crashed: str, seed: int) -> None:
    cluster, follower = lagging(200_000, 20_000, seed, delay_ms=(20, 60), **{fault: 0.3})
    while not any(chunk.offset > 40_000 for chunk in sent_chunks(cluster)):
        cluster.run_for(100)
        assert cluster.now_ms < 30_000
    if crashed != "nobody":
        server = follower if crashed == "follower" else sent_chunks(cluster)[-1].leader_id
        cluster.crash(server)
        cluster.restart(server)
    catch_up(cluster, follower)


def test_lost_chunk_is_repeated_for_a_students_rule_that_omits_the_round() -> None:
    cluster, follower = lagging(200_000, 20_000, seed=1, delay_ms=(60, 60), loss=0.3)

    def answer_install_snapshot(me: NodeState, request: InstallSnapshot) -> InstallSnapshotReply:
        return snapshots.answer_install_snapshot(me, request).replace(round=0)

    cluster.swap_rules(Rules(answer_install_snapshot=answer_install_snapshot))
    catch_up(cluster, follower)

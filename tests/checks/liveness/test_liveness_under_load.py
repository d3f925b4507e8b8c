"""What the lab says of clients that give up: correct servers are not accused where they must be
slow, and wrong ones are under load.
"""

from collections.abc import Iterator

from helpers.answers import answer_to
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Rules
from raftcore.checks.liveness.liveness_checker import LivenessChecker
from raftcore.consensus.replication import answer_client_request
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.commands import Delete
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.messages import ClientReply, ClientRequest


def sentences(cluster: Cluster) -> Iterator[str]:
    """What the lab says at every quarter of a second of the run."""
    checker = LivenessChecker(cluster)
    checker.absorb(list(cluster.trace))
    for at_ms in range(0, int(cluster.now_ms), 250):
        if missing := checker.overdue_at(replace(cluster.trace.view_at(at_ms), at_ms=at_ms)):
            yield missing.sentence


def with_leader(cluster: Cluster) -> tuple[str, list[str]]:
    """Run until the servers follow a leader. Returns it and the followers."""
    leader = cluster.run_until_elected()
    cluster.run_for(1_000)
    return leader, [name for name in cluster.server_ids if name != leader]


def keep_asking(cluster: Cluster, span_ms: int, command: str = "SET x 1", clients: int = 1) -> None:
    for turn in range(span_ms // 50):
        if (client := f"C{turn % clients + 1}") not in cluster.view.pending:
            cluster.submit(command, client=client)
        cluster.run_for(50)


def assert_not_accused_of_giving_up(cluster: Cluster) -> None:
    assert any(isinstance(event, Completed) and event.ok is None for event in cluster.trace)
    assert not list(sentences(cluster))


def test_quorum_may_wait_for_a_follower_that_receives_a_snapshot() -> None:
    cluster = Cluster(
        3, seed=2, config=replace(PRODUCTION, snapshot_every=5, snapshot_chunk_bytes=16)
    )
    _, (late, other) = with_leader(cluster)
    cluster.crash(late)
    for number in range(20):
        cluster.client("C1").set(f"k{number}", "v" * 700)
    cluster.restart(late)
    cluster.crash(other)
    keep_asking(cluster, 45_000)
    assert_not_accused_of_giving_up(cluster)


def test_leader_with_a_slow_clock_may_step_down_late() -> None:
    cluster = Cluster(3, seed=1, config=PRODUCTION)
    leader, followers = with_leader(cluster)
    cluster.set_clock_rate(leader, 0.01)
    for name in followers:
        cluster.set_link(name, leader, up=False)
    keep_asking(cluster, 25_000, "GET x", clients=20)
    assert_not_accused_of_giving_up(cluster)


def test_leader_with_a_slow_clock_may_cancel_a_transfer_late() -> None:
    cluster = Cluster(5, seed=1, config=replace(PRODUCTION, election_timeout_ms=(1_000, 1_300)))
    leader, (target, *_) = with_leader(cluster)
    cluster.crash(target)
    cluster.set_clock_rate(leader, 0.1)
    cluster.transfer_leadership(target)
    answer_to(cluster, "SET x 1")
    cluster.run_for(35_000)
    assert_not_accused_of_giving_up(cluster)


def test_server_with_a_fast_clock_may_win_every_election_and_step_down_again() -> None:
    cluster = Cluster(3, seed=3, config=PRODUCTION)
    leader, _ = with_leader(cluster)
    cluster.set_clock_rate(leader, 8)
    keep_asking(cluster, 22_000)
    assert cluster.totals.term > 20
    assert not list(sentences(cluster))


def test_fast_clock_that_leaves_enough_time_is_no_excuse() -> None:
    cluster = Cluster(3, seed=3, rules=Rules(answer_client_request=drop_deletes), config=PRODUCTION)
    _, followers = with_leader(cluster)
    cluster.set_clock_rate(followers[0], 2)
    keep_asking(cluster, 13_000, "DELETE x")
    assert any("C1 gave up" in sentence for sentence in sentences(cluster))


def test_leader_that_loses_replies_may_step_down_long_after_the_fault_began() -> None:
    cluster = Cluster(
        3, seed=2, config=replace(PRODUCTION, client_limit_ms=300, client_retry_ms=50)
    )
    cluster.run_for(1_500)
    for name in ("S1", "S3"):
        cluster.set_link(name, "S2", loss=0.6)
    for _ in range(50):
        for client in sorted({"C1", "C2"} - set(cluster.view.pending)):
            cluster.submit("SET x 1", client=client)
        cluster.run_for(500)
    assert_not_accused_of_giving_up(cluster)


def drop_deletes(me: NodeState, request: ClientRequest) -> ClientReply | None:
    return None if isinstance(request.command, Delete) else answer_client_request(me, request)


def test_dropped_command_is_reported_while_another_client_writes() -> None:
    cluster = Cluster(3, seed=3, rules=Rules(answer_client_request=drop_deletes), config=PRODUCTION)
    with_leader(cluster)
    cluster.submit("DELETE x", client="C2")
    keep_asking(cluster, 13_000)
    assert any("C2 gave up on its command 1" in sentence for sentence in sentences(cluster))


def test_impatient_client_is_named_if_a_leader_that_hears_nobody_stays() -> None:
    cluster = Cluster(
        3,
        seed=3,
        config=replace(PRODUCTION, client_limit_ms=3_000),
        rules=Rules(has_lost_majority=lambda _me: False),
    )
    leader, followers = with_leader(cluster)
    for name in followers:
        cluster.set_link(name, leader, up=False)
    keep_asking(cluster, 15_000)
    assert any("C1 gave up" in sentence for sentence in sentences(cluster))

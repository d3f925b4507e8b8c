"""Many pending reads: the leader stays leader, its lease is never too long, and every read gets an
answer.
"""

from math import log

import pytest
from helpers.raft_network import RaftNetwork, network_led_by_s1
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.consensus.extensions import reads
from raftcore.consensus.leader_state import EXACT_ROUNDS, LeaderState
from raftcore.consensus.node_io import DeadlineReached, ProposalBatch
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import QuorumHeard
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason


def leader_state(network: RaftNetwork, name: str = "S1") -> LeaderState:
    found = network.state(name).leader_state
    assert found
    return found


def replies(network: RaftNetwork) -> list[tuple[int, Reason | None]]:
    """Removes the refusals to the client, and returns their sequence numbers and reasons."""
    refusals = [
        message for message in network.take_messages("C1") if isinstance(message, ClientReply)
    ]
    assert not any(message.ok for message in refusals)
    return [(message.sequence_num, message.reason) for message in refusals]


def flooded(rounds: int) -> tuple[RaftNetwork, dict[int, float]]:
    """S1 receives a read each millisecond and no replies. Returns when each round was sent."""
    network = network_led_by_s1()
    sent_ms = {}
    for _ in range(rounds):
        network.advance_ms(1)
        network.read("S1")
        sent_ms[leader_state(network).round] = network.now_ms
        network.messages.clear()
    return network, sent_ms


# ---- rounds


def most_remembered(rounds: int) -> float:
    """The highest number of rounds that a leader keeps out of this many unanswered ones."""
    return min(rounds, EXACT_ROUNDS * (1 + log(max(rounds / EXACT_ROUNDS, 1))) + 2)


@pytest.mark.parametrize("rounds", [1, 99, 100, 101, 250, 1_000, 5_000])
def test_leader_keeps_the_oldest_of_many_unanswered_rounds(rounds: int) -> None:
    network, sent_ms = flooded(rounds)
    kept = list(leader_state(network).sent)

    assert len(kept) <= most_remembered(rounds)
    assert kept == [(number, sent_ms[number]) for number, _ in kept]
    assert kept[0][0] == min(sent_ms)
    assert max(sent_ms) - kept[-1][0] <= rounds / EXACT_ROUNDS


def test_rounds_are_skipped_once_the_recorded_ones_span_a_hundred() -> None:
    state = LeaderState(0.0)
    for number in range(1_000, 1_103):
        state.round = number
        state.remember_round(float(number))
    assert [number for number, _ in state.sent] == [*range(1_000, 1_101), 1_102]


@pytest.mark.parametrize("rounds", [150, 1_000, 5_000])
def test_reply_dates_leadership_with_small_error(rounds: int) -> None:
    """Thesis 6.4.1, 6.2: never too late, and too early by a hundredth of the unanswered rounds at
    most.
    """
    network, sent_ms = flooded(rounds)
    first = min(sent_ms)
    for answered in range(first, max(sent_ms), rounds // 30):
        network.step("S1", AppendEntriesReply(1, "S2", True, 1, round=answered))
        reads.confirm_rounds(network.state("S1"), leader_state(network))
        assert (
            0 <= sent_ms[answered] - leader_state(network).quorum_heard_ms <= rounds / EXACT_ROUNDS
        )


def test_isolated_leader_without_check_quorum_keeps_few_rounds() -> None:
    network = network_led_by_s1(config=Config(snapshot_every=0, pre_vote=True, leader_guard=True))
    for _ in range(10_000):
        network.advance_ms(50)
        network.step("S1", DeadlineReached())
        network.messages.clear()
    assert len(leader_state(network).sent) <= most_remembered(10_000)
    network.step("S1", AppendEntriesReply(1, "S2", True, 1, round=leader_state(network).round))
    network.heartbeat("S1", heard_by="")
    network.heartbeat("S1", heard_by="S2")
    network.heartbeat("S1", heard_by="")

    assert leader_state(network).quorum_heard_ms == network.now_ms


@pytest.mark.parametrize("heartbeat_ms", [1.0, 50.0])
def test_leader_stays_leader_with_many_rounds_in_flight(heartbeat_ms: float) -> None:
    """Thesis 6.2: replies keep arriving, each after about 100 ms."""
    config = replace(
        PRODUCTION,
        heartbeat_ms=heartbeat_ms,
        delay_ms=(45.0, 50.0),
        election_timeout_ms=(300.0, 400.0),
    )
    cluster = Cluster(3, seed=1, config=config)
    cluster.run_until(lambda cluster: cluster.leader)
    leader = cluster.leader
    assert leader
    term = cluster.view.servers[leader].current_term
    for _ in range(8):
        for number in range(1, 61):
            cluster.submit(Get("x", ReadMode.READ_INDEX), client=f"C{number}", through=leader)
            cluster.run_for(0.5)
    cluster.run_for(2_000)

    assert (cluster.leader, cluster.view.servers[leader].current_term) == (leader, term)
    heard = [event for event in cluster.trace if type(event) is QuorumHeard]
    assert max(event.at_ms - event.sent_ms for event in heard) < 250
    assert not cluster.violations
    assert not cluster.view.pending


def test_a_heartbeat_after_a_burst_of_rounds_is_recorded() -> None:
    state = LeaderState(0.0)
    for number in range(1, 1_002):
        state.round = number
        state.remember_round(10.0 if number <= 1_000 else 60.0)
    assert state.sent[-1] == (1_001, 60.0)
    assert len(state.sent) <= most_remembered(1_000) + 1


@pytest.mark.parametrize("seed", range(3))
def test_leader_stays_leader_after_a_burst_of_reads_on_slow_links(seed: int) -> None:
    """Thesis 6.2: a round trip takes most of an election timeout, so every heartbeat counts."""
    cluster = Cluster(
        3,
        seed=seed,
        config=replace(PRODUCTION, delay_ms=(50, 60), election_timeout_ms=(150, 200)),
        trace=False,
    )
    cluster.run_for(4_000)
    leader, term = cluster.leader, cluster.totals.term
    for number in range(1, 501):
        cluster.submit("GET x", client=f"C{number}", through=leader)
    cluster.run_for(900)
    assert (cluster.leader, cluster.totals.term) == (leader, term)


# ---- reads


@pytest.fixture
def three_reads(monkeypatch: pytest.MonkeyPatch) -> None:
    """The limit is three reads."""
    monkeypatch.setattr(reads, "MAX_PENDING_READS", 3)


@pytest.mark.usefixtures("three_reads")
def test_read_beyond_the_limit_is_refused() -> None:
    """Thesis 6.4: a read changes nothing, so its client may retry."""
    network = network_led_by_s1()
    numbers = [network.read("S1") for _ in range(5)]
    assert replies(network) == [(number, Reason.TOO_MANY_REQUESTS) for number in numbers[3:]]
    network.deliver_between("S1", "S2")
    assert [number for _, number, _ in network.served_reads] == numbers[:3]

    later = network.read("S1")
    network.deliver_between("S1", "S2")
    assert network.served_reads[-1] == ("S1", later, 1)


def elected_and_not_heard() -> RaftNetwork:
    """S2 leads and has committed nothing in its term."""
    network = network_led_by_s1()
    network.advance_ms(300)
    network.campaign("S2")
    network.step("S2", PreVoteReply(1, 2, "S3", vote_granted=True, asked_ms=network.now_ms))
    network.step("S2", RequestVoteReply(2, "S3", vote_granted=True))
    network.take_messages()
    assert network.is_leader("S2")
    return network


@pytest.mark.usefixtures("three_reads")
def test_read_beyond_the_limit_is_refused_before_the_first_commit() -> None:
    """Thesis 6.4, step 1."""
    network = elected_and_not_heard()
    numbers = [network.read("S2") for _ in range(5)]
    assert replies(network) == [(number, Reason.TOO_MANY_REQUESTS) for number in numbers[3:]]
    network.heartbeat("S2", heard_by="S3")
    network.heartbeat("S2", heard_by="S3")

    assert [number for _, number, _ in network.served_reads] == numbers[:3]


@pytest.mark.usefixtures("three_reads")
def test_lease_read_is_not_subject_to_the_limit() -> None:
    """Thesis 6.4.1."""
    network = network_led_by_s1()
    for _ in range(4):
        network.read("S1")
    network.read("S1", ReadMode.LEASE)

    assert len(network.served_reads) == 1


@pytest.mark.usefixtures("three_reads")
def test_reads_of_a_batch_beyond_the_limit_are_refused() -> None:
    network = network_led_by_s1()
    network.step(
        "S1",
        ProposalBatch(
            tuple(
                ClientRequest("C1", number, Get("x", ReadMode.READ_INDEX)) for number in range(1, 6)
            )
        ),
    )

    assert replies(network) == [(4, Reason.TOO_MANY_REQUESTS), (5, Reason.TOO_MANY_REQUESTS)]


def test_leader_deposed_before_its_first_commit_refuses_its_reads() -> None:
    """Thesis 6.4: a read changes nothing, so clients can retry at once."""
    network = elected_and_not_heard()
    numbers = [network.read("S2"), network.read("S2")]
    assert replies(network) == []
    network.step("S2", AppendEntriesReply(9, "S3", False, reason=Reason.STALE_TERM))

    assert replies(network) == [(number, Reason.NOT_LEADER) for number in numbers]


@pytest.mark.usefixtures("three_reads")
def test_clients_retry_refused_reads() -> None:
    cluster = Cluster(3, seed=1)
    cluster.run_until(lambda cluster: cluster.leader)
    reading = [
        cluster.submit(Get("x", ReadMode.READ_INDEX), client=f"C{number}")
        for number in range(1, 30)
    ]
    cluster.run_for(5_000)

    assert all(read.outcome == "ok" for read in reading)
    assert any(
        getattr(getattr(event, "message", None), "reason", None) is Reason.TOO_MANY_REQUESTS
        for event in cluster.trace
    )

"""Log replication (§5.3) and commitment, rule by rule."""

from collections.abc import Callable

import pytest
from helpers.node_states import THREE, compacted, leader, snapshot
from helpers.raft_network import FIGURE_2_CONFIG, RULES_WITHOUT_NO_OP, RaftNetwork
from helpers.snapshots import s3_lags
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.consensus.extensions.membership import is_removed
from raftcore.consensus.log import Log
from raftcore.consensus.node_io import DeadlineReached
from raftcore.consensus.progress import Progress
from raftcore.consensus.replication import (
    advance_commit_index,
    start_append_entries,
    start_heartbeat,
)
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.explain import why_refused
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT, FollowerState
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import AppendRefused
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientRequest,
    Entry,
    Message,
)
from raftcore.vocabulary.reasons import Reason

ONE_AT_A_TIME = replace(FIGURE_2_CONFIG, max_entries_per_message=1, max_messages_in_flight=3)


def heartbeat(
    term: int, leader: str, prev: tuple[int, int] = (0, 0), commit: int = 0
) -> AppendEntries:
    return AppendEntries(term, leader, *prev, (), commit)


def accepted(term: int, follower: str, match_index: int) -> AppendEntriesReply:
    return AppendEntriesReply(term, follower, True, match_index)


def leader_of(
    log: str = "1 1 1", config: Config = FIGURE_2_CONFIG, rules: Rules = RULES_WITHOUT_NO_OP
) -> RaftNetwork:
    """S1 leads S2 and S3 in term 2; they do not know it yet."""
    network = RaftNetwork(3, rules, {"S1": log}, term=1, config=config)
    network.elect("S1", heard_by="S2")
    network.take_messages()
    return network


def progress_of(network: RaftNetwork, follower: str = "S2") -> Progress:
    return network.state("S1").progress[follower]


def request(network: RaftNetwork, number: int) -> None:
    network.step("S1", ClientRequest("C1", number, Set("x", str(number))))


# ---- the follower (Figure 2, AppendEntries, receiver)


@pytest.mark.parametrize(
    "mine, prev, reason, conflict",
    [
        ("", (0, 0), None, (0, 0)),
        ("1 1", (2, 1), None, (0, 0)),
        ("1 1", (1, 1), None, (0, 0)),
        ("", (1, 1), Reason.LOG_GAP, (0, 1)),
        ("1 1", (5, 2), Reason.LOG_GAP, (0, 3)),
        ("1 2 2 2", (3, 1), Reason.LOG_CONFLICT, (2, 2)),
        ("1 2 2 2", (4, 3), Reason.LOG_CONFLICT, (2, 2)),
    ],
)
def test_append_needs_a_matching_previous_entry(
    mine: str, prev: tuple[int, int], reason: Reason | None, conflict: tuple[int, int]
) -> None:
    network = RaftNetwork(3, logs={"S1": mine}, term=3)
    answer = network.request("S1", heartbeat(4, "S2", prev))

    if reason is None:
        assert answer == accepted(4, "S1", prev[0])
    else:
        assert answer == AppendEntriesReply(4, "S1", False, 0, prev[0], *conflict, reason)
        assert [event.reason for event in network.events_of(AppendRefused)] == [reason]


def test_refused_append_of_the_current_term_resets_the_timer() -> None:
    network = RaftNetwork(3, term=4)
    network.now_ms = 50.0
    assert not network.request("S1", heartbeat(4, "S2", (7, 3))).success
    assert network.state("S1").deadline_ms == 50 + 225
    assert network.state("S1").leader_id == "S2"


def test_commit_index_never_decreases() -> None:
    network = RaftNetwork(3, logs={"S1": "1 1 1"}, term=1)
    network.request("S1", heartbeat(1, "S2", (3, 1), commit=3))
    network.request("S1", heartbeat(1, "S2", (2, 1), commit=1))
    assert network.commit("S1") == 3


# ---- the leader, with replies in any order


def test_old_reply_does_not_lower_match_index() -> None:
    network = leader_of()
    for match_index in (2, 3, 1):
        network.step("S1", accepted(2, "S2", match_index))
    assert (progress_of(network).match_index, progress_of(network).next_index) == (3, 4)


def test_old_refusal_does_not_lower_next_index_to_match_index() -> None:
    network = leader_of("1 1 1 1 1")
    refusals = [
        AppendEntriesReply(2, "S2", False, 0, prev, 0, 1, Reason.LOG_GAP) for prev in (5, 3, 1)
    ]
    network.step("S1", refusals[0])
    assert progress_of(network).next_index == 1
    network.step("S1", accepted(2, "S2", 4))
    for refusal in refusals:
        network.step("S1", refusal)

    assert (progress_of(network).match_index, progress_of(network).next_index) == (4, 5)


def refused(prev: int, heard_round: int, conflict_index: int = 1) -> AppendEntriesReply:
    return AppendEntriesReply(
        2, "S2", False, 0, prev, 0, conflict_index, Reason.LOG_GAP, heard_round
    )


def test_follower_that_lost_acknowledged_entries_gets_them_again() -> None:
    """Figure 2: decrement nextIndex and retry.

    The lost entries no longer count as replicated (braft#292).
    """
    network = leader_of("1 1 1 1 1")
    network.step("S1", accepted(2, "S2", 5))
    network.step("S1", DeadlineReached())
    network.take_messages()
    network.step("S1", refused(5, network.state("S1").leader_state.round, conflict_index=3))

    assert (
        progress_of(network).match_index,
        progress_of(network).next_index,
        progress_of(network).state,
    ) == (0, 3, PROBE)
    assert [
        (request.prev_log_index, len(request.entries)) for request in network.take_messages("S2")
    ] == [(2, 3)]
    network.step("S1", accepted(2, "S2", 5))
    assert (progress_of(network).match_index, progress_of(network).next_index) == (5, 6)


@pytest.mark.parametrize("prev", [1, 4, 5])
def test_refusal_from_before_the_match_does_not_reset_match_index(prev: int) -> None:
    """It is late, repeated or overtaken."""
    network = leader_of("1 1 1 1 1")
    network.step("S1", DeadlineReached())
    known_in = network.state("S1").leader_state.round
    network.step("S1", accepted(2, "S2", 5))
    for _ in range(3):
        network.step("S1", DeadlineReached())
        network.step("S1", refused(prev, known_in))

    assert (progress_of(network).match_index, progress_of(network).next_index) == (5, 6)


@pytest.mark.parametrize("compacts", [False, True])
def test_server_whose_disk_lied_catches_up_under_the_same_leader(compacts: bool) -> None:
    """Even if the leader has compacted the lost entries away."""
    cluster = Cluster(3, seed=1, config=Config(snapshot_every=0))
    cluster.set_disk("S3", loses_writes=True)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    leader, term = cluster.leader, cluster.view.servers["S1"].current_term
    for number in range(8):
        cluster.client("C1").set("x", number)
    cluster.crash("S3")
    if compacts:
        cluster.take_snapshot(leader)
    cluster.set_disk("S3", loses_writes=False)
    cluster.restart("S3")
    cluster.client("C1").set("x", "more")
    cluster.run_for(1_000)

    view = cluster.view
    assert (view.leader, view.servers["S3"].current_term) == (leader, term)
    assert view.servers["S3"].last_applied == view.servers[leader].last_applied
    refusals = [
        event
        for event in cluster.trace
        if isinstance(event, AppendRefused) and event.server == "S3"
    ]
    assert refusals
    assert all(
        f"{leader} must retry from an earlier index" in why_refused(refusal) for refusal in refusals
    )
    assert "Monotonic Match" not in {violation.property for violation in cluster.violations}


def test_refusal_for_an_earlier_term_does_not_reset_match_index() -> None:
    """It carries the follower's current term, and possibly a round of the earlier leadership."""
    network = leader_of("1 1 1 1 1")
    network.step("S1", accepted(2, "S2", 5))
    network.step("S1", AppendEntriesReply(2, "S2", False, 0, 5, 0, 6, Reason.STALE_TERM, 99))

    assert (progress_of(network).match_index, progress_of(network).next_index) == (5, 6)


def test_repeated_refusal_is_ignored_after_recovery() -> None:
    network = leader_of("1 1 1 1 1")
    network.step("S1", accepted(2, "S2", 5))
    network.step("S1", DeadlineReached())
    lost = refused(5, network.state("S1").leader_state.round)
    network.step("S1", lost)
    network.step("S1", accepted(2, "S2", 5))
    network.step("S1", DeadlineReached())
    network.step("S1", lost)

    assert (progress_of(network).match_index, progress_of(network).next_index) == (5, 6)


def test_probing_leader_sends_one_message_and_retries_with_heartbeats() -> None:
    network = leader_of("1")
    request(network, 1)
    assert len(network.take_messages("S2")) == 1  # lost
    request(network, 2)
    assert network.take_messages("S2") == []

    network.heartbeat("S1", heard_by="S2")
    assert network.terms("S2") == "1 2 2"
    assert progress_of(network).state is REPLICATE


def test_replicating_leader_pipelines_up_to_the_limit() -> None:
    network = leader_of("1", ONE_AT_A_TIME)
    network.heartbeat("S1", heard_by="S2")
    for number in range(1, 6):
        request(network, number)
    sent = network.take_messages("S2")

    assert [(message.prev_log_index, len(message.entries)) for message in sent] == [
        (1, 1),
        (2, 1),
        (3, 1),
    ]
    assert list(progress_of(network).in_flight) == [2, 3, 4]
    # the reply to the first was lost, and this one covers both
    network.step("S1", accepted(2, "S2", 3))
    assert [message.prev_log_index for message in network.take_messages("S2")] == [4, 5]


@pytest.mark.parametrize("lost", ["first", "last", "all", "answers"])
def test_lost_pipelined_messages_are_resent(lost: str) -> None:
    network = leader_of("1", ONE_AT_A_TIME)
    network.heartbeat("S1", heard_by="S2")
    for number in range(1, 4):
        request(network, number)
    sent = network.take_messages("S2")
    heard = {"first": sent[1:], "last": sent[:-1], "all": [], "answers": sent}[lost]
    for message in heard:
        network.step("S2", message)
    if lost == "answers":
        network.take_messages("S1")
    network.heartbeat("S1", heard_by="S2")

    assert network.terms("S2") == "1 2 2 2"
    assert progress_of(network).match_index == network.commit("S1") == 4


def test_pipelined_messages_may_arrive_in_reverse() -> None:
    network = leader_of("1", ONE_AT_A_TIME)
    network.heartbeat("S1", heard_by="S2")
    for number in range(1, 4):
        request(network, number)
    for message in reversed(network.take_messages("S2")):
        network.step("S2", message)
    network.messages.reverse()
    network.deliver_between("S1", "S2")
    assert network.terms("S2") == network.terms("S1")


def test_message_respects_the_limit_of_entries() -> None:
    network = leader_of("1 " * 7, replace(FIGURE_2_CONFIG, max_entries_per_message=3))
    network.step("S1", DeadlineReached())
    network.step("S1", AppendEntriesReply(2, "S2", False, 0, 7, 0, 1, Reason.LOG_GAP))
    assert [len(message.entries) for message in network.take_messages("S2")] == [0, 3]
    network.step("S1", accepted(2, "S2", 3))
    assert [len(message.entries) for message in network.take_messages("S2")] == [3, 1]


@pytest.mark.parametrize("heard_before, may_fly", [(False, 1), (True, 3)])
def test_silent_follower_delays_nobody_and_gets_few_messages(
    heard_before: bool, may_fly: int
) -> None:
    network = leader_of("1", ONE_AT_A_TIME)
    network.heartbeat("S1", heard_by="S2 S3" if heard_before else "S2")
    to_s3 = 0
    for number in range(1, 51):
        request(network, number)
        to_s3 += len(network.take_messages("S3"))
        network.deliver_between("S1", "S2")
        assert network.commit("S1") == number + 1

    assert to_s3 == len(progress_of(network, "S3").in_flight) == may_fly


def test_leader_appends_a_command_with_its_client_and_the_time() -> None:
    """State machines let sessions expire by this time."""
    network = leader_of("1")
    network.advance_ms(70)
    network.step("S1", ClientRequest("C1", 5, Set("x", "1"), session_id=3))
    assert network.state("S1").log.entries[-1] == Entry(2, Set("x", "1"), "C1", 5, 3, at_ms=70.0)


@pytest.mark.parametrize(
    "next_index, sent", [(5, InstallSnapshot), (6, AppendEntries), (7, AppendEntries)]
)
def test_heartbeat_needs_the_term_before_the_next_entry(
    next_index: int, sent: type[Message]
) -> None:
    """§7: the log starts after index 5, whose term is still known."""
    network = s3_lags()
    progress_of(network, "S3").next_index = next_index
    network.step("S1", DeadlineReached())
    (heartbeat,) = network.take_messages("S3")

    assert type(heartbeat) is sent
    assert not isinstance(heartbeat, AppendEntries) or (
        heartbeat.prev_log_index,
        heartbeat.prev_log_term,
    ) == (next_index - 1, 1)


# ---- commitment (§5.3, §5.4.2)


def test_entry_is_committed_by_a_majority_and_applied_once() -> None:
    network = leader_of("")
    entry = network.propose("S1", "1", heard_by="S2")
    assert network.commit("S1") == 1
    assert network.applied["S1"] == [entry]
    network.heartbeat("S1", heard_by="S2 S3")
    assert network.applied == {"S1": [entry], "S2": [entry], "S3": [entry]}


# ---- one rule and one state


@pytest.mark.parametrize(
    "next_index, kind", [(1, InstallSnapshot), (2, InstallSnapshot), (3, AppendEntries)]
)
@pytest.mark.parametrize("send", [start_append_entries, start_heartbeat])
def test_entries_in_the_snapshot_are_not_sent_as_entries(
    send: Callable[[NodeState, str], None], next_index: int, kind: type
) -> None:
    me = leader()
    me.log, me.snapshot = compacted(THREE).log, snapshot(2, 1)
    me.progress["S3"] = Progress(next_index)
    send(me, "S3")
    ((_, message),) = me.outbox
    assert type(message) is kind


@pytest.mark.parametrize(
    "state, in_flight, next_index", [(REPLICATE, [1, 2], 3), (PROBE, [1], 1), (SNAPSHOT, [], 1)]
)
def test_entries_are_sent_up_to_the_limit_in_flight(
    state: FollowerState, in_flight: list[int], next_index: int
) -> None:
    me = leader()
    me.config = Config(max_entries_per_message=1, max_messages_in_flight=2)
    me.progress["S3"] = Progress(1, state=state)
    start_append_entries(me, "S3")
    assert [message.prev_log_index for _, message in me.outbox] == [
        index - 1 for index in in_flight
    ]
    assert (list(me.progress["S3"].in_flight), me.progress["S3"].next_index) == (
        in_flight,
        next_index,
    )


@pytest.mark.parametrize("match_index, commit_index", [(0, 0), (2, 0), (3, 3)])
def test_only_entries_of_the_leaders_own_term_are_committed_by_counting(
    match_index: int, commit_index: int
) -> None:
    me = leader()
    me.commit_index, me.progress["S2"].match_index = 0, match_index
    advance_commit_index(me)
    assert me.commit_index == commit_index


@pytest.mark.parametrize("commit_index, is_done", [(2, False), (3, True)])
def test_leader_is_removed_once_the_configuration_without_it_is_committed(
    commit_index: int, is_done: bool
) -> None:
    me = leader()
    without = Configuration(("S2", "S3"))
    me.log = Log([Entry(1), Entry(1), Entry(2, without)], 0, 0, THREE)
    me.configuration, me.commit_index = without, commit_index
    assert is_removed(me) is is_done


def test_fast_clock_shortens_a_timeout() -> None:
    me = leader()
    me.clock_rate = 2.0
    assert me.scaled_ms(100) == 50

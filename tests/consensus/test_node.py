"""RaftNode.step: each stimulus returns a Ready with what to save, send and apply."""

import pytest
from helpers.node_states import THREE, snapshot
from helpers.raft_network import FIGURE_2_CONFIG, RULES_WITHOUT_NO_OP, RaftNetwork

from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import DeadlineReached, Saved, SnapshotReady, Stimulus
from raftcore.consensus.rule_table import Rules
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import (
    AppendRefused,
    Committed,
    EntriesAppended,
    Event,
    LogTruncated,
    PreVoteWithdrawn,
    RoleChanged,
    VoteDenied,
    VoteGranted,
)
from raftcore.vocabulary.extension_messages import PreVote, TimeoutNow
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix
from raftcore.vocabulary.reasons import Reason


def new_node(
    size: int = 3, log: str = "", term: int = 0, rules: Rules = RULES_WITHOUT_NO_OP
) -> RaftNode:
    members = tuple(f"S{number}" for number in range(1, size + 1))
    node = RaftNode(
        "S1",
        Configuration(members),
        FIGURE_2_CONFIG,
        lambda: 0.5,
        rules,
        HardState(term),
        None,
        log_of(log),
    )
    node.start(0.0)
    return node


RPCS = [
    RequestVote(7, "S2", 0, 0),
    RequestVoteReply(7, "S2", vote_granted=False, reason=Reason.ALREADY_VOTED),
    AppendEntries(7, "S2", 0, 0, (), 0),
    AppendEntriesReply(7, "S2", success=False, reason=Reason.STALE_TERM),
]


@pytest.mark.parametrize("rpc", RPCS, ids=lambda rpc: type(rpc).__name__)
def test_any_rpc_of_a_later_term_makes_a_follower(rpc: object, subtests: pytest.Subtests) -> None:
    for role in ("follower", "candidate", "leader"):
        with subtests.test(role):
            network = RaftNetwork(3)
            if role != "follower":
                network.campaign("S1", heard_by="S2" if role == "leader" else "")
            network.step("S1", rpc)
            assert (network.state("S1").role, network.state("S1").current_term) == (FOLLOWER, 7)
            assert network.disks["S1"][0].current_term == 7


def test_node_starts_as_follower_with_its_saved_state() -> None:
    node = RaftNode(
        "S1",
        Configuration(("S1", "S2")),
        FIGURE_2_CONFIG,
        lambda: 0.0,
        RULES_WITHOUT_NO_OP,
        HardState(4, "S2"),
        None,
        log_of("1 4"),
    )
    ready = node.start(1_000.0)
    assert (ready.deadline_ms, list(ready.save), list(ready.send), ready.apply) == (
        1_150.0,
        [],
        [],
        (),
    )
    assert (node.state.current_term, node.state.voted_for, node.state.log.last_index) == (
        4,
        "S2",
        2,
    )
    assert (node.state.role, node.state.commit_index, node.state.synced_index) == (FOLLOWER, 0, 2)


def test_the_timeout_is_drawn_from_the_range() -> None:
    for draw, deadline_ms in ((0.0, 150.0), (0.5, 225.0), (0.999, 299.85)):
        node = RaftNode(
            "S1",
            Configuration(("S1", "S2")),
            FIGURE_2_CONFIG,
            lambda draw=draw: draw,
            RULES_WITHOUT_NO_OP,
            HardState(),
        )
        assert node.start(0.0).deadline_ms == pytest.approx(deadline_ms)


def test_term_and_vote_are_saved_in_one_record() -> None:
    ready = new_node().step(RequestVote(3, "S2", 0, 0), 1.0)
    assert ready.save == [HardState(3, "S2")]
    assert [type(event) for event in ready.events] == [RoleChanged, VoteGranted]


def test_vote_in_the_current_term_is_saved() -> None:
    """Otherwise a restarted server could vote twice in this term."""
    assert new_node(term=3).step(RequestVote(3, "S2", 0, 0), 1.0).save == [HardState(3, "S2")]


def test_unchanged_state_is_not_saved_again() -> None:
    node = new_node()
    assert node.step(RequestVote(3, "S2", 0, 0), 1.0).save
    assert not node.step(RequestVote(3, "S2", 0, 0), 2.0).save
    assert not node.step(AppendEntries(3, "S2", 0, 0, (), 0), 3.0).save


def test_truncation_is_saved_as_a_new_suffix_and_emitted() -> None:
    ready = new_node(log="1 1 2 2", term=2).step(AppendEntries(3, "S2", 2, 1, (Entry(3),), 0), 1.0)
    assert ready.save == [HardState(3, None), LogSuffix(3, (Entry(3),))]
    assert ready.events[-2:] == [
        LogTruncated(1.0, "S1", 2),
        EntriesAppended(1.0, "S1", 3, (Entry(3),)),
    ]


@pytest.mark.parametrize(
    "stimulus, event",
    [
        (RequestVote(2, "S2", 0, 0), VoteDenied(1.0, "S1", "S2", 2, Reason.LOG_BEHIND)),
        (PreVote(3, "S2", 0, 0), VoteDenied(1.0, "S1", "S2", 3, Reason.LOG_BEHIND, pre_vote=True)),
        (AppendEntries(2, "S2", 5, 1, (), 0), AppendRefused(1.0, "S1", "S2", 2, 5, Reason.LOG_GAP)),
    ],
)
def test_refusal_is_emitted_with_its_reason(stimulus: Stimulus, event: Event) -> None:
    assert new_node(log="1 1", term=2).step(stimulus, 1.0).events[-1] == event


def test_leader_counts_its_own_entry_only_after_saving_it() -> None:
    node = new_node(size=1)
    node.step(DeadlineReached(), 300.0)
    ready = node.step(ClientRequest("C1", 1, Set("x", "1")), 301.0)
    assert ready.save
    assert not ready.apply
    ready = node.step(Saved(), 302.0)
    assert ([entry.command for entry in ready.apply], ready.apply_from) == ([Set("x", "1")], 1)
    assert [type(event) for event in ready.events] == [Committed]


def test_truncated_entry_no_longer_counts_as_saved() -> None:
    node = new_node(log="1 2 2", term=2)
    node.step(AppendEntries(3, "S2", 1, 1, (Entry(3),), 0), 1.0)
    assert node.state.synced_index == 1
    node.step(Saved(), 2.0)
    assert node.state.synced_index == 2


def test_committed_entries_are_returned_once_and_in_order() -> None:
    node = new_node(log="1 1 1 1 1 1", term=1)
    first = node.step(AppendEntries(1, "S2", 3, 1, (), 2), 1.0)
    again = node.step(AppendEntries(1, "S2", 3, 1, (), 2), 2.0)
    rest = node.step(AppendEntries(1, "S2", 3, 1, (), 3), 3.0)
    assert [(len(ready.apply), ready.apply_from) for ready in (first, again, rest)] == [
        (2, 1),
        (0, 3),
        (1, 3),
    ]


def test_deadline_starts_an_election_or_sends_heartbeats() -> None:
    node = new_node()
    node.step(DeadlineReached(), 300.0)
    ready = node.step(DeadlineReached(), 600.0)
    assert (node.state.role, node.state.current_term) == (CANDIDATE, 2)
    assert [type(message) for _, message in ready.send] == [RequestVote, RequestVote]

    node.step(RequestVoteReply(2, "S2", vote_granted=True), 601.0)
    ready = node.step(DeadlineReached(), 651.0)
    assert [type(message) for _, message in ready.send] == [AppendEntries, AppendEntries]
    assert ready.deadline_ms == 701.0


def test_server_ignores_client_replies() -> None:
    ready = new_node().step(ClientReply("C1", 1, "S2", ok=True), 1.0)
    assert [list(ready.save), list(ready.send), list(ready.apply), list(ready.events)] == [
        [],
        [],
        [],
        [],
    ]


def test_custom_rule_is_used() -> None:
    refused = RequestVoteReply(3, "S1", vote_granted=False, reason=Reason.LOG_BEHIND)
    node = new_node(rules=Rules(answer_request_vote=lambda _me, _ask: refused))
    assert list(node.step(RequestVote(3, "S2", 9, 9), 1.0).send) == [("S2", refused)]


def test_a_step_without_effect_asks_for_nothing() -> None:
    network = RaftNetwork(3)
    network.campaign("S1", heard_by="S2 S3")
    node, term = network.nodes["S1"], network.state("S1").current_term
    *_, ready = [node.step(AppendEntriesReply(term, "S2", success=True), 5.0) for _ in range(2)]
    assert not any([ready.save, ready.send, ready.install, ready.apply, ready.reads, ready.events])
    assert ready.deadline_ms == node.state.deadline_ms


def follower_of_s2() -> RaftNode:
    """S1 in term 2, which has just heard from S2."""
    node = RaftNode("S1", THREE, PRODUCTION, lambda: 0.5, Rules(), HardState(2), None, [])
    node.start(0.0)
    node.step(AppendEntries(2, "S2", 0, 0, (), 0, round=1), 1.0)
    return node


def test_follower_of_a_leader_votes_for_nobody_else_in_its_term() -> None:
    ready = follower_of_s2().step(RequestVote(2, "S3", 9, 9), 2.0)
    assert list(ready.send) == [
        ("S3", RequestVoteReply(2, "S1", vote_granted=False, reason=Reason.LEADER_HEARD))
    ]


def test_timeout_now_starts_an_election() -> None:
    node = follower_of_s2()
    ready = node.step(TimeoutNow(2, "S2", round=1, answered=1), 2.0)
    assert (node.state.role, [type(message) for _, message in ready.send]) == (
        CANDIDATE,
        [RequestVote, RequestVote],
    )


def test_snapshot_is_saved_once() -> None:
    node = RaftNode(
        "S1",
        THREE,
        FIGURE_2_CONFIG,
        lambda: 0.5,
        Rules(),
        HardState(2),
        snapshot(2, 1),
        [Entry(2), Entry(2)],
    )
    node.start(0.0)
    node.step(AppendEntries(2, "S2", 4, 2, (), 4), 1.0)
    stimuli = [RequestVote(3, "S2", 9, 9), SnapshotReady(4, b""), RequestVote(4, "S2", 9, 9)]
    assert [[type(record) for record in node.step(stimulus, 2.0).save] for stimulus in stimuli] == [
        [HardState],
        [Checkpoint],
        [HardState],
    ]


def test_a_new_leader_has_sent_its_first_round_and_waits_for_a_heartbeat_interval() -> None:
    node = new_node()
    node.step(DeadlineReached(), 1_000.0)
    ready = node.step(RequestVoteReply(1, "S2", vote_granted=True), 1_020.0)
    assert ready.deadline_ms == 1_020.0 + FIGURE_2_CONFIG.heartbeat_ms
    assert node.state.leader_state.round_is_sent


def node_in_term_4() -> RaftNode:
    node = RaftNode("S2", THREE, PRODUCTION, lambda: 0.5, Rules(), HardState(4), None, [])
    node.start(0.0)
    return node


def test_a_withdrawn_pre_vote_names_the_term_that_was_asked_for() -> None:
    node = node_in_term_4()
    node.step(DeadlineReached(), 1_000.0)
    assert (
        PreVoteWithdrawn(1_010.0, "S2", "S1", 5)
        in node.step(PreVote(5, "S1", 0, 0), 1_010.0).events
    )


def test_a_pre_vote_for_the_term_of_a_leader_that_is_heard_is_denied() -> None:
    node = node_in_term_4()
    node.step(AppendEntries(4, "S3", 0, 0, (), 0), 10.0)
    assert (
        VoteDenied(20.0, "S2", "S1", 4, Reason.LEADER_HEARD, pre_vote=True)
        in node.step(PreVote(4, "S1", 0, 0), 20.0).events
    )


@pytest.mark.parametrize("transferred, saved", [(False, HardState(4)), (True, HardState(5, "S1"))])
def test_a_follower_that_hears_its_leader_votes_only_in_a_transfer(
    transferred: bool, saved: HardState
) -> None:
    node = node_in_term_4()
    node.step(AppendEntries(4, "S3", 0, 0, (), 0), 10.0)
    node.step(RequestVote(5, "S1", 0, 0, transferred=transferred), 20.0)
    assert node.hard_state == saved


def test_a_heartbeat_makes_the_timeout_now_of_an_earlier_round_stale() -> None:
    node = node_in_term_4()
    node.step(AppendEntries(4, "S3", 0, 0, (), 0, round=1), 10.0)
    node.step(AppendEntries(4, "S3", 0, 0, (), 0, round=2), 20.0)
    node.step(TimeoutNow(4, "S3", round=1, answered=1), 30.0)
    assert node.state.role is FOLLOWER


def test_a_leader_emits_no_commit_without_a_quorum() -> None:
    network = RaftNetwork(3)
    network.elect("S1", heard_by="S2")
    network.propose("S1", "1")
    assert network.events_of(Committed) == []
